/* What the users task and its job, `etcd-usher apply-users`, agree on. The job's result has the field "problem", which
 * is the name of a reason, or null. Its error describes the problem. */
#pragma once

/* For all requests about one user, and the login before them. Each password costs etcd a bcrypt hash, which can take
 * seconds in a throttled pod. */
enum { APPLY_USER_MS = 30 * 1000 };
