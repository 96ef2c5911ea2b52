/* 1600 to 1619: bringing back keys, and listing changes. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_UNDELETE(X)                                                                                      \
    X(1600, UNDELETE_DONE, "undelete-done", "Undelete", "the keys are back, except those that were skipped",           \
      NO_REMEDY)                                                                                                       \
    X(1601, UNDELETE_NOTHING, "undelete-nothing", "Undelete", "no key needs to be written; nothing was changed",       \
      NO_REMEDY)                                                                                                       \
    X(1602, UNDELETE_UNCONFIRMED, "undelete-unconfirmed", "Undelete",                                                  \
      "the plan was not confirmed; nothing was changed",                                                               \
      "to write the keys, run the same command with --yes and without --dry-run")                                      \
    X(1603, UNDELETE_NO_KEYS, "undelete-no-keys", "Undelete",                                                          \
      "no such key existed at that revision; nothing was changed",                                                     \
      "check the key or prefix, and use the revision before the delete. `etcd-usher changes --prefix=PREFIX` lists "   \
      "the deletes")                                                                                                   \
    X(1604, UNDELETE_COMPACTED, "undelete-compacted", "Undelete",                                                      \
      "etcd has compacted that revision, and no backup location is set",                                               \
      "name a snapshot or a backup location with --from")                                                              \
    X(1605, UNDELETE_FUTURE, "undelete-future", "Undelete", "the cluster has not reached that revision",               \
      "find the revision with `etcd-usher changes`. For a revision of another cluster, name its backup with --from")   \
    X(1606, UNDELETE_OTHER_CLUSTER, "undelete-other-cluster", "Undelete",                                              \
      "the backup is not known to belong to this cluster; nothing was changed",                                        \
      "if it has the right keys, name the backup location with --from")                                                \
    X(1607, UNDELETE_NO_SPACE, "undelete-no-space", "Undelete", "the keys do not fit etcd's quota",                    \
      "raise --quota-backend-bytes (chart: quotaBackendBytes), or choose a longer prefix. A compaction frees space "   \
      "but discards the history: take a snapshot first, and then use --from with it. Clear a NOSPACE alarm with "      \
      "`etcdctl alarm disarm`")                                                                                        \
    X(1608, UNDELETE_TOO_LARGE, "undelete-too-large", "Undelete",                                                      \
      "some keys exceed a size limit; the other keys were written",                                                    \
      "restart the members with a larger --max-request-bytes (chart: extraArgs), and run the same command again. For " \
      "a value of over 6 MB, use `etcdctl get --rev` instead")
