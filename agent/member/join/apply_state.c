/* Writes the member state file, usher.json. All other apply files use this one. */
#include <stdio.h>
#include <string.h>

#include "usher/member/join/apply.h"
#include "usher/util/log.h"

/* Keeps an unreadable file: a newer version may have written it before a rollback, and may need it again. */
static bool keep_unreadable(struct usher *usher, struct usher_error *err)
{
    char kept[PATH_BYTES + 64];
    struct message warning;

    if (usher->state_file_status != STATE_FILE_UNREADABLE)
        return true;
    if (!state_file_preserve(usher->settings->data_dir, kept, sizeof kept, err))
        return false;
    message_set(&warning, "the member state file usher.json is unreadable and is being recreated");
    message_seen(&warning, "%s; the old file is kept as %s", usher->observed.state_file_problem.text, kept);
    message_next(&warning, "if a newer version of etcd-usher wrote it, go back to that version");
    log_message(LOG_LEVEL_WARN, NULL, &warning);
    return true;
}

bool apply_state(struct usher *usher, struct usher_error *err)
{
    const struct settings *settings = usher->settings;

    if (!keep_unreadable(usher, err))
        return false;
    snprintf(usher->state_file.slot, sizeof usher->state_file.slot, "%s", settings->join.slot_name);
    if (settings->pod_namespace[0] != '\0')
        snprintf(usher->state_file.pod_namespace, sizeof usher->state_file.pod_namespace, "%s",
                 settings->pod_namespace);
    if (!state_file_write(settings->data_dir, &usher->state_file, err))
        return usher_error_wrap(err, "cannot write the member state file usher.json");
    usher->state_file_status = STATE_FILE_READ;
    return true;
}

/* Not through apply_state(): the slot and the namespace in the file are evidence of the copy. */
bool apply_state_needs_record(struct usher *usher, struct usher_error *err)
{
    if (usher->state_file.is_stopped_for_restore || usher->state_file_status != STATE_FILE_READ)
        return true;
    usher->state_file.is_stopped_for_restore = true;
    return state_file_write(usher->settings->data_dir, &usher->state_file, err);
}

void apply_state_set_members(struct usher *usher, struct member_id ours)
{
    struct state_file *state = &usher->state_file;
    const struct member_list *list = &usher->view.list;

    state->endpoint_count = state->voter_count = 0;
    state->cluster = usher->view.cluster;
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        if (!member->is_learner) {
            snprintf(state->voter_urls[state->voter_count], URL_BYTES, "%s",
                     member->peer_urls.count > 0 ? member->peer_urls.url[0] : "");
            state->voters[state->voter_count++] = member->id;
        }
        for (size_t k = 0; k < member->client_urls.count && state->endpoint_count < REMEMBERED_MAX; k++)
            if (!member_id_equals(member->id, ours))
                memcpy(state->endpoints[state->endpoint_count++], member->client_urls.url[k], URL_BYTES);
    }
}

bool apply_state_left(struct usher *usher, struct cluster_id cluster, struct member_id member, struct usher_error *err)
{
    usher->state_file.left.cluster = cluster;
    usher->state_file.left.member = member;
    return apply_state(usher, err);
}

static bool write_rollback(struct usher *usher, struct rollback rollback, struct usher_error *err)
{
    struct rollback stored = usher->state_file.rollback;

    usher->state_file.rollback = rollback;
    if (apply_state(usher, err))
        return true;
    usher->state_file.rollback = stored;
    return false;
}

void apply_state_rollback(struct usher *usher, struct rollback rollback)
{
    const struct rollback *stored = &usher->state_file.rollback;
    bool is_stored = join_rollback_is_about(stored, rollback.cluster, rollback.member) &&
                     (stored->forbids_start || !rollback.forbids_start);
    struct usher_error err = {0};

    if (member_id_is_known(rollback.member) && !is_stored && !write_rollback(usher, rollback, &err))
        log_failure(LOG_LEVEL_ERROR, &err,
                    "cannot record that the running members have older data, so their next writes may hide it");
}

bool apply_state_clear_rollback(struct usher *usher, struct usher_error *err)
{
    return !member_id_is_known(usher->state_file.rollback.member) || write_rollback(usher, (struct rollback){0}, err);
}

bool apply_state_members(struct usher *usher, struct member_id ours, bool was_voter, struct usher_error *err)
{
    apply_state_set_members(usher, ours);
    usher->state_file.was_voter = was_voter;
    return apply_state(usher, err);
}

bool apply_state_peer_urls(struct usher *usher, const struct url_list *urls, struct usher_error *err)
{
    usher->state_file.registered = *urls;
    return apply_state(usher, err);
}

bool apply_state_nonce_used(struct usher *usher, struct usher_error *err)
{
    if (usher->state_file.nonce[0] == '\0' || usher->state_file.nonce_was_used)
        return true;
    usher->state_file.nonce_was_used = true;
    return apply_state(usher, err);
}
