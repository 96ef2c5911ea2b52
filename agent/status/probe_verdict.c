#include "usher/status/probe_verdict.h"

#include <assert.h>

enum part {
    PART_UNKNOWN = 0,
    PART_LOOP,       /* the main loop is running */
    PART_MEMBERSHIP, /* the member has neither left nor been removed */
    PART_VOTER,      /* a voter, not a learner */
    PART_RECORD,     /* the cluster that we bootstrapped is in the set record */
    PART_QUORUM,     /* a linearizable read succeeded recently */
    PART_DATA,       /* no CORRUPT alarm */
    PART_HELD,       /* no task has found a reason to withhold readiness */
    PART_REACHED,    /* the others reach us at our peer URL */
    PART_PLAN,       /* the start plan was written since the agent started */
    PART_PORT,       /* our etcd's port accepts connections, or is not expected to */
};

enum { PARTS_MAX = 8 };

/* The checks of each probe. */
static const enum part probe_parts[PROBES][PARTS_MAX] = {
    [PROBE_LIVE] = {PART_LOOP},
    [PROBE_READY] = {PART_LOOP, PART_MEMBERSHIP, PART_VOTER, PART_RECORD, PART_QUORUM, PART_DATA, PART_HELD,
                     PART_REACHED},
    [PROBE_STARTUP] = {PART_PLAN},
    [PROBE_ETCD_LIVE] = {PART_PORT},
};

/* Both tables hold released spellings. */
static const char *const part_names[] = {
    [PART_LOOP] = "loop",          [PART_MEMBERSHIP] = "seat",
    [PART_VOTER] = "voter",        [PART_RECORD] = "founding-recorded",
    [PART_QUORUM] = "quorum-read", [PART_DATA] = "no-corrupt-alarm",
    [PART_HELD] = "settings",      [PART_REACHED] = "reached-by-others",
    [PART_PLAN] = "plan",          [PART_PORT] = "etcd-port",
};

static const char *const probe_names[PROBES] = {
    [PROBE_LIVE] = "livez", [PROBE_READY] = "readyz", [PROBE_STARTUP] = "startupz", [PROBE_ETCD_LIVE] = "etcd/livez"};

static struct health_facts all_healthy(int64_t now_ms)
{
    return (struct health_facts){
        .now_ms = now_ms,
        .last_iteration_at_ms = now_ms,
        .quorum_read_at_ms = now_ms,
        .port_accepted_at_ms = now_ms,
        .etcd_expected_since_ms = -1,
        .is_voter = true,
        .is_reached = true,
        .bootstrap_is_recorded = true,
        .plan_was_written = true,
    };
}

/* Evaluates one check in isolation, by setting all other facts to healthy. */
static struct health_verdict judge_part(const struct health_facts *actual, enum part part, int64_t now_ms)
{
    struct health_facts facts = all_healthy(now_ms);
    switch (part) {
    case PART_LOOP: facts.last_iteration_at_ms = actual->last_iteration_at_ms; break;
    case PART_MEMBERSHIP:
        facts.has_left = actual->has_left;
        facts.was_removed = actual->was_removed;
        break;
    case PART_VOTER:
        facts.is_voter = actual->is_voter;
        facts.no_quorum_for = actual->no_quorum_for;
        facts.is_learner = actual->is_learner;
        break;
    case PART_RECORD: facts.bootstrap_is_recorded = actual->bootstrap_is_recorded; break;
    case PART_QUORUM:
        facts.quorum_read_at_ms = actual->quorum_read_at_ms;
        facts.no_quorum_for = actual->no_quorum_for;
        break;
    case PART_DATA: facts.is_corrupt = actual->is_corrupt; break;
    case PART_HELD: facts.held_for = actual->held_for; break;
    case PART_REACHED: facts.is_reached = actual->is_reached; break;
    case PART_PLAN: facts.plan_was_written = actual->plan_was_written; break;
    case PART_PORT:
        facts.etcd_expected_since_ms = actual->etcd_expected_since_ms;
        facts.port_accepted_at_ms = actual->port_accepted_at_ms;
        facts.runs_though_held = actual->runs_though_held;
        break;
    case PART_UNKNOWN: return (struct health_verdict){.ready_reason = REASON_UNKNOWN};
    }
    return health_judge(&facts);
}

static bool passes(struct health_verdict verdict, enum probe probe)
{
    switch (probe) {
    case PROBE_LIVE: return verdict.is_live;
    case PROBE_READY: return verdict.is_ready;
    case PROBE_STARTUP: return verdict.is_started;
    case PROBE_ETCD_LIVE: return verdict.is_etcd_live;
    case PROBE_UNKNOWN:
    case PROBES: break;
    }
    return false;
}

uint32_t probe_failed_checks(const struct health_facts *health, enum probe probe, int64_t now_ms)
{
    assert(probe > PROBE_UNKNOWN && probe < PROBES);
    uint32_t failed = 0;
    for (unsigned i = 0; i < PARTS_MAX && probe_parts[probe][i] != PART_UNKNOWN; i++)
        if (!passes(judge_part(health, probe_parts[probe][i], now_ms), probe))
            failed |= UINT32_C(1) << i;
    return failed;
}

uint32_t probe_judge(const struct health_facts *health, enum probe probe, int64_t now_ms)
{
    assert(probe > PROBE_UNKNOWN && probe < PROBES);
    struct health_facts facts = *health;
    facts.now_ms = now_ms;
    if (passes(health_judge(&facts), probe)) /* one evaluation suffices for nearly every request */
        return 0;
    uint32_t failed = probe_failed_checks(health, probe, now_ms);
    /* The probe fails even if no single check explains it. */
    return failed ? failed : UINT32_C(1) << PARTS_MAX;
}

static const char *why_failed(const struct health_facts *health, enum part part)
{
    if (part == PART_PLAN)
        return "the agent has not written the start plan yet";
    if (part == PART_PORT && health->runs_though_held)
        return "etcd is running although its start plan is on hold; after a restart it will wait for the plan";
    if (part == PART_PORT)
        return "etcd should be running, but its client port has not accepted a connection for 60 s";
    /* Evaluate at time 0 with the timestamp set to "never": only the kind of failure matters, not its age. */
    struct health_facts facts = *health;
    if (part == PART_LOOP)
        facts.last_iteration_at_ms = -1;
    if (part == PART_QUORUM)
        facts.quorum_read_at_ms = -1;
    return reason_sentence(judge_part(&facts, part, 0).ready_reason);
}

bool probe_part(const struct health_facts *health, enum probe probe, unsigned part, const char **out_name,
                const char **out_why_failed)
{
    assert(probe > PROBE_UNKNOWN && probe < PROBES);
    if (part >= PARTS_MAX || probe_parts[probe][part] == PART_UNKNOWN)
        return false;
    *out_name = part_names[probe_parts[probe][part]];
    *out_why_failed = why_failed(health, probe_parts[probe][part]);
    return true;
}

void probe_text(const struct health_facts *health, enum probe probe, int64_t now_ms, bool is_verbose,
                struct bounded_text *out_text)
{
    bool has_passed = probe_judge(health, probe, now_ms) == 0;
    uint32_t failed_parts = probe_failed_checks(health, probe, now_ms);

    if (has_passed && !is_verbose) {
        (void)bounded_text_add_c(out_text, "ok\n");
        return;
    }
    const char *name, *why;
    for (unsigned i = 0; probe_part(health, probe, i, &name, &why); i++) {
        if (failed_parts & UINT32_C(1) << i)
            (void)bounded_text_printf(out_text, "[-]%s failed: %s\n", name, why);
        else
            (void)bounded_text_printf(out_text, "[+]%s ok\n", name);
    }
    (void)bounded_text_printf(out_text, "%s check %s\n", probe_names[probe], has_passed ? "passed" : "failed");
}
