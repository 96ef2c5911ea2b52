/* etcd releases with known data or membership bugs, according to etcd's changelogs. The agent warns once in its log,
 * and in /status. It refuses nothing because of them, since availability matters more. */
#pragma once

struct known_bug {
    const char *description, *remedy;
};

/* A known bug in version `text`, whose remedy names a fixed release. NULL if there is none, or `text` is no version. */
const struct known_bug *known_bad_etcd(const char *text);
/* Returns the bug that a defragmentation triggers in version `text`, or NULL. */
const struct known_bug *known_defrag_bug_etcd(const char *text);
/* Returns the bug that `etcdctl member update` triggers in version `text`, or NULL. The agent never updates a learner.
 */
const struct known_bug *known_update_bug_etcd(const char *text);
/* Returns a bug that clients should avoid because no release of this minor version fixes it, or NULL. */
const struct known_bug *known_caution_etcd(const char *text);
