/* `etcd-usher replace POD`: removes our pod's member. `kubectl usher replace` then deletes the pod, which rejoins. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "admin/rules/remove_member_decision.h"
#include "admin/rules/replace_decision.h"
#include "usher/admin/entry_points.h"
#include "usher/admin/maintenance_lock.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"
#include "usher/util/json_fields.h"

enum { SET_READ_MS = 3000, FREE_SPACE_MS = 1000 };

struct run {
    struct maintenance_lock lock;
    struct stateful_set_facts set;
    bool keeps_volume, has_newer_data;
    int64_t free_bytes, quota_bytes;   /* as in struct replace_facts */
    struct member_id confirmed, found; /* `found` is the pod's member in the first list */
    const char *found_state;           /* NULL until that list and the set record were read */
};

static void observe_volume(struct admin_command *admin)
{
    struct run *run = admin->state;
    const struct world *world = admin->world;
    const struct member_list *list = &admin->usher.view.list;
    const struct member *member = replace_member_of(&admin->facts, admin->settings->operands[0]);
    struct agent_report agents[MEMBERS_MAX];
    struct pod_facts pod = {0};

    run->free_bytes = -1;
    run->quota_bytes = member != NULL ? usher_read_quota(&admin->usher) : 0;
    if (member == NULL || admin->settings->has_new_volume)
        return;
    world->kube.read_pod(world->self, admin->settings->operands[0], deadline_in_ms(SET_READ_MS), &pod, NULL);
    run->keeps_volume = pod.data_volume != VOLUME_EPHEMERAL;
    survey_agents(world, list, deadline_in_ms(FREE_SPACE_MS), agents);
    if (agents[member - list->members].has_free_bytes)
        run->free_bytes = agents[member - list->members].free_bytes;
}

/* The set record is read after the member list, so it is at least as new. */
static void observe(struct admin_command *admin)
{
    struct run *run = admin->state;
    const struct world *world = admin->world;
    const struct stateful_set_facts named = stateful_set_named(admin->settings->pod_name);

    run->set = (struct stateful_set_facts){0};
    if (world->has_kubernetes)
        world->kube.read_set(world->self, named.name, deadline_in_ms(SET_READ_MS), &run->set, NULL);
    observe_record(&admin->usher);
    admin->facts.set = &run->set;
    observe_volume(admin);
}

static const char *state_of(const struct cluster_facts *facts, const struct member *member)
{
    if (member == NULL)
        return "none";
    if (member->is_learner)
        return "learner";
    return facts->health.is_healthy[member - facts->view->list.members] ? "voter" : "unhealthy";
}

/* Goes by the pod's name, because members that run on old copies may not list its member. */
static bool observe_newer_data(struct admin_command *admin, struct usher_error *err)
{
    struct run *run = admin->state;
    struct asked_volumes *asked = calloc(1, sizeof *asked);

    if (asked == NULL)
        return usher_error_set(err, "out of memory");
    observe_volumes(&admin->usher, asked);
    for (size_t i = 0; i < asked->count; i++)
        if (strcmp(asked->volumes[i].slot, admin->settings->operands[0]) == 0)
            run->has_newer_data |= asked->volumes[i].waits_for == REASON_CLUSTER_IS_OLDER;
    free(asked);
    return true;
}

/* Without --expect-plan, the target is the first member seen for the pod, never its successor. */
static bool check(struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    const struct member *member = replace_member_of(&admin->facts, settings->operands[0]);
    const char *expected = settings->restore.expected;
    struct run *run = admin->state;

    run->found = member != NULL ? member->id : (struct member_id){0};
    run->found_state = state_of(&admin->facts, member);
    if (expected[0] == '\0')
        run->confirmed = run->found;
    else if (strcmp(expected, "none") != 0 && !id_from_hex(expected, &run->confirmed.value)) {
        usher_error_set(err, "--expect-plan: \"%.64s\" is neither a member ID nor \"none\"", expected);
        return usher_error_exit(err, USHER_EXIT_USAGE);
    }
    if (member != NULL && admin->facts.health.is_healthy[member - admin->facts.view->list.members])
        return true;
    return observe_newer_data(admin, err);
}

static struct admin_decision decide(const struct admin_command *admin)
{
    const struct run *run = admin->state;
    const struct replace_facts facts = {.cluster = &admin->facts,
                                        .pod = admin->settings->operands[0],
                                        .may_rejoin = admin->settings->join.rejoin != REJOIN_NEVER,
                                        .keeps_volume = run->keeps_volume,
                                        .has_newer_data = run->has_newer_data,
                                        .has_wal_dir = admin->settings->wal_dir[0] != '\0',
                                        .free_bytes = run->free_bytes,
                                        .quota_bytes = run->quota_bytes,
                                        .holds_lock = maintenance_lock_is_fresh(&run->lock, admin),
                                        .confirmed = run->confirmed};

    return replace_decide(&facts);
}

/* Of three voters, a concurrent run can only be removing the other follower. The leader ignores a removed member, so
 * if each run sends its request through the other's target, only one succeeds. Returns NULL if there is no follower. */
static const char *other_follower(const struct admin_command *admin, struct member_id target)
{
    const struct member_list *list = &admin->usher.view.list;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        if (!member->is_learner && admin->facts.health.is_healthy[i] && !member_id_equals(member->id, target) &&
            !member_id_equals(member->id, admin->facts.leader))
            return usher_address_of(&admin->usher, member->id);
    }
    return NULL;
}

static bool take(struct admin_command *admin, const struct admin_decision *decision)
{
    struct run *run = admin->state;
    struct remaining_voters rest = remove_member_remaining_voters(&admin->facts, decision->target);
    const char *follower = run->lock.is_waived ? other_follower(admin, decision->target) : NULL;
    char text[ADMIN_TEXT_BYTES];

    if (decision->action == ADMIN_LOCK)
        return maintenance_lock_acquire(&run->lock, admin);
    if (!maintenance_lock_confirm(&run->lock, admin))
        return false;
    if (!admin->is_retry)
        admin_print(admin, "%s %s. Voters until the pod has rejoined: %zu; failures tolerated: %zu",
                    admin->settings->is_dry_run ? "would remove" : "removing",
                    admin_describe_member(admin, decision->target, text), rest.voters, rest.may_fail);
    if (follower != NULL)
        return admin_remove_member_through(admin, follower, decision->target);
    return admin_remove_member(admin, decision->target);
}

static enum usher_exit run_steps(struct admin_command *admin, struct usher_error *err)
{
    static const struct admin_ops steps = {.check = check, .observe = observe, .decide = decide, .take = take};
    struct run run = {0};
    enum usher_exit result;

    admin_redirect_progress(admin, false);
    admin->state = &run;
    result = admin_run(admin, &steps, err);
    if (admin->decision.reason == REASON_REPLACEMENT_NO_SPACE)
        usher_error_seen(err, "%.1f MB are free; the database has %.1f MB, and a new WAL takes 128 MB",
                         (double)run.free_bytes / 1e6, (double)join_expected_db_bytes(&admin->usher.view) / 1e6);
    maintenance_lock_release(&run.lock, admin);
    admin->state = NULL;
    admin->facts.set = NULL;
    admin_print_result(admin, result, admin->decision.reason, err,
                       json_pack("{so ss? so sb}", "member", json_id_or_null(run.found.value), "member_state",
                                 run.found_state, "plan",
                                 member_id_is_known(run.found) ? json_id_or_null(run.found.value) : json_string("none"),
                                 "dry_run", admin->settings->is_dry_run));
    return result;
}

const struct admin_ops admin_replace_ops = {.run = run_steps};
