/* A model of plugin/internal/restore: it finds a pod, runs `etcd-usher restore` there, and acts on the fields of the
 * answer. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "restore.h"
#include "usher/restore/entry_points.h"

enum { POLL_MS = 100, POD_AGAIN_MS = 1000, ASK_TRIES = 4, FOLLOW_MS = 30 * 1000 };

struct run {
    const struct plugin_call *call;
    int64_t interrupt_at_ms;
    int slot;
    struct plugin_answer *answer;
};

static void copy_field(const json_t *object, const char *key, char *out, size_t out_bytes)
{
    const char *text = json_string_value(json_object_get(object, key));

    snprintf(out, out_bytes, "%s", text != NULL ? text : "");
}

void plugin_parse(const char *line, struct plugin_answer *out)
{
    json_t *object = json_loads(line, 0, NULL);

    copy_field(object, "step", out->step, sizeof out->step);
    copy_field(object, "reason", out->reason, sizeof out->reason);
    copy_field(object, "pod", out->pod, sizeof out->pod);
    copy_field(object, "request", out->request, sizeof out->request);
    copy_field(object, "plan", out->plan, sizeof out->plan);
    copy_field(object, "message", out->message, sizeof out->message);
    json_decref(object);
}

int plugin_slot_named(const struct sim_set *site, const char *word)
{
    const struct sim_member *member = etcd_member((struct member_id){strtoull(word, NULL, 16)});
    char name[NAME_BYTES];

    for (int slot = site->first_slot; slot < site->first_slot + site->slot_count; slot++) {
        sim_pod_name(slot, name);
        if (strcmp(name, word) == 0)
            return slot;
    }
    return member != NULL ? member->slot : sim_slot_of_url(word);
}

static bool is_interrupted(const struct run *run) { return sim_now_ms() >= run->interrupt_at_ms; }

static bool has_step(const struct run *run, const char *step) { return strcmp(run->answer->step, step) == 0; }

static bool can_enter(int slot)
{
    return slot >= 0 && pod_runs_agent(slot) && !sim_pods.cut_off[slot] && !pod_set(slot)->is_isolated;
}

static bool is_gone(const struct plugin_call *call, int slot)
{
    for (size_t i = 0; i < call->gone_count; i++)
        if (strchr(call->gone[i], ':') == NULL && plugin_slot_named(call->site, call->gone[i]) == slot)
            return true;
    return false;
}

static bool await_pod(struct run *run)
{
    const struct sim_set *site = run->call->site;

    for (int64_t until_ms = sim_now_ms() + FOLLOW_MS; !is_interrupted(run) && sim_now_ms() < until_ms;
         task_sleep_until(sim_now_ms() + POD_AGAIN_MS))
        for (run->slot = site->first_slot; run->slot < site->first_slot + site->slot_count; run->slot++)
            if (!is_gone(run->call, run->slot) && can_enter(run->slot))
                return true;
    return false;
}

static void set_source(const struct plugin_call *call, struct pod_command *command)
{
    struct settings *settings = &command->settings;

    if (call->action == ACTION_RESTORE)
        command_add_word(command, call->from);
    settings->history.cluster = call->action == ACTION_RESTORE ? call->named : (struct cluster_id){0};
    settings->from_volume = call->action == ACTION_RESCUE;
    settings->is_dry_run = call->is_dry_run;
    settings->restore.joins = call->action == ACTION_JOIN;
    settings->restore.joined_cluster = settings->restore.joins ? call->joined : (struct cluster_id){0};
    settings->restore.cancels = call->action == ACTION_CANCEL;
    settings->restore.allows_older = call->allows_older;
    settings->restore.is_again = call->is_again;
}

/* A `kubectl exec` that is interrupted usually leaves its command running. */
static void abandon(struct pod_command *command)
{
    sim_trace("the operator presses Ctrl-C");
    command->is_terminated = rng_percent(30);
    if (command->is_terminated)
        task_wake(command->task);
    else if (rng_percent(30))
        command_kill(command);
}

/* `plan_or_null`: the restore is confirmed, and for this plan unless it is "". False: no answer came. */
static bool call_agent(struct run *run, bool has_source, const char *plan_or_null)
{
    struct pod_command *command;
    bool has_answer;

    run->answer->step[0] = run->answer->reason[0] = '\0';
    if (!can_enter(run->slot))
        return false;
    command = command_start(run->slot, &admin_restore_ops);
    command->settings.gone_count = run->call->gone_count;
    memcpy(command->settings.gone, run->call->gone, sizeof run->call->gone);
    if (has_source)
        set_source(run->call, command);
    command->settings.restore.is_confirmed = plan_or_null != NULL;
    snprintf(command->settings.restore.expected, NAME_BYTES, "%s", plan_or_null != NULL ? plan_or_null : "");
    while (command->task != NULL && !is_interrupted(run))
        task_sleep_until(sim_now_ms() + POLL_MS);
    has_answer = command->task == NULL && command->has_exited && !sim_answer_is_lost();
    if (has_answer)
        plugin_parse(command->output, run->answer);
    if (command->task != NULL)
        abandon(command);
    command_release(&command);
    return has_answer;
}

static void ask_agent(struct run *run, const char *plan_or_null)
{
    char offered[NAME_BYTES];
    unsigned asked_slots = 0;

    for (unsigned failures = 0; failures < ASK_TRIES;) {
        int next;
        if (!call_agent(run, true, plan_or_null)) {
            failures++;
            asked_slots = 0;
            if (run->call->is_again || !await_pod(run))
                return;
            continue;
        }
        next = plugin_slot_named(run->call->site, run->answer->pod);
        asked_slots |= 1u << run->slot;
        if (!has_step(run, "elsewhere") || !can_enter(next) || (asked_slots & 1u << next) != 0 ||
            is_gone(run->call, next))
            return;
        if (plan_or_null != NULL && plan_or_null[0] == '\0' &&
            strcmp(run->answer->reason, reason_name(REASON_RESTORE_OTHER_MEMBER)) == 0)
            plan_or_null = memcpy(offered, run->answer->plan, sizeof offered);
        run->slot = next;
    }
}

/* Follows the restore until the plugin reports that it is still waiting, at which point the user investigates. Keeps
 * the last answer. */
static void follow(struct run *run)
{
    struct plugin_answer last = *run->answer;

    if (run->interrupt_at_ms > sim_now_ms() + FOLLOW_MS)
        run->interrupt_at_ms = sim_now_ms() + FOLLOW_MS;

    while (has_step(run, "wait") && !run->call->is_dry_run && !is_interrupted(run)) {
        last = *run->answer;
        while (!call_agent(run, false, NULL) && await_pod(run))
            task_sleep_until(sim_now_ms() + POD_AGAIN_MS);
    }
    if (has_step(run, ""))
        *run->answer = last;
}

static void trace_call(const struct plugin_call *call)
{
    static const char *const actions[] = {"restore --wait", "restore --from ", "rescue", "restore --join",
                                          "restore --cancel"};

    sim_trace("the operator types at site %d: kubectl usher %s%s%s%s%s", (int)(call->site - sim_pods.sets),
              actions[call->action], call->action == ACTION_RESTORE ? call->from : "",
              call->allows_older ? " --allow-older" : "", call->is_again ? " --again" : "",
              call->is_dry_run ? " --dry-run" : "");
    if (call->action == ACTION_JOIN && cluster_id_is_known(call->joined))
        sim_trace("    --join=%llx", (unsigned long long)call->joined.value);
    if (call->action == ACTION_RESTORE && cluster_id_is_known(call->named))
        sim_trace("    --from-cluster=%llx", (unsigned long long)call->named.value);
    for (size_t i = 0; i < call->gone_count; i++)
        sim_trace("    --gone=%s", call->gone[i]);
}

void plugin_run(const struct plugin_call *call, int64_t patience_ms, struct plugin_answer *out)
{
    struct run run = {.call = call, .interrupt_at_ms = sim_now_ms() + patience_ms, .answer = out};
    char plan[NAME_BYTES] = "";

    *out = (struct plugin_answer){0};
    trace_call(call);
    if (!await_pod(&run))
        return;
    if (call->action == ACTION_WAIT) {
        snprintf(out->step, sizeof out->step, "wait");
    } else if (call->action == ACTION_CANCEL || call->is_dry_run) {
        ask_agent(&run, call->is_dry_run && rng_percent(50) ? plan : NULL);
        return;
    } else if (rng_percent(50)) { /* --yes */
        ask_agent(&run, plan);
    } else {
        ask_agent(&run, NULL);
        memcpy(plan, out->plan, sizeof plan);
        if (has_step(&run, "confirm")) {
            task_sleep_until(sim_now_ms() + rng_between(500, 5000));
            ask_agent(&run, plan);
        }
    }
    follow(&run);
}
