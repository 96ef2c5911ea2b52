/* The sites are partitioned, and two of them have an operator who takes the others for lost. R10: a site that can reach
 * the rescued cluster is not rescued too. If two clusters serve, both report it, and the operator can keep either. */
#include <inttypes.h>
#include <string.h>

#include "defects.h"

enum { STEP_MS = 500, ATTEMPTS_MAX = 5, PATIENCE_MS = 180 * 1000, REPORT_LIMIT_MS = 120 * 1000 };

static void set_partition(const struct sim_set *a, const struct sim_set *b, bool is_cut)
{
    rules_fault(is_cut ? "two sites are partitioned" : "a partition ends");
    for (int from = a->first_slot; from < a->first_slot + a->slot_count; from++)
        for (int to = b->first_slot; to < b->first_slot + b->slot_count; to++)
            sim_pods.cut[from][to] = sim_pods.cut[to][from] = is_cut;
}

/* Repeats the command with the --gone list that a refusal prints. */
static void rescue_as_advised(void *site)
{
    struct plugin_call call = {.site = site, .action = ACTION_RESCUE};
    struct plugin_answer answer;

    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        plugin_run(&call, PATIENCE_MS, &answer);
        if (strcmp(answer.step, "done") == 0)
            return;
        operator_copies_gone(&call, answer.message);
    }
}

static void rescue(struct sim_set *site)
{
    struct task *task = task_start(rescue_as_advised, site, BY_USER);

    while (!task_has_ended(task))
        faults_pass_ms(STEP_MS);
    task_kill(&task);
}

/* NULL if the site's first pod does not serve. */
static const struct sim_cluster *served_at(const struct sim_set *site)
{
    return etcd_has_quorum(site->first_slot) ? sim_etcd.processes[site->first_slot].cluster : NULL;
}

static bool is_reported_by(const struct sim_cluster *cluster)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_etcd.processes[slot].cluster == cluster && sim_pods.of[slot].published->tasks.other_cluster.has_quorum)
            return true;
    return false;
}

static void await_reports(const struct sim_cluster *a, const struct sim_cluster *b)
{
    for (int64_t until_ms = sim_now_ms() + REPORT_LIMIT_MS; !is_reported_by(a) || !is_reported_by(b);) {
        if (sim_now_ms() >= until_ms)
            rules_broken("R10: two clusters serve, and no member of %" PRIx64 " reports it",
                         (is_reported_by(a) ? b : a)->id.value);
        faults_pass_ms(STEP_MS);
    }
}

static void rescue_second_site(struct sim_set *first, struct sim_set *second)
{
    bool can_reach_first = rng_percent(50);
    unsigned clusters = sim_etcd.bootstrapped;

    if (can_reach_first)
        set_partition(first, second, false);
    else
        restore_rules_allow_split_brain();
    faults_pass_ms(rng_between(0, 40000));
    rescue(second);
    if (can_reach_first && sim_etcd.bootstrapped > clusters)
        rules_broken("R10: a site was rescued, although it could reach the cluster of an earlier rescue");
}

void drill_two_rescues(struct task *operator_task)
{
    int at = (int)rng_between(0, SETS - 1), step = (int)rng_between(1, SETS - 1);
    struct sim_set *first = &sim_pods.sets[at], *second = &sim_pods.sets[(at + step) % SETS],
                   *third = &sim_pods.sets[(at + 2 * step) % SETS];
    const struct sim_cluster *kept, *other;

    sim_counts.drills++;
    task_pause(operator_task, true);
    for (int i = 0; i < SETS; i++)
        set_partition(&sim_pods.sets[i], &sim_pods.sets[(i + 1) % SETS], true);
    faults_pass_ms(rng_between(2000, 30000));
    rescue(first);
    if (rng_percent(75))
        rescue_second_site(first, second);
    disaster_end_faults();
    faults_pass_ms(10000);
    kept = served_at(first);
    other = served_at(second) != NULL && served_at(second) != kept ? served_at(second) : served_at(third);
    if (kept != NULL && other != NULL && other != kept) {
        await_reports(kept, other);
        restore_rules_allow_split_brain();
        operator_keeps(rng_percent(50) ? kept->id : other->id);
    }
    task_pause(operator_task, false);
}
