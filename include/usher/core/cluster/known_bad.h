/* etcd releases with known data or membership bugs, according to etcd's changelogs. The agent warns once in its log,
 * and in /status. It refuses nothing because of them, since availability matters more. */
#ifndef USHER_CORE_KNOWN_BAD_H
#define USHER_CORE_KNOWN_BAD_H

/* Returns a static message that names the bug in version `text` and a release that fixes it. Returns NULL if no bug is
 * known, or `text` is not a version. */
const char *known_bad_etcd(const char *text);
/* Returns a static message about what clients should avoid because no release of this minor version fixes it, or
 * NULL. */
const char *known_caution_etcd(const char *text);

#endif
