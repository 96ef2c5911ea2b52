#include "usher/cluster/known_bad.h"

#include "usher/cluster/version.h"
#include "usher/etcd_releases.h"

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

enum { ALL_PATCHES = 999 };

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

#define DEFRAG_UNSYNCED                                                                                                \
    "a power loss soon after a defragmentation may bring back the old database file, without the later writes"
#define UPDATE_PROMOTES                                                                                                \
    "`etcdctl member update` makes a learner appear as a voter, although it does not vote (etcd issue 21694)"
#define NO_UPDATE "remove a learner and add it again instead of updating it"

static const struct range defrag_ranges[] = {
    {4, ALL_PATCHES, {DEFRAG_UNSYNCED, "upgrade to etcd " ETCD_3_5 " or later"}},
    {5, 36, {DEFRAG_UNSYNCED, USE_3_5}},
    {6, 17, {DEFRAG_UNSYNCED, USE_3_6}},
    {7, 4, {DEFRAG_UNSYNCED, USE_3_7}},
};

static const struct range update_ranges[] = {
    {4, ALL_PATCHES, {UPDATE_PROMOTES, NO_UPDATE}},
    {5, 30, {UPDATE_PROMOTES, NO_UPDATE ", or " USE_3_5}},
    {6, 11, {UPDATE_PROMOTES, NO_UPDATE ", or " USE_3_6}},
};

static const struct known_bug *find(const struct range *table, size_t count, const char *text)
{
    struct etcd_version version = version_parse(text);

    for (size_t i = 0; version.patch_plus_one != VERSION_PATCH_UNKNOWN && i < count; i++)
        if (table[i].minor == version.minor && version.patch_plus_one <= table[i].last + 1)
            return &table[i].bug;
    return NULL;
}

const struct known_bug *known_bad_etcd(const char *text)
{
    return find(ranges, sizeof ranges / sizeof ranges[0], text);
}

const struct known_bug *known_defrag_bug_etcd(const char *text)
{
    return find(defrag_ranges, sizeof defrag_ranges / sizeof defrag_ranges[0], text);
}

const struct known_bug *known_update_bug_etcd(const char *text)
{
    return find(update_ranges, sizeof update_ranges / sizeof update_ranges[0], text);
}

const struct known_bug *known_caution_etcd(const char *text)
{
    static const struct known_bug compacted_read = {
        "a transaction that reads at a compacted revision may leave members with inconsistent data (etcd issue 18667)",
        "do not set a revision on reads inside transactions, or upgrade to etcd 3.7"};
    struct etcd_version version = version_parse(text);

    return !version_is_known(version) || etcd_has(version, ETCD_CONSISTENT_TXN_READS) ? NULL : &compacted_read;
}
