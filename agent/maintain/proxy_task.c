/* Publishes our etcd's proxy variables for joining members, and warns if they apply to a voter's peer URL. The voters
 * come from usher.json, because such an etcd may exit before it serves a member list. */
#include "usher/maintain/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/task.h"

enum { READ_EVERY_MS = 10 * 1000 }; /* the variables can change when systemd restarts etcd */

struct proxy_memory {
    struct proxy_variables variables;
    bool was_reported; /* by the launcher */
    int64_t read_at_ms;
    struct message warning;
};

static void describe(const struct proxy_variables *variables, const struct iteration *iteration, struct message *out)
{
    const struct state_file *state = &iteration->usher->state_file;

    message_clear(out);
    for (size_t i = 0; i < state->voter_count; i++) {
        const char *name = proxy_variable_for(variables, state->voter_urls[i]);
        if (name == NULL || member_id_equals(state->voters[i], iteration->id))
            continue;
        message_set_reason(out, REASON_PEER_URL_PROXIED);
        message_seen(out, "%s is set for the etcd of this member, and its NO_PROXY does not cover %s", name,
                     state->voter_urls[i]);
        return;
    }
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct proxy_memory *memory = own;
    bool was_warned = memory->warning.text[0] != '\0';

    if (!iteration_is_due(iteration, &memory->read_at_ms, READ_EVERY_MS) && memory->was_reported)
        return;
    memory->was_reported = observe_proxy_variables(iteration->usher->settings, &memory->variables);
    describe(&memory->variables, iteration, &memory->warning);
    if (!was_warned && memory->warning.text[0] != '\0')
        usher_warn(iteration->usher, REASON_PEER_URL_PROXIED, "PeerUrlProxied", &memory->warning);
}

static void report(const void *own, struct report *out)
{
    const struct proxy_memory *memory = own;

    out->status.proxy = memory->variables;
    out->proxy_warning = &memory->warning;
}

const struct sidecar_task task_proxy = {run_iteration, report, sizeof(struct proxy_memory)};
