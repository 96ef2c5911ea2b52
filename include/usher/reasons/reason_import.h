/* 995 to 999: `etcd-usher import-v2`. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_IMPORT(X)                                                                                        \
    X(995, IMPORT_V2_OFF, "import-v2-off", "Orders", "cannot read the v2 keys: no member serves the v2 API",           \
      "start a member that runs etcd 2.3 to 3.5 with --enable-v2, and add it to --endpoints; etcd 3.6 and later have " \
      "no v2 API")                                                                                                     \
    X(996, IMPORT_OTHER_VALUE, "import-other-value", "Orders",                                                         \
      "this key already exists in v3 with a different value; nothing was overwritten",                                 \
      "delete the key with the wrong value (`etcdctl del` in v3, `etcdctl rm` in v2), or import under another prefix " \
      "with --dest-prefix")                                                                                            \
    X(997, IMPORT_NO_TEXT, "import-no-text", "Orders",                                                                 \
      "this key or value is not valid UTF-8, so the v2 API cannot return its exact bytes",                             \
      "write it again through the v2 API as text (for example, base64), or delete it there. No v2 client could read "  \
      "the original bytes either")                                                                                     \
    X(998, IMPORT_TOO_LARGE, "import-too-large", "Orders",                                                             \
      "this value exceeds etcd's v3 request size limit; nothing was written",                                          \
      "reduce its size, or restart the members with a larger --max-request-bytes (chart: extraArgs)")                  \
    X(999, IMPORT_MOST_GONE, "import-most-gone", "Orders",                                                             \
      "most v2 keys disappeared at once; their copies in v3 were not deleted",                                         \
      "if the v2 keys were cleaned up on purpose, finish the import with --writers-moved. If the v3 copies should go " \
      "too, delete them with `etcdctl del`")
