/* Runs without Kubernetes: a user adds machines, restarts them, and tells members to leave. Each machine has an
 * agent that the other agents can query. */
#include <stdio.h>
#include <string.h>

#include "sim.h"

enum { SECOND_MS = 1000, NOTICED_MS = 60 * 1000 };

/* Returns what the agent at each client URL knows about its volume. */
static void read_agent_states(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                              struct peer_agent *out_agents)
{
    const struct caller *caller = self;
    bool all_responded = true;

    for (size_t i = 0; i < count; i++) {
        int to = sim_slot_of_url(client_urls[i]);
        const struct pod *pod = to < 0 ? NULL : &sim_pods.of[to];
        bool is_linked = pod != NULL && pods_are_linked(caller->slot, to);
        out_agents[i] = (struct peer_agent){.state = is_linked ? PEER_AGENT_ABSENT : PEER_AGENT_UNKNOWN};
        all_responded &= is_linked;
        if (!is_linked || !pod->exists || pod->sidecar == NULL)
            continue;
        out_agents[i].cluster = pod->sidecar_state->iteration.cluster;
        out_agents[i].state =
            cluster_id_is_known(out_agents[i].cluster) ? PEER_AGENT_HAS_CLUSTER : PEER_AGENT_NO_CLUSTER;
        out_agents[i].is_first_endpoint = pod->sidecar_state->usher.observed.is_first_endpoint;
        snprintf(out_agents[i].name, NAME_BYTES, "%s", pod->settings.join.name);
    }
    task_sleep_until(sim_now_ms() + (all_responded ? 1 : deadline_left_ms(deadline)));
}

void machines_configure(struct world *world, struct record_store *store, struct settings *settings)
{
    world->has_kubernetes = false;
    world->kube = stub_world(NULL).kube;
    world->agents.read_states = read_agent_states;
    settings->leave = LEAVE_ASKED;
    settings->join.bootstrap = BOOTSTRAP_ONCE;
    snprintf(settings->join.bootstrap_once_name, NAME_BYTES, "%s", sim_pods.have_one_name ? "default" : "etcd-0");
    if (!sim_pods.have_one_name)
        return;
    snprintf(settings->join.name, NAME_BYTES, "default"); /* as in a distribution's package */
    snprintf(settings->join.slot_name, NAME_BYTES, "default");
    *store = (struct record_store){0};
    settings->join.has_set_record = false;
    settings->set_record[0] = '\0';
}

/* Adds a machine whose settings, including the name, are copied from another one. */
void machine_with_copied_name(struct sim_set *set)
{
    int slot = (int)(set->first_slot + set->start + set->replicas), of = (int)rng_between(set->first_slot, slot - 1);
    struct settings *settings = &sim_pods.of[slot].settings;

    if (!schedule_is_on(SCHEDULE_COPIED_NAME) || sim_pods.have_one_name || !sim_is_converged() ||
        slot >= set->first_slot + set->slot_count || sim_pods.of[slot].exists)
        return;
    rules_fault("a machine is added under the name of another");
    sim_pod_name(of, settings->join.name);
    sim_pod_name(of, settings->join.slot_name);
    owner_scales(set, set->start, set->replicas + 1);
    for (int64_t until_ms = sim_now_ms() + NOTICED_MS; sim_now_ms() < until_ms && !sim_is_converged();)
        faults_pass_ms(SECOND_MS);
    machines_fix_names();
}

static bool is_taken(const char *name, int by_other_than)
{
    for (int slot = 0; slot < WEST_SLOTS; slot++)
        if (slot != by_other_than && strcmp(sim_pods.of[slot].settings.join.slot_name, name) == 0)
            return true;
    return false;
}

/* A machine whose member has started keeps its name. */
void machines_fix_names(void)
{
    for (int slot = 0; slot < WEST_SLOTS && sim_pods.are_machines && !sim_pods.have_one_name; slot++) {
        struct settings *settings = &sim_pods.of[slot].settings;
        const struct sim_member *member = etcd_member_at(first_cluster, slot);
        char name[NAME_BYTES];
        sim_pod_name(slot, name);
        if ((strcmp(settings->join.slot_name, name) == 0 && !is_taken(name, slot)) ||
            (member != NULL && member->is_started))
            continue;
        if (is_taken(name, slot))
            snprintf(name, sizeof name, "spare-%d", slot);
        rules_fault("a machine gets a name of its own");
        memcpy(settings->join.name, name, NAME_BYTES);
        memcpy(settings->join.slot_name, name, NAME_BYTES);
        pod_lose_volume(slot);
    }
}
