/* Three sites restart at about the same time, and their new pods start slowly. There are no other faults, so with
 * volumes the quorum must hold at every step, and without volumes the data must survive. No pod may need its whole
 * grace period: that would be a deadlock between the sites. Some seeds have a single site, which is deleted at the end
 * and must not wait for any other. */
#include "sim.h"

enum { STEP_MS = 100, ROUNDS = 3, LONG_GRACE_MS = 600 * 1000, SLOWEST_START_MS = 60 * 1000, HEADROOM_MS = 10 * 1000 };

bool sim_has_site_restarts;

int64_t sim_grace_ms(void) { return sim_has_site_restarts ? LONG_GRACE_MS : GRACE_MS; }

static void lay_out_sites(bool is_single_site)
{
    static const int first_slots[SETS + 1] = {0, 3, 6, SLOTS};
    unsigned minor = (unsigned)rng_between(4, 7);

    sim_pods.is_ephemeral = rng_percent(40);
    for (int i = 0; i < SETS; i++)
        sim_pods.sets[i] = (struct sim_set){.first_slot = first_slots[i],
                                            .slot_count = first_slots[i + 1] - first_slots[i],
                                            .exists = true,
                                            .life = 1,
                                            .replicas = is_single_site    ? (i == WEST ? 3 : 0)
                                                        : rng_percent(70) ? 1
                                                                          : 2,
                                            .is_ordered = !sim_pods.is_ephemeral && !is_single_site && rng_percent(30),
                                            .revision = 1,
                                            .minor = minor};
    pods_create_folders();
    for (int slot = 0; slot < SLOTS; slot++)
        sim_pods.of[slot].settings.join.bootstrap =
            pod_set(slot) == &sim_pods.sets[WEST] ? BOOTSTRAP_RECORD : BOOTSTRAP_NEVER;
}

static void check_quorum(void)
{
    size_t voters = 0, running = 0;

    for (size_t i = 0; i < first_cluster->count; i++) {
        const struct sim_member *member = &first_cluster->members[i];
        voters += member->is_learner ? 0 : 1;
        running += !member->is_learner && etcd_slot_running(member->id) >= 0 ? 1 : 0;
    }
    if (running <= voters / 2)
        rules_broken("a restart has left only %zu of %zu voters running", running, voters);
}

/* Returns whether a pod is still terminating. */
static bool take_step(void)
{
    bool is_terminating = false;

    faults_pass_ms(STEP_MS);
    check_quorum();
    for (int slot = 0; slot < SLOTS; slot++) {
        const struct pod *pod = &sim_pods.of[slot];
        if (!pod->exists || !pod->is_deleted)
            continue;
        is_terminating = true;
        if (sim_now_ms() - pod->deleted_at_ms > LONG_GRACE_MS - HEADROOM_MS)
            rules_broken("pod %d has waited for its whole grace period", slot);
    }
    return is_terminating;
}

static void restart_pods(void)
{
    bool is_simultaneous = rng_percent(50);

    for (int step = 0, first = (int)rng_between(0, SLOTS - 1); step < SLOTS; step++) {
        int slot = (first + step) % SLOTS;
        if (!pod_is_wanted(slot) || rng_percent(15))
            continue;
        sim_pods.of[slot].start_takes_ms = rng_between(0, SLOWEST_START_MS);
        sim_trace("pod %d is deleted", slot);
        pod_delete(slot);
        for (int64_t steps = is_simultaneous ? 0 : rng_between(0, 8000) / STEP_MS; steps > 0; steps--)
            (void)take_step();
    }
}

static void await_convergence(bool checks_rules)
{
    int64_t until_ms = sim_now_ms() + 2 * (int64_t)LONG_GRACE_MS;

    for (int64_t converged_for_ms = 0; converged_for_ms < HEADROOM_MS;) {
        bool is_terminating = checks_rules && take_step();
        if (!checks_rules)
            faults_pass_ms(STEP_MS);
        converged_for_ms = !is_terminating && sim_is_converged() ? converged_for_ms + STEP_MS : 0;
        if (sim_now_ms() > until_ms)
            rules_broken("I11: the sites have not formed a complete cluster");
    }
}

static void delete_stateful_set(void)
{
    sim_pods.sets[WEST].exists = false;
    faults_pass_ms(SLOWEST_START_MS);
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_pods.of[slot].exists)
            rules_broken("pod %d is still terminating, although its StatefulSet was the only one and is deleted", slot);
}

void site_restarts_scenario(void *argument)
{
    bool is_single_site = rng_percent(20);

    (void)argument;
    sim_is_calm = true;
    lay_out_sites(is_single_site);
    await_convergence(false);
    for (int round = 0; round < ROUNDS; round++) {
        restart_pods();
        await_convergence(true);
    }
    if (is_single_site)
        delete_stateful_set();
}
