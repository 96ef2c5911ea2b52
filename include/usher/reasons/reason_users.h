/* 680 to 689: the application users of --users-file. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_USERS(X)                                                                                         \
    X(680, USER_NOT_OURS, "user-not-ours", "Application users",                                                        \
      "an application user was left unchanged: the agent did not create it, or it is a root user",                     \
      "choose another name in auth.users. Or run `etcdctl user delete NAME`, which locks out its present clients; "    \
      "the agent then creates it (docs/applications.md)")                                                              \
    X(681, USER_PASSWORD_DIFFERS, "user-password-differs", "Application users",                                        \
      "an application user was left unchanged: another release created it with another password",                      \
      "put that password into this release's Secret for the user. Or run `etcdctl user delete NAME`, which locks out " \
      "its present clients; the agent then creates it (docs/applications.md)")                                         \
    X(682, USERS_NOT_APPLIED, "users-not-applied", "Application users",                                                \
      "the application users could not be updated in etcd", "correct that cause; the agent keeps retrying")
