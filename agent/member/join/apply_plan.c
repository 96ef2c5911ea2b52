/* Turns a decision into the start plan. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "member/join/rules/initial_cluster.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/snapshot_file.h"

static void plan_done(struct plan **plan) { free(*plan); }

static enum plan_state state_for(enum join_action action)
{
    switch ((int)action) {
    case JOIN_START:
    case JOIN_START_JOINING:
    case JOIN_BOOTSTRAP: return PLAN_START;
    case JOIN_HOLD_REMOVED: return PLAN_REMOVED;
    case JOIN_REFUSE: return PLAN_REFUSED;
    default: return PLAN_HOLD;
    }
}

/* Builds --initial-cluster. etcd ignores it for existing data. It then lists only this member, with state `existing`,
 * so that an etcd whose WAL has vanished in the meantime fails ("member count is unequal") instead of bootstrapping. */
static bool fill_initial_cluster(const struct usher *usher, enum join_action action, struct member_id target,
                                 struct plan *plan)
{
    const struct join_settings *join = &usher->settings->join;

    if (action == JOIN_START_JOINING)
        return initial_cluster_render(&usher->view.list, target, join->name, plan->initial_cluster,
                                      sizeof plan->initial_cluster);
    return initial_cluster_render_alone(join->name, &join->peer_urls, plan->initial_cluster,
                                        sizeof plan->initial_cluster);
}

static bool write_plan(const struct usher *usher, const struct plan *plan, struct usher_error *err)
{
    const struct settings *settings = usher->settings;

    if (settings->render_config && plan->state == PLAN_START && !plan_write_etcd_config(settings, plan, environ, err))
        return false;
    return plan_write(settings, plan, err);
}

bool apply_hold(struct usher *usher, enum plan_state state, enum reason reason, const char *message,
                struct usher_error *err)
{
    struct plan *plan USHER_CLEANUP(plan_done) = calloc(1, sizeof *plan);

    if (plan == NULL)
        return usher_error_set(err, "out of memory");
    plan->state = state;
    plan->reason = reason_name(reason);
    snprintf(plan->message, sizeof plan->message, "%s", message);
    return write_plan(usher, plan, err);
}

static int64_t database_for_quota(const struct usher *usher, const struct join_decision *decision)
{
    enum join_action action = decision->action;

    if (action == JOIN_BOOTSTRAP || decision->reason == REASON_RESTORE_TRYING)
        return usher->facts.snapshot.bytes;
    if (!join_may_stop_writes(&usher->view))
        return 0;
    return action == JOIN_START ? data_dir_snap_bytes(usher->settings->data_dir) : join_expected_db_bytes(&usher->view);
}

static void fill_restore(const struct usher *usher, struct plan *plan)
{
    const struct snapshot_file *snapshot = &usher->facts.snapshot;

    plan->revision_bump =
        restore_revision_bump(snapshot, usher->record.restore.min_revision, usher->settings->restore_bump);
    memcpy(plan->snapshot_version, snapshot->version, sizeof plan->snapshot_version);
}

/* The launcher also checks the quota in a trial start. */
static bool is_for_trial(enum reason reason)
{
    return reason == REASON_ETCD_IS_TRIED || reason == REASON_ETCD_CANNOT_START || reason == REASON_RESTORE_TRYING;
}

/* Each bootstrap gets its own token: the same token and URLs give the same IDs, hiding a second bootstrap. A restore's
 * trial has the token of its bootstrap, whose nonce is the request's ID. */
static bool fill_token(const struct usher *usher, struct plan *plan)
{
    const char *nonce = plan->trial_snapshot != NULL ? usher->record.restore.id : usher->state_file.nonce;
    int length = plan->is_new || plan->trial_snapshot != NULL
                     ? snprintf(plan->token, sizeof plan->token, "%s-%s", usher->settings->cluster_token, nonce)
                     : snprintf(plan->token, sizeof plan->token, "%s", usher->settings->cluster_token);

    return length >= 0 && (size_t)length < sizeof plan->token;
}

bool apply_plan(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    struct plan *plan USHER_CLEANUP(plan_done) = calloc(1, sizeof *plan);
    char staged[STAGED_PATH_BYTES];

    if (plan == NULL)
        return usher_error_set(err, "out of memory");
    plan->state = state_for(decision->action);
    plan->reason = reason_name(decision->reason);
    plan->is_new = decision->action == JOIN_BOOTSTRAP;
    plan->restores = plan->is_new && decision->reason == REASON_BOOTSTRAP_FROM_SNAPSHOT;
    snapshot_file_staged_path(usher->settings->data_dir, usher->record.restore.id, staged);
    plan->trial_snapshot = decision->reason == REASON_RESTORE_TRYING ? staged : NULL;
    if (plan->restores || plan->trial_snapshot != NULL)
        fill_restore(usher, plan);
    if (usher->progress.message.text[0] != '\0')
        message_copy_line(&usher->progress.message, plan->message, sizeof plan->message);
    else
        snprintf(plan->message, sizeof plan->message, "%s", reason_sentence(decision->reason));
    if (usher->settings->render_config && is_for_trial(decision->reason) &&
        !plan_write_config_variables(usher->settings, environ, err))
        return false;
    if ((plan->state == PLAN_START || plan->trial_snapshot != NULL) &&
        !fill_initial_cluster(usher, decision->action, decision->target, plan))
        return usher_error_set(
            err,
            "cannot build --initial-cluster: it exceeds %d bytes, this member is not listed, or a member's peer URL "
            "contains a comma (remove such a member by its ID)",
            INITIAL_CLUSTER_BYTES);
    if ((usher->view.live == LIVE_REACHABLE || usher->facts.has_own_list) &&
        (decision->action == JOIN_START_JOINING ||
         (decision->action == JOIN_START && usher->facts.etcd_version[0] == '\0')))
        member_versions_text(&usher->view, plan->etcd_versions);
    plan->database_bytes =
        plan->state == PLAN_START || is_for_trial(decision->reason) ? database_for_quota(usher, decision) : 0;
    if (!fill_token(usher, plan))
        return usher_error_set(err, "the cluster token is too long");
    return write_plan(usher, plan, err);
}
