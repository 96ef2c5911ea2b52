/* Expands the {placeholders} for sizes, times and flags in the tables of findings. */
#include <string.h>

#include "preflight_fields.h"

/* Appends a size; < 0 = unknown. */
static void add_size(struct writer *to, int64_t bytes)
{
    static const char *const units[] = {"kB", "MB", "GB", "TB"};
    double size = (double)bytes / 1000;
    size_t unit = 0;

    for (; size >= 1000 && unit < 3; unit++)
        size /= 1000;
    if (bytes < 0)
        preflight_add(to, "an unknown size");
    else
        (void)bounded_text_printf(to->out, "%.1f %s", size, units[unit]);
}

static const struct preflight_member *member_facts(const struct writer *to, size_t at)
{
    return &to->preflight->facts.members[at - 1];
}
static void write_database(struct writer *to) { add_size(to, join_expected_db_bytes(view_of(to))); }
static void write_free_space(struct writer *to) { add_size(to, join_free_bytes_for_db(to->preflight->facts.join)); }

/* Twice the current database size, plus two WAL segments. */
static void write_volume(struct writer *to)
{
    const long long log_bytes = 2 * 64 * 1000 * 1000, gibibyte = 1LL << 30,
                    database_bytes = join_expected_db_bytes(view_of(to));

    (void)bounded_text_printf(to->out, "%lldGi", (2 * database_bytes + log_bytes) / gibibyte + 1);
}

static void write_quota(struct writer *to)
{
    add_size(to, preflight_quota(&to->preflight->facts));
    if (to->preflight->facts.flags.value[FLAG_QUOTA][0] == '\0')
        preflight_add(to, " (etcd's default, because no quota was specified)");
}

static void write_their_quota(struct writer *to)
{
    int64_t largest_bytes = 0;

    for (size_t i = 0; i < view_of(to)->list.count; i++)
        if (to->preflight->facts.members[i].settings.quota_bytes > largest_bytes)
            largest_bytes = to->preflight->facts.members[i].settings.quota_bytes;
    if (largest_bytes > 0)
        (void)bounded_text_printf(to->out, "%lld", (long long)largest_bytes);
    else
        preflight_add(to, "BYTES");
}

static void write_quotas(struct writer *to)
{
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;) {
        const struct endpoint_view *answer = cluster_view_find_endpoint(view_of(to), view_of(to)->cluster, member->id);
        preflight_add_item(to, member->name);
        preflight_add(to, " uses ");
        add_size(to, answer != NULL ? answer->db_size_bytes : -1);
        preflight_add(to, " of ");
        add_size(to, member_facts(to, at)->settings.quota_bytes);
    }
}

static void write_round_trips(struct writer *to)
{
    size_t from, other;
    int64_t longest_ms = preflight_round_trip(&to->preflight->facts, &from, &other);

    for (size_t i = 0; i < view_of(to)->list.count; i++)
        if (to->preflight->facts.members[i].round_trip_ms > 0 &&
            !member_id_equals(view_of(to)->list.members[i].id, to->preflight->facts.ours)) {
            preflight_add_item(to, view_of(to)->list.members[i].name);
            (void)bounded_text_printf(to->out, " has a round-trip time of %lld ms",
                                      (long long)to->preflight->facts.members[i].round_trip_ms);
        }
    if (from == other)
        return;
    preflight_add_item(to, view_of(to)->list.members[from].name);
    preflight_add(to, " and ");
    preflight_add(to, view_of(to)->list.members[other].name);
    (void)bounded_text_printf(to->out, " have a round-trip time of %lld ms between them", (long long)longest_ms);
}

static void write_timing(struct writer *to)
{
    struct preflight_timing timing = preflight_timing(&to->preflight->facts);

    (void)bounded_text_printf(to->out, "%lld ms, and the heartbeat interval is %lld ms", (long long)timing.election_ms,
                              (long long)timing.heartbeat_ms);
}

static void write_better_timing(struct writer *to)
{
    size_t from, other;
    struct preflight_timing timing = preflight_timing_for(preflight_round_trip(&to->preflight->facts, &from, &other));

    (void)bounded_text_printf(to->out, "--heartbeat-interval=%lld --election-timeout=%lld",
                              (long long)timing.heartbeat_ms, (long long)timing.election_ms);
}

static void write_clocks(struct writer *to)
{
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;) {
        int64_t off_ms = member_facts(to, at)->clock_skew_ms;
        preflight_add_item(to, member->name);
        (void)bounded_text_printf(to->out, "'s clock is %.1f s %s the local clock",
                                  (double)(off_ms > 0 ? off_ms : -off_ms) / 1000, off_ms > 0 ? "ahead of" : "behind");
    }
}

static void write_other_flags(struct writer *to)
{
    const struct preflight_facts *facts = &to->preflight->facts;
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;)
        for (int i = 0; i < FLAGS_SHARED; i++) {
            enum etcd_flag flag = (enum etcd_flag)i;
            if (!preflight_flag_differs(facts, at - 1, flag))
                continue;
            preflight_add_item(to, member->name);
            (void)bounded_text_printf(to->out, " has --%s=%s, but this pod has %s", etcd_flag_name(flag),
                                      etcd_flags_value(&member_facts(to, at)->settings.flags, flag),
                                      etcd_flags_value(&facts->flags, flag));
        }
}

static bool shows_a_shared_flag(const struct etcd_flags *flags)
{
    for (int i = 0; i < FLAGS_SHARED; i++)
        if (etcd_flags_value(flags, (enum etcd_flag)i)[0] != '\0')
            return true;
    return false;
}

/* Writes the quota and the non-default flags of the first member that exposes its flags. In a shell command, timeouts
 * that are too short are replaced by recommended ones. */
static void write_their_flags(struct writer *to)
{
    size_t at = 0;
    bool is_short = to->for_shell && preflight_timing_is_short(&to->preflight->facts);

    (void)bounded_text_add_c(to->out, "--quota-backend-bytes=");
    write_their_quota(to);
    while (at < view_of(to)->list.count && !shows_a_shared_flag(&to->preflight->facts.members[at].settings.flags))
        at++;
    for (int i = 0; at < view_of(to)->list.count && i < FLAGS_SHARED; i++) {
        const char *value = etcd_flags_value(&to->preflight->facts.members[at].settings.flags, (enum etcd_flag)i);
        if (value[0] == '\0' || strcmp(value, etcd_flag_default((enum etcd_flag)i)) == 0 ||
            (is_short && (i == FLAG_HEARTBEAT || i == FLAG_ELECTION)))
            continue;
        (void)bounded_text_printf(to->out, " --%s=", etcd_flag_name((enum etcd_flag)i));
        preflight_add(to, value);
    }
    if (is_short) {
        (void)bounded_text_add_c(to->out, " ");
        write_better_timing(to);
    }
}

static void write_shared_flags(struct writer *to)
{
    for (int i = 0; i < FLAGS_SHARED; i++) {
        preflight_add_item(to, "--");
        preflight_add(to, etcd_flag_name((enum etcd_flag)i));
    }
}

const struct preflight_placeholder preflight_limit_placeholders[] = {
    {"{better-timing}", write_better_timing},
    {"{clocks}", write_clocks},
    {"{database}", write_database},
    {"{other-flags}", write_other_flags},
    {"{quota}", write_quota},
    {"{quotas}", write_quotas},
    {"{free-space}", write_free_space},
    {"{round-trips}", write_round_trips},
    {"{shared-flags}", write_shared_flags},
    {"{their-flags}", write_their_flags},
    {"{their-quota}", write_their_quota},
    {"{timing}", write_timing},
    {"{volume}", write_volume},
    {NULL, NULL},
};
