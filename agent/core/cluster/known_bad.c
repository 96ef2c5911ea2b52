#include "usher/core/cluster/known_bad.h"

#include "usher/core/cluster/etcd_releases.h"
#include "usher/core/cluster/version.h"

/* These releases fix every bug below and satisfy etcd's guides for the next minor upgrade: one upgrade is enough. */
#define USE_3_4 "use " ETCD_3_4 " or later"
#define USE_3_5 "use " ETCD_3_5 " or later"
#define USE_3_6 "use " ETCD_3_6 " or later"
#define USE_3_7 "use " ETCD_3_7 " or later"

#define LOST_WRITE "a single-member cluster may lose an acknowledged write in a crash (etcd issue 14370)"
#define AUTH_DIFFERS "with authentication enabled, members may diverge after one receives a snapshot (etcd PR 14648)"
#define DEFRAG_CORRUPTS "defragmentation while a member joins may corrupt its data (etcd PR 20653)"
#define SNAPSHOT_LOST "a member that has just joined may fail to restart after a power loss (etcd PR 22401)"
#define STALE_READS                                                                                                    \
    "a linearizable read may return stale data after a process pause or a leader change (etcd issue 20418)"

struct range {
    unsigned minor, last; /* affects 3.minor.0 to 3.minor.last, inclusive */
    struct known_bug bug;
};

/* From etcd's changelogs. The first match is reported, so bugs that lose data come first. */
static const struct range ranges[] = {
    {5, 2, {"members may have inconsistent data after a crash (etcd issue 13766)", USE_3_5}},
    {4, 20, {LOST_WRITE, USE_3_4}},
    {5, 4, {LOST_WRITE, USE_3_5}},
    {4, 21, {AUTH_DIFFERS, USE_3_4}},
    {5, 5, {"members may have inconsistent revisions after a crash during defragmentation (etcd PR 14733)", USE_3_5}},
    {6, 3, {"etcd may panic on startup after a member was removed, added and promoted (etcd issue 20340)", USE_3_6}},
    {4, 37, {DEFRAG_CORRUPTS, USE_3_4}},
    {5, 22, {DEFRAG_CORRUPTS, USE_3_5}},
    {6, 4, {DEFRAG_CORRUPTS, USE_3_6}},
    {5,
     25,
     {"an upgrade to 3.6 may mistake voters for learners and bring back removed members (etcd issue 19557)", USE_3_5}},
    {4, 41, {STALE_READS, USE_3_4}},
    {5, 27, {STALE_READS, USE_3_5}},
    {6, 8, {STALE_READS, USE_3_6}},
    {5, 34, {SNAPSHOT_LOST, USE_3_5}},
    {6, 14, {SNAPSHOT_LOST, USE_3_6}},
    {7, 1, {SNAPSHOT_LOST, USE_3_7}},
};

const struct known_bug *known_bad_etcd(const char *text)
{
    struct etcd_version version = version_parse(text);

    for (size_t i = 0; version.patch_plus_one != VERSION_PATCH_UNKNOWN && i < sizeof ranges / sizeof ranges[0]; i++)
        if (ranges[i].minor == version.minor && version.patch_plus_one <= ranges[i].last + 1)
            return &ranges[i].bug;
    return NULL;
}

const struct known_bug *known_caution_etcd(const char *text)
{
    static const struct known_bug compacted_read = {
        "a transaction that reads at a compacted revision may leave members with inconsistent data (etcd issue 18667)",
        "do not set a revision on reads inside transactions, or upgrade to etcd 3.7"};
    struct etcd_version version = version_parse(text);

    return !version_is_known(version) || etcd_has(version, ETCD_CONSISTENT_TXN_READS) ? NULL : &compacted_read;
}
