#include "usher/backup/rules/shipping_decision.h"

#include <string.h>

#include "usher/cluster/etcd_timing.h"

enum {
    SLOW_UPLOAD_MS = 5000, /* a healthy store takes less; a slower one only causes a second shipper */
    LATE_MS = 60 * 1000,   /* an operator's patience: a handover takes a few SHIPPING_TURN_MS */
    /* The pause between unscheduled snapshots, in intervals and at most. Each reads the whole database. */
    GAP_PAUSE_INTERVALS = 6,
    AUTH_PAUSE_INTERVALS = 30,
    PAUSE_MAX_MS = 5 * 60 * 1000, /* an operator's patience */
    /* From etcd's exit to the sidecar's SIGTERM. etcd's own shutdown takes up to two request timeouts before that. */
    SIGNAL_DELAY_MS = 45 * 1000,
};

static uint64_t higher(uint64_t a, uint64_t b) { return a > b ? a : b; }

static bool is_later(struct auth_state one, struct auth_state other)
{
    return one.revision != other.revision ? one.revision > other.revision : one.is_enabled && !other.is_enabled;
}

/* A run extends whatever is restorable at or after its start. */
static uint64_t reach(uint64_t restorable, const struct shipping_progress *run)
{
    return restorable > 0 && restorable >= run->from ? higher(restorable, run->shipped) : restorable;
}

void shipping_merge(struct shipping_progress *known, const struct shipping_progress *added)
{
    uint64_t restorable = reach(reach(higher(known->restorable, added->restorable), known), added);

    if (added->from > known->shipped || (added->shipped >= known->from && added->from < known->from))
        known->from = added->from;
    known->shipped = higher(known->shipped, added->shipped);
    known->restorable = reach(restorable, known);
    if (is_later(added->auth, known->auth))
        known->auth = added->auth;
    known->has_diverged |= added->has_diverged;
}

struct member_id shipping_other_shipper(const struct shipping_others *others)
{
    struct member_id lowest = {0};

    for (size_t i = 0; i < others->count; i++)
        if (others->of[i].is_shipping && (lowest.value == 0 || others->of[i].id.value < lowest.value))
            lowest = others->of[i].id;
    return lowest;
}

bool shipping_can_ship(const struct shipping_facts *facts)
{
    return facts->is_fit && !facts->is_pausing && !facts->progress.has_diverged &&
           (!facts->shipper.is_running || shipping_is_shipping(facts));
}

bool shipping_is_shipping(const struct shipping_facts *facts)
{
    const struct shipper_facts *shipper = &facts->shipper;

    return facts->is_fit && shipper->is_running && !shipper->is_failing &&
           shipper->stuck_ms < facts->every_ms + SLOW_UPLOAD_MS;
}

bool shipping_has_queue(const struct shipping_facts *facts)
{
    return facts->shipper.is_running && facts->shipper.queued > facts->shipper.position;
}

enum tri shipping_is_gap(const struct shipping_facts *facts, uint64_t shipped)
{
    if (facts->progress.from <= shipped)
        return TRI_NO;
    for (size_t i = 0; i < facts->others->count; i++)
        if (facts->others->of[i].has_queue)
            return TRI_UNKNOWN;
    return TRI_YES;
}

/* A shipper that started after a gap is further, but lacks what our queue has. If only our uploads keep failing, the
 * queue is given up, so that the gap is reported. */
static bool is_overtaken(const struct shipping_facts *facts)
{
    const struct shipper_facts *shipper = &facts->shipper;

    if (!shipping_has_queue(facts))
        return facts->progress.shipped > shipper->position;
    return shipper->replaced_ms >= PAUSE_MAX_MS ||
           (facts->progress.from <= shipper->position && facts->progress.shipped >= shipper->queued);
}

static bool is_within_backlog(const struct shipping_facts *facts, uint64_t revision)
{
    return facts->revision <= revision + SHIPPING_BACKLOG_MAX;
}

/* A slow shipper yields only to one that has got further. Otherwise a slow store would let neither finish. */
static enum shipping_action decide_running(const struct shipping_facts *facts)
{
    const struct shipper_facts *shipper = &facts->shipper;
    struct member_id other = shipping_other_shipper(facts->others);

    if (!facts->is_fit || facts->progress.has_diverged)
        return SHIPPING_STOP;
    if (member_id_is_known(other) &&
        (shipping_is_shipping(facts) ? other.value < facts->ours.value : is_overtaken(facts)))
        return SHIPPING_STOP;
    if (shipper->stuck_ms >= facts->every_ms + 2 * SHIPPING_UPLOAD_MS + SLOW_UPLOAD_MS)
        return SHIPPING_STOP_STUCK;
    return shipping_has_queue(facts) || is_within_backlog(facts, shipper->position) ? SHIPPING_UNKNOWN : SHIPPING_STOP;
}

static int64_t head_start_ms(const struct shipping_facts *facts)
{
    int64_t ms = 0;

    for (size_t i = 0; i < facts->others->count; i++) {
        struct member_id id = facts->others->of[i].id;

        if (facts->others->of[i].can_ship && !member_id_equals(id, facts->leader) &&
            (member_id_equals(facts->ours, facts->leader) || id.value < facts->ours.value))
            ms += SHIPPING_TURN_MS;
    }
    return ms;
}

static uint64_t choose_start(const struct shipping_facts *facts)
{
    const uint64_t choices[] = {facts->progress.shipped, higher(facts->progress.shipped, facts->progress.restorable)};

    for (size_t i = 0; i < sizeof choices / sizeof choices[0]; i++)
        if (choices[i] > facts->unwatchable && is_within_backlog(facts, choices[i]))
            return choices[i];
    return facts->revision;
}

struct shipping_decision shipping_decide(const struct shipping_facts *facts)
{
    if (facts->shipper.is_running)
        return (struct shipping_decision){.action = decide_running(facts)};
    /* A backup that is ahead of the cluster is either newer than our poll, or of another history. */
    if (!shipping_can_ship(facts) || facts->progress.restorable == 0 ||
        facts->revision < higher(facts->progress.shipped, facts->progress.restorable) ||
        member_id_is_known(shipping_other_shipper(facts->others)) || facts->vacant_ms < head_start_ms(facts))
        return (struct shipping_decision){.action = SHIPPING_UNKNOWN};
    return (struct shipping_decision){.action = SHIPPING_START, .after = choose_start(facts)};
}

static bool has_paused(int64_t since_ms, int64_t pause_ms) { return since_ms >= pause_ms || since_ms >= PAUSE_MAX_MS; }

bool shipping_wants_snapshot(const struct shipping_facts *facts, struct auth_state auth, int64_t since_ours_ms,
                             int64_t since_any_ms)
{
    if (!shipping_is_shipping(facts))
        return false;
    if (shipping_lacks_snapshot(&facts->progress))
        return has_paused(since_ours_ms, GAP_PAUSE_INTERVALS * facts->every_ms);
    return auth.revision > INITIAL_AUTH_REVISION && is_later(auth, facts->progress.auth) &&
           has_paused(since_any_ms, AUTH_PAUSE_INTERVALS * facts->every_ms);
}

/* The upload counts as a write of this cluster now. After an outage, that would turn its recovered successor into a
 * copy. Another member that is still shipping will do the same when it stops. */
bool shipping_needs_volume(const struct shipping_facts *facts, const struct stop_facts *stop)
{
    int64_t stop_ms = 2 * etcd_request_timeout_ms(stop->election_timeout_ms) + SIGNAL_DELAY_MS;

    return stop->is_etcd_down && stop->is_data_sound && stop->since_quorum_ms >= 0 && stop->since_quorum_ms < stop_ms &&
           facts->progress.restorable > 0 && !facts->progress.has_diverged &&
           !member_id_is_known(shipping_other_shipper(facts->others));
}

int64_t shipping_lag_update(struct shipping_lag *lag, const struct shipping_facts *facts, int64_t now_ms)
{
    uint64_t restorable = facts->progress.has_diverged ? 0 : facts->progress.restorable;
    size_t kept = 0;

    for (size_t i = 0; i < lag->count; i++)
        if (lag->marks[i].revision > restorable)
            lag->marks[kept++] = lag->marks[i];
    if (facts->revision > (kept > 0 ? lag->marks[kept - 1].revision : restorable)) {
        if (kept == 0 || (kept < SHIPPING_MARKS_MAX && now_ms - lag->marks[kept - 1].at_ms >= facts->every_ms / 4))
            lag->marks[kept++].at_ms = now_ms;
        lag->marks[kept - 1].revision = facts->revision;
    }
    lag->count = kept;
    return facts->revision == 0 ? -1 : kept == 0 ? 0 : now_ms - lag->marks[0].at_ms + 1;
}

bool shipping_is_late(int64_t lag_ms, int64_t every_ms) { return lag_ms > 3 * every_ms + LATE_MS; }

/* The status in a poll may be older than its linearizable read, but not than the previous poll's. */
enum { DIVERGED_POLLS = 3 };

bool shipping_suspects_divergence(struct shipping_lead *lead, const struct shipping_facts *facts)
{
    if (facts->revision == 0)
        return false;
    if (facts->revision >= lead->revision) {
        *lead = (struct shipping_lead){.revision = higher(facts->progress.shipped, facts->progress.restorable)};
        lead->revision = higher(lead->revision, facts->listed);
        return false;
    }
    return !facts->progress.has_diverged && ++lead->polls >= DIVERGED_POLLS;
}

bool shipping_has_diverged(const struct shipping_lead *lead, uint64_t highest_revision)
{
    return highest_revision > 0 && highest_revision < lead->revision;
}
