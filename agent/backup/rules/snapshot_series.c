#include "usher/backup/rules/snapshot_series.h"

#include <string.h>

int snapshot_name_compare(const void *a, const void *b)
{
    const struct snapshot_name *first = a, *second = b;

    if (first->time != second->time)
        return first->time < second->time ? -1 : 1;
    return first->revision == second->revision ? 0 : first->revision < second->revision ? -1 : 1;
}

/* A generated name ends with "-", 16 hexadecimal digits, ".db" and the suffixes of its encoding. */
struct cluster_id snapshot_cluster_in_name(const char *location)
{
    const char *dash = strrchr(location, '-');
    struct cluster_id named = {0};
    char hex[ID_TEXT_BYTES] = "";

    if (dash == NULL || strlen(dash) < ID_TEXT_BYTES || strncmp(dash + ID_TEXT_BYTES, ".db", strlen(".db")) != 0)
        return named;
    memcpy(hex, dash + 1, ID_TEXT_BYTES - 1);
    return id_from_hex(hex, &named.value) ? named : (struct cluster_id){0};
}

/* The year starts in March here, so that the leap day comes last. */
int64_t backup_time_s(uint64_t digits)
{
    int64_t month = (int64_t)(digits / 100000000 % 100), year = (int64_t)(digits / 10000000000) - (month <= 2 ? 1 : 0);
    int64_t day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + (int64_t)(digits / 1000000 % 100) - 1;
    int64_t days = year * 365 + year / 4 - year / 100 + year / 400 + day_of_year - 719468;

    return ((days * 24 + (int64_t)(digits / 10000 % 100)) * 60 + (int64_t)(digits / 100 % 100)) * 60 +
           (int64_t)(digits % 100);
}

int64_t backup_date_s(uint64_t digits, int64_t stored_s)
{
    int64_t named_s = backup_time_s(digits);

    return stored_s > 0 && stored_s < named_s ? stored_s : named_s;
}

bool snapshot_went_back(const struct snapshot_name *earlier, const struct snapshot_name *later)
{
    return cluster_id_equals(earlier->cluster, later->cluster) && later->revision < earlier->revision &&
           !later->is_future && later->time > earlier->time &&
           backup_date_s(later->time, later->stored_s) > backup_date_s(earlier->time, earlier->stored_s);
}

const struct snapshot_name *snapshot_series_newest(const struct snapshot_name *names, size_t count,
                                                   struct cluster_id cluster, int64_t until_s)
{
    const struct snapshot_name *newest = NULL;

    for (size_t i = 0; i < count; i++)
        if (cluster_id_equals(names[i].cluster, cluster) &&
            backup_date_s(names[i].time, names[i].stored_s) <= until_s &&
            (newest == NULL || names[i].revision >= newest->revision))
            newest = &names[i];
    return newest;
}

/* A cluster that is bootstrapped again with the same token and URLs has the same ID, but a lower revision. */
enum location_verdict snapshot_series_judge(const struct location_facts *facts, const struct snapshot_name *names,
                                            size_t count, size_t *out_at)
{
    bool is_empty = facts->revision == EMPTY_REVISION;

    if (facts->was_restored || (facts->record->state == RECORD_CLUSTER && facts->record->replaced_count > 0))
        return LOCATION_OURS;
    for (size_t at = count; at-- > 0;) {
        if (cluster_id_equals(names[at].cluster, facts->cluster) && (!is_empty || names[at].revision <= EMPTY_REVISION))
            return LOCATION_OURS;
        if (names[at].revision > EMPTY_REVISION) {
            *out_at = at;
            return is_empty ? LOCATION_FOREIGN : LOCATION_SHARED;
        }
    }
    return LOCATION_OURS;
}

/* --- retention ---------------------------------------------------------------------------------------------------- */
/* The indexes of the held snapshots: at most one for each replaced cluster. */
struct held {
    size_t count, at[FORGOTTEN_MAX];
};

/* A clock that is ahead must not age the backups, so the store's date counts if it is earlier. */
static int64_t now_s(const struct snapshot_retention *retention)
{
    return backup_date_s(retention->verified.time, retention->verified.stored_s);
}

static bool is_current(const struct snapshot_retention *retention, struct cluster_id cluster)
{
    return cluster_id_equals(cluster, retention->verified.cluster);
}

static bool was_replaced(const struct snapshot_retention *retention, struct cluster_id cluster)
{
    const struct set_record *record = retention->record;

    return record != NULL && record->state == RECORD_CLUSTER && is_current(retention, record->cluster) &&
           set_record_replaced(record, cluster);
}

/* Revisions compare only within a cluster, so the source must be one of its volumes or a snapshot named with its ID.
 * A restore to a target may have rewound the snapshot, whose name shows only a lower bound. */
static bool was_restored(const struct restore_request *restore, const struct snapshot_name *name)
{
    static const char digits[] = "0123456789abcdef";
    char suffix[] = "-0123456789abcdef.db";

    for (unsigned i = 0; i < 16; i++)
        suffix[1 + i] = digits[name->cluster.value >> (60 - 4 * i) & 0xf];
    return cluster_id_equals(restore->replaces, name->cluster) && restore->revision >= name->revision &&
           strstr(restore->location, RESTORE_TARGETED) == NULL &&
           (strncmp(restore->location, "volume:", strlen("volume:")) == 0 || strstr(restore->location, suffix) != NULL);
}

/* Returns the digits of a time in RFC 3339, as a snapshot's name has them; 0 if `text` is empty. */
static uint64_t digits_of(const char *text)
{
    uint64_t digits = 0;

    for (const char *at = text; *at != '\0'; at++)
        if (*at >= '0' && *at <= '9')
            digits = digits * 10 + (uint64_t)(*at - '0');
    return digits;
}

/* Returns how long ago the last restore was. A restore by configuration has no request, but a dated bootstrap claim.
 * It was no earlier than `before`, a snapshot of a replaced cluster, which stands in if the record has neither. */
static int64_t since_restore_s(const struct snapshot_retention *retention, const struct snapshot_name *before)
{
    const struct set_record *record = retention->record;
    uint64_t claimed = digits_of(record->claim.time);
    int64_t at_s = backup_time_s(claimed > before->time ? claimed : before->time);

    return now_s(retention) - (record->restore.at_s > at_s ? record->restore.at_s : at_s);
}

static bool must_hold(const struct snapshot_retention *retention, const struct snapshot_name *last,
                      uint64_t last_change)
{
    const struct restore_request *restore = &retention->record->restore;

    return (!was_restored(restore, last) || restore->revision < last_change) &&
           since_restore_s(retention, last) < RETENTION_HOLD_S;
}

static bool is_in_grace(const struct snapshot_retention *retention, const struct snapshot_name *name)
{
    return !retention->is_space_short && was_replaced(retention, name->cluster) &&
           since_restore_s(retention, name) < RETENTION_GRACE_S;
}

static struct held find_held(const struct snapshot_retention *retention, const struct snapshot_name *names,
                             size_t count)
{
    struct held held = {0};

    for (size_t i = 0; retention->record != NULL && i < retention->record->replaced_count; i++) {
        struct cluster_id cluster = retention->record->replaced[i];
        const struct snapshot_name *last = snapshot_series_newest(names, count, cluster, INT64_MAX);

        if (last != NULL && was_replaced(retention, cluster) && must_hold(retention, last, retention->last_changes[i]))
            held.at[held.count++] = (size_t)(last - names);
    }
    return held;
}

/* Within a cluster a later snapshot with a lower revision is not newer: one of the two clocks was wrong. */
static bool supersedes(const struct snapshot_retention *retention, const struct snapshot_name *later,
                       const struct snapshot_name *earlier)
{
    if (later->is_truncated && !earlier->is_truncated)
        return false;
    if (cluster_id_equals(later->cluster, earlier->cluster))
        return later->revision >= earlier->revision;
    return !is_current(retention, earlier->cluster) &&
           (is_current(retention, later->cluster) || was_replaced(retention, later->cluster));
}

/* Unscheduled snapshots must not shorten the history that `keep` scheduled ones would give. Half an interval absorbs
 * the schedule's delays. */
static bool is_in_window(const struct snapshot_retention *retention, const struct snapshot_name *name)
{
    int64_t window_s = retention->every_s * (int64_t)retention->keep - retention->every_s / 2;

    return retention->every_s > 0 && !retention->is_space_short && is_current(retention, name->cluster) &&
           now_s(retention) - backup_time_s(name->time) < window_s;
}

struct period {
    int64_t start_s;
    uint64_t lowest; /* revision among the current cluster's snapshots in it */
};

static int64_t pause_s(const struct snapshot_retention *retention, const struct snapshot_name *name,
                       const struct snapshot_name *next)
{
    if (retention->is_bucket)
        return name->stored_s > 0 ? next->stored_s - name->stored_s : 0;
    return backup_date_s(next->time, next->stored_s) - backup_date_s(name->time, name->stored_s);
}

/* A long pause and a step of the clock look the same. */
static struct period find_period(const struct snapshot_retention *retention, const struct snapshot_name *names,
                                 size_t count)
{
    struct period period = {now_s(retention) - retention->keep_for_s, UINT64_MAX};
    const struct snapshot_name *next = NULL;

    for (size_t i = count; i-- > 0;) {
        bool is_ours = is_current(retention, names[i].cluster);
        if (names[i].time > retention->verified.time || (!is_ours && !was_replaced(retention, names[i].cluster)))
            continue;
        if (next != NULL && retention->pause_max_s > 0 && pause_s(retention, &names[i], next) > retention->pause_max_s)
            period.start_s -= pause_s(retention, &names[i], next) - retention->pause_max_s;
        if (backup_time_s(names[i].time) < period.start_s)
            break;
        if (is_ours && names[i].revision < period.lowest)
            period.lowest = names[i].revision;
        next = &names[i];
    }
    return period;
}

/* The period's first revisions need the last snapshot before it. One with a revision from within the period is of a
 * clock that was behind. */
static bool is_in_period(const struct snapshot_retention *retention, const struct snapshot_name *names, size_t count,
                         size_t at, struct period period)
{
    for (size_t i = at + 1; retention->keep_for_s > 0 && i < count && backup_time_s(names[i].time) < period.start_s;
         i++)
        if (supersedes(retention, &names[i], &names[at]) &&
            (!is_current(retention, names[i].cluster) || names[i].revision <= period.lowest))
            return false;
    return retention->keep_for_s > 0;
}

static bool has_aged_out(const struct snapshot_retention *retention, const struct snapshot_name *names, size_t count,
                         size_t at, const struct held *held)
{
    size_t ahead = 0;

    /* Keep any snapshot that is later than the verified one, or that holds more of its cluster's writes. */
    if (snapshot_name_compare(&names[at], &retention->verified) >= 0 ||
        !supersedes(retention, &retention->verified, &names[at]) || is_in_grace(retention, &names[at]) ||
        is_in_window(retention, &names[at]))
        return false;
    for (size_t i = 0; i < held->count; i++) {
        if (held->at[i] == at)
            return false;
        ahead += held->at[i] < at && !is_in_grace(retention, &names[held->at[i]]) ? 1 : 0;
    }
    for (size_t i = at + 1; i < count && ahead < retention->keep; i++)
        ahead += supersedes(retention, &names[i], &names[at]) ? 1 : 0;
    return ahead >= retention->keep;
}

/* The listed snapshot that permits deletions; NULL = none does. */
static const struct snapshot_name *find_verified(const struct snapshot_retention *retention,
                                                 const struct snapshot_name *names, size_t count)
{
    if (retention->is_before_write) {
        const struct snapshot_name *newest =
            snapshot_series_newest(names, count, retention->verified.cluster, INT64_MAX);
        return newest != NULL && !newest->is_truncated && newest->revision <= retention->verified.revision ? newest
                                                                                                           : NULL;
    }
    for (size_t i = 0; i < count; i++)
        if (is_current(retention, names[i].cluster) && snapshot_name_compare(&names[i], &retention->verified) == 0)
            return &names[i];
    return NULL;
}

/* A snapshot from a clock that was ahead would keep all later segments until its date. It expires with one that the
 * store has received later, and that has its writes. */
static bool has_expired_with(const struct snapshot_name *name, const struct snapshot_name *expired)
{
    return expired != NULL && cluster_id_equals(name->cluster, expired->cluster) && name->stored_s > 0 &&
           name->stored_s < expired->stored_s && name->revision <= expired->revision;
}

void snapshot_retention_decide(const struct snapshot_retention *retention, const struct snapshot_name *names,
                               size_t count, bool *out_deletes)
{
    const struct snapshot_name *verified = find_verified(retention, names, count), *expired = NULL;
    struct snapshot_retention dated = *retention;
    struct period period;
    struct held held;

    memset(out_deletes, 0, count * sizeof *out_deletes);
    if (verified == NULL || (retention->keep == 0 && retention->keep_for_s == 0))
        return;
    if (!retention->is_before_write)
        dated.verified.stored_s = verified->stored_s;
    held = find_held(&dated, names, count);
    period = find_period(&dated, names, count);
    for (size_t i = 0; i < count && (expired == NULL || !retention->is_before_write); i++) {
        if (&names[i] > verified)
            out_deletes[i] = is_current(&dated, names[i].cluster) && has_expired_with(&names[i], expired);
        else if (&names[i] < verified &&
                 (is_current(&dated, names[i].cluster) || was_replaced(&dated, names[i].cluster)))
            out_deletes[i] =
                !is_in_period(&dated, names, count, i, period) && has_aged_out(&dated, names, count, i, &held);
        if (out_deletes[i] && &names[i] < verified)
            expired = &names[i];
    }
}

uint64_t snapshot_retention_oldest_kept(const struct snapshot_name *names, size_t count, const bool *deletes,
                                        struct cluster_id cluster)
{
    uint64_t oldest = UINT64_MAX;

    for (size_t i = 0; i < count; i++)
        if (!deletes[i] && cluster_id_equals(names[i].cluster, cluster) && names[i].revision < oldest)
            oldest = names[i].revision;
    return oldest;
}
