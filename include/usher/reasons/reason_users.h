/* 680 to 689: the application users of --users-file. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_USERS(X)                                                                                         \
    X(680, USER_NOT_OURS, "user-not-ours", "Application users",                                                        \
      "an application user was left unchanged: the agent did not create it, or it is a root user",                     \
      "choose another name in auth.users. Or run `etcdctl user delete NAME`, which locks out its present clients; "    \
      "the agent then creates it (docs/applications.md)")                                                              \
    X(681, USER_PASSWORD_DIFFERS, "user-password-differs", "Application users",                                        \
      "an application user with another password was left unchanged: another site may manage it",                      \
      "put that password into this release's Secret for the user, or list the user at one site only. If no other "     \
      "site lists it, run `etcdctl user delete NAME`; the agent then creates it (docs/applications.md)")               \
    X(682, USERS_NOT_APPLIED, "users-not-applied", "Application users",                                                \
      "the application users could not be updated in etcd", "correct that cause; the agent keeps retrying")            \
    X(683, USER_NOT_LISTED, "user-not-listed", "Application users",                                                    \
      "an application user that is not listed here still has access: it may be of another site",                       \
      "if that site will join again, wait for it. Otherwise add the user to auth.users, or run `etcdctl user delete "  \
      "NAME` (docs/applications.md)")                                                                                  \
    X(684, USER_PREFIX_WILDCARD, "user-prefix-wildcard", "Application users",                                          \
      "a prefix of an application user ends with *, which etcd does not treat as a wildcard",                          \
      "remove the *: the prefix /app/ covers every key that starts with /app/ (docs/applications.md)")
