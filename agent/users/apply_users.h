/* What the users task and its job, `etcd-usher apply-users`, agree on. The job's result has two fields: "problem" is
 * the name of a reason, or null, and "awaits_owner" is true if a user could be taken over. Its error describes the
 * problem. */
#pragma once

/* The argument that says that all voters are ours. */
#define APPLY_USERS_TAKE_OVER "take-over"

/* For all requests about one user, and the login before them. Each password costs etcd a bcrypt hash, which can take
 * seconds in a throttled pod. */
enum { APPLY_USER_MS = 30 * 1000 };
