/* Preflight checks of disk space, quota and timing, and of the flags that all members should share. */
#include "preflight_rows.h"
#include "usher/cluster/disk_verdict.h"

enum { PERCENT_FULL = 80, ROUND_TRIPS_PER_ELECTION = 10, HEARTBEATS_PER_ROUND_TRIP = 2, LONGEST_ELECTION_MS = 50000 };

/* --- disk space and quota ----------------------------------------------------------------------------------------- */
int64_t preflight_quota(const struct preflight_facts *facts)
{
    int64_t quota_bytes = etcd_flags_quota(&facts->flags);

    return quota_bytes == 0 ? ETCD_DEFAULT_QUOTA_BYTES : quota_bytes;
}

static bool volume_is_too_small(const struct preflight_facts *facts)
{
    return !member_id_is_known(facts->ours) && join_volume_is_too_small(facts->join);
}

static bool free_space_is_unknown(const struct preflight_facts *facts) { return facts->join->free_bytes < 0; }

/* The sidecar would report such a disk as slow or stalled. */
static bool is_slow(const struct volume_latency *volume)
{
    return volume->unfinished_ms > 0 || volume->average_us >= DISK_SLOW_FSYNC_US;
}

static bool exceeds_latency_limit(const struct volume_latency *volume)
{
    return !is_slow(volume) && volume->p99_us > VOLUME_P99_LIMIT_US;
}

static bool meets_latency_limit(const struct volume_latency *volume)
{
    return volume->syncs > 0 && !is_slow(volume) && !exceeds_latency_limit(volume);
}

static bool has_problem(const struct volume_latency *volume) { return volume->problem[0] != '\0'; }

/* Downgrades a finding to a warning if it rests on a default that our etcd may not use. */
static void warn_if_default(const struct preflight_facts *facts, enum etcd_flag flag, const char *sentence,
                            struct finding *finding)
{
    if (etcd_flags_value(&facts->flags, flag)[0] != '\0')
        return;
    finding->severity = SEVERITY_WARN;
    finding->sentence = sentence;
}

static bool quota_is_below_database(const struct preflight_facts *facts, struct finding *finding)
{
    warn_if_default(facts, FLAG_QUOTA,
                    "not checked: the quota of this pod's etcd. The default quota would stop all writes", finding);
    return join_quota_is_too_small(facts->join->view, preflight_quota(facts));
}

static bool has_more_quota(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].settings.quota_bytes > preflight_quota(facts);
}

static bool quota_is_below_theirs(const struct preflight_facts *facts, struct finding *finding)
{
    warn_if_default(facts, FLAG_QUOTA,
                    "not checked: the quota of this pod's etcd. The default is smaller than the members' quota",
                    finding);
    return !join_quota_is_too_small(facts->join->view, preflight_quota(facts));
}

static bool is_nearly_full(const struct preflight_facts *facts, size_t member)
{
    const struct cluster_view *view = facts->join->view;
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(view, view->cluster, view->list.members[member].id);
    int64_t quota_bytes = facts->members[member].settings.quota_bytes;

    return endpoint != NULL && quota_bytes > 0 && endpoint->db_size_bytes / PERCENT_FULL >= quota_bytes / 100;
}

/* --- timing ------------------------------------------------------------------------------------------------------- */
int64_t preflight_round_trip(const struct preflight_facts *facts, size_t *out_from, size_t *out_to)
{
    const struct member_list *list = preflight_list(facts);
    int64_t longest_ms = 0;

    *out_from = *out_to = 0;
    for (size_t i = 0; list != NULL && i < list->count; i++)
        if (facts->members[i].round_trip_ms > longest_ms)
            longest_ms = facts->members[i].round_trip_ms;
    for (size_t i = 0; list != NULL && i < list->count; i++) {
        const struct member_round_trips *trips = &facts->members[i].settings.round_trips;
        for (size_t k = 0; k < trips->count; k++) {
            const struct member *to = member_list_find(list, trips->of[k].to);
            /* Metrics may remain for a removed member, so only listed members count. */
            if (trips->of[k].round_trip_ms <= longest_ms || to == NULL)
                continue;
            longest_ms = trips->of[k].round_trip_ms;
            *out_from = i;
            *out_to = (size_t)(to - list->members);
        }
    }
    return longest_ms;
}

static int64_t longest_round_trip(const struct preflight_facts *facts)
{
    size_t from, to;
    return preflight_round_trip(facts, &from, &to);
}

static void take_shorter(const struct etcd_flags *flags, struct preflight_timing *shortest)
{
    int64_t heartbeat_ms = etcd_flags_number(flags, FLAG_HEARTBEAT, INT64_MAX),
            election_ms = etcd_flags_number(flags, FLAG_ELECTION, INT64_MAX);

    if (heartbeat_ms < shortest->heartbeat_ms)
        shortest->heartbeat_ms = heartbeat_ms;
    if (election_ms < shortest->election_ms)
        shortest->election_ms = election_ms;
}

struct preflight_timing preflight_timing(const struct preflight_facts *facts)
{
    static const struct etcd_flags defaults = {.is_whole = true};
    const struct member_list *list = preflight_list(facts);
    struct preflight_timing shortest = {
        .heartbeat_ms =
            etcd_flags_number(&facts->flags, FLAG_HEARTBEAT, etcd_flags_number(&defaults, FLAG_HEARTBEAT, 0)),
        .election_ms = etcd_flags_number(&facts->flags, FLAG_ELECTION, etcd_flags_number(&defaults, FLAG_ELECTION, 0)),
    };

    for (size_t i = 0; list != NULL && i < list->count; i++)
        take_shorter(&facts->members[i].settings.flags, &shortest);
    return shortest;
}

static int64_t at_least(int64_t value, int64_t least) { return value > least ? value : least; }

struct preflight_timing preflight_timing_for(int64_t round_trip_ms)
{
    int64_t heartbeat_ms = at_least((round_trip_ms + 9) / 10 * 10, 100),
            election_ms = at_least(heartbeat_ms * ROUND_TRIPS_PER_ELECTION, 1000);

    return (struct preflight_timing){heartbeat_ms,
                                     election_ms < LONGEST_ELECTION_MS ? election_ms : LONGEST_ELECTION_MS};
}

static bool round_trip_exceeds_election(const struct preflight_facts *facts)
{
    return longest_round_trip(facts) >= preflight_timing(facts).election_ms;
}

static bool times_out_too_soon(const struct preflight_facts *facts, size_t member)
{
    return longest_round_trip(facts) >=
           etcd_flags_number(&facts->members[member].settings.flags, FLAG_ELECTION, INT64_MAX);
}

static bool election_cannot_finish(const struct preflight_facts *facts, struct finding *finding)
{
    if (preflight_matching_members(facts, times_out_too_soon) == 0)
        warn_if_default(facts, FLAG_ELECTION,
                        "not checked: the election timeout of this pod's etcd. The default could elect no leader",
                        finding);
    return round_trip_exceeds_election(facts);
}

/* etcd recommends a heartbeat interval of 0.5 to 1.5 round trips, and an election timeout of at least ten. */
bool preflight_timing_is_short(const struct preflight_facts *facts)
{
    struct preflight_timing timing = preflight_timing(facts);
    int64_t round_trip_ms = longest_round_trip(facts);

    return round_trip_ms > timing.heartbeat_ms * HEARTBEATS_PER_ROUND_TRIP ||
           round_trip_ms * ROUND_TRIPS_PER_ELECTION > timing.election_ms;
}

static bool timing_is_tight(const struct preflight_facts *facts)
{
    return !round_trip_exceeds_election(facts) && preflight_timing_is_short(facts);
}

/* An unavailable member is reported by another row. */
static bool is_not_measured(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].round_trip_ms == 0 &&
           (preflight_member_responds(facts, member) || preflight_peer_url_responds(facts, member));
}

static bool is_all_measured(const struct preflight_facts *facts)
{
    return longest_round_trip(facts) > 0 && preflight_matching_members(facts, is_not_measured) == 0;
}

static bool timing_is_long(const struct preflight_facts *facts)
{
    return is_all_measured(facts) && !preflight_timing_is_short(facts) &&
           preflight_timing(facts).heartbeat_ms * 2 > preflight_timing_for(longest_round_trip(facts)).heartbeat_ms * 3;
}

/* Its timing is unknown, and etcd's defaults are too short for this distance. Known short timeouts have another row. */
static bool may_have_short_timeouts(const struct preflight_facts *facts, size_t member)
{
    const struct etcd_flags *flags = &facts->members[member].settings.flags;

    return (etcd_flags_value(flags, FLAG_HEARTBEAT)[0] == '\0' || etcd_flags_value(flags, FLAG_ELECTION)[0] == '\0') &&
           preflight_timing_for(longest_round_trip(facts)).election_ms > preflight_timing_for(0).election_ms &&
           !preflight_timing_is_short(facts);
}

/* Confirms suitable timeouts explicitly. Flags that were not specified are not assumed to have their defaults. */
static bool timing_fits(const struct preflight_facts *facts)
{
    return is_all_measured(facts) && !preflight_timing_is_short(facts) && !timing_is_long(facts) &&
           preflight_matching_members(facts, may_have_short_timeouts) == 0 &&
           etcd_flags_value(&facts->flags, FLAG_HEARTBEAT)[0] != '\0' &&
           etcd_flags_value(&facts->flags, FLAG_ELECTION)[0] != '\0';
}

static bool has_clock_offset(const struct preflight_facts *facts, size_t member)
{
    int64_t off_ms = facts->members[member].clock_skew_ms;
    return off_ms > CLOCK_OFF_MS || off_ms < -CLOCK_OFF_MS;
}

/* --- flags -------------------------------------------------------------------------------------------------------- */
bool preflight_flag_differs(const struct preflight_facts *facts, size_t member, enum etcd_flag flag)
{
    bool is_timing = flag == FLAG_HEARTBEAT || flag == FLAG_ELECTION;
    return etcd_flags_differ(&facts->flags, &facts->members[member].settings.flags, flag) &&
           !(is_timing && preflight_timing_is_short(facts));
}

static bool has_other_flags(const struct preflight_facts *facts, size_t member)
{
    for (int flag = 0; flag < FLAGS_SHARED; flag++)
        if (preflight_flag_differs(facts, member, (enum etcd_flag)flag))
            return true;
    return false;
}

static bool hides_its_flags(const struct preflight_facts *facts, size_t member)
{
    for (int flag = 0; flag < FLAGS_SHARED; flag++)
        if (etcd_flags_value(&facts->members[member].settings.flags, (enum etcd_flag)flag)[0] == '\0')
            return preflight_member_responds(facts, member);
    return false;
}

static bool flags_are_not_given(const struct preflight_facts *facts)
{
    return preflight_list(facts) != NULL && !facts->flags.is_whole;
}

static const struct preflight_row rows[] = {
    {SEVERITY_STOP, NULL, WHEN(.holds = volume_is_too_small), SEEN_JOIN, .reason = REASON_VOLUME_TOO_SMALL,
     .command = COMMAND_VOLUME_SIZE},
    {SEVERITY_STOP, "quota-below-database", WHEN(.custom = quota_is_below_database), SEEN_QUOTAS,
     .sentence = "the database exceeds this pod's quota: a NOSPACE alarm would stop all writes",
     .fix = "start etcd here with the same quota as the other members:", .command = COMMAND_QUOTA},
    {SEVERITY_STOP, "round-trip-over-election", WHEN(.custom = election_cannot_finish), SEEN_TIMING,
     .sentence = "the round-trip time between the sites is too long to elect a leader",
     .fix = "set these flags on all members, starting with the existing ones:", .command = COMMAND_TIMING},
    {SEVERITY_WARN, "quota-below-theirs", WHEN(.any_member = has_more_quota, .custom = quota_is_below_theirs),
     SEEN_QUOTAS, .sentence = "this pod's quota is below the members', and the smallest quota limits the whole cluster",
     .fix = "start etcd here with the same quota as the other members:", .command = COMMAND_QUOTA},
    {SEVERITY_WARN, "database-near-quota", WHEN(.any_member = is_nearly_full), SEEN_QUOTAS,
     .sentence = "the database is close to its quota: etcd may reject writes during the migration",
     .fix = "compact (this discards the key history) and defragment:", .command = COMMAND_DEFRAGMENT},
    {SEVERITY_WARN, "timing-too-short", WHEN(.holds = timing_is_tight), SEEN_TIMING,
     .sentence = "etcd's timeouts are too short for the round-trip time: expect needless elections",
     .fix = "set these flags on all members, starting with the existing ones:", .command = COMMAND_TIMING},
    {SEVERITY_WARN, "timing-unknown", WHEN(.any_member = may_have_short_timeouts), SEEN_TIMING,
     .sentence = "not checked: some members' timeouts. The defaults are too short for this round-trip time",
     .fix = "confirm that their ETCD_ variables or their configuration file set at least:", .command = COMMAND_TIMING},
    {SEVERITY_WARN, "clocks-differ", WHEN(.any_member = has_clock_offset), SEEN_CLOCKS,
     .sentence = "the clocks differ, so leases, tokens and certificates may expire early or late",
     .fix = "synchronize the clocks of all hosts with NTP. To check a host:", .paste = "timedatectl"},
    {SEVERITY_WARN, "flags-differ", WHEN(.any_member = has_other_flags), SEEN_OTHER_FLAGS,
     .sentence = "etcd's flags differ, so its behavior would depend on which member serves a request",
     .fix = "start etcd here with the same flags as the other members:", .command = COMMAND_FLAGS},
    {SEVERITY_WARN, NULL, WHEN(.any_volume = is_slow), SEEN_VOLUMES, .reason = REASON_DISK_SLOW},
    {SEVERITY_WARN, "fsync-above-limit", WHEN(.any_volume = exceeds_latency_limit), SEEN_VOLUMES,
     .sentence = "the volume's fsync latency exceeds etcd's limit of 10 ms for the 99th percentile",
     .fix = "use a faster volume, or check what else uses the disk. A burst of other writes can cause this too, so "
            "measure again"},
    {SEVERITY_NOTE, "fsync-within-limit", WHEN(.any_volume = meets_latency_limit), SEEN_VOLUMES,
     .sentence = "the volume's fsync latency is within etcd's limit of 10 ms for the 99th percentile"},
    {SEVERITY_NOTE, "fsync-not-measured", WHEN(.any_volume = has_problem), SEEN_VOLUMES,
     .sentence = "not measured: the fsync latency of this pod's volume",
     .fix = "run this command where etcd's volume is mounted, is writable and has free space"},
    {SEVERITY_NOTE, "free-space-unknown", WHEN(.holds = free_space_is_unknown), SEEN_DATA_DIR,
     .sentence = "not checked: whether the database fits on this pod's volume",
     .fix = "run this command where the data directory is, or specify it:", .paste = "--data-dir=DIR"},
    {SEVERITY_NOTE, "flags-not-told", WHEN(.holds = flags_are_not_given), SEEN_THEIR_FLAGS,
     .sentence = "not checked: whether this pod's etcd gets the same flags as the members",
     .fix = "pass the flags of this pod's etcd to this command, for example:", .command = COMMAND_ETCD_FLAGS},
    {SEVERITY_NOTE, "flags-hidden", WHEN(.any_member = hides_its_flags), SEEN_SHARED_FLAGS,
     .sentence = "not checked: settings of the members that are not on their command line",
     .fix = "if the members use ETCD_ variables or a configuration file, compare these flags by hand"},
    {SEVERITY_NOTE, "timing-long", WHEN(.holds = timing_is_long), SEEN_TIMING,
     .sentence = "the election timeout is longer than needed, which delays leader failover",
     .fix = "to shorten it, set these flags on all members:", .command = COMMAND_TIMING},
    {SEVERITY_NOTE, "timing-fits", WHEN(.holds = timing_fits), SEEN_TIMING,
     .sentence = "the heartbeat interval and election timeout suit the round-trip time"},
    {SEVERITY_NOTE, "not-measured", WHEN(.any_member = is_not_measured), SEEN_MEMBERS,
     .sentence = "not checked: the round-trip time and clock offset of some members",
     .fix = "allow connections from here to their client URLs"},
};
const struct preflight_table preflight_limit_rows = {sizeof rows / sizeof rows[0], rows};
