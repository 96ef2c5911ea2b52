#include "ownership.h"

#include <inttypes.h>
#include <string.h>

#include "users/rules/auth_decision.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"

/* All voters of a site may write the record at once. */
enum { POLL_MS = 30 * 1000, POLL_AGAIN_MS = 500, WRITE_ATTEMPTS = 4 };

/* A change of the record's key `users`. Zeroed fields change nothing. */
struct edit {
    const char *claimed;
    const struct users_file *applied;
    struct cluster_id cluster;
    enum tri is_sole_manager;
    int64_t generation;
};

static bool read_record(struct usher *usher, struct usher_error *err)
{
    observe_record(usher);
    if (usher->record.state == RECORD_UNREADABLE) {
        usher_error_message(err, &usher->observed.record_problem.message);
        return usher_error_wrap(err, "cannot read the set record");
    }
    return usher->record.state == RECORD_NOT_CONFIGURED ||
           cluster_id_equals(usher->record.cluster, usher->view.cluster) ||
           usher_error_set(err, "the set record does not name the cluster of the local etcd");
}

/* A claim that is newer than the pass belongs to an agent with a newer file, and stays. */
static void release_unlisted(const struct ownership_state *state, const struct users_file *file,
                             struct record_users *users)
{
    char name[NAME_BYTES];
    enum user_claim claim;

    for (size_t at = 0; (claim = record_users_next(&state->recorded, &at, name)) != CLAIM_UNKNOWN;)
        if (claim == CLAIM_HELD && json_object_get(file->users, name) == NULL)
            (void)record_users_set(users, name, CLAIM_FORMER); /* it needs no further space */
}

/* Returns false if a claim does not fit. A site that is alone does not depend on its claims. */
static bool apply_edit(const struct ownership_state *state, const struct edit *edit, struct record_users *users)
{
    if (edit->is_sole_manager != TRI_UNKNOWN)
        users->is_sole_manager = edit->is_sole_manager == TRI_YES;
    if (edit->generation > users->generation)
        users->generation = edit->generation;
    if (edit->applied != NULL)
        release_unlisted(state, edit->applied, users);
    if (cluster_id_is_known(edit->cluster))
        users->cluster = edit->cluster;
    return edit->claimed == NULL || record_users_set(users, edit->claimed, CLAIM_HELD) ||
           state->site.has_only_our_voters;
}

static bool is_same(const struct record_users *one, const struct record_users *other)
{
    return one->cluster.value == other->cluster.value && one->is_sole_manager == other->is_sole_manager &&
           one->generation == other->generation && strcmp(one->claims, other->claims) == 0;
}

/* Whether the record, as last read, makes a write unnecessary. */
static bool is_recorded(const struct ownership_state *state, const struct edit *edit)
{
    struct usher *usher = state->usher;
    struct record_users *users = &apply_record_edit(usher)->users;

    return usher->record.state == RECORD_CLUSTER && apply_edit(state, edit, users) &&
           is_same(users, &usher->record.users);
}

static bool write_edit(const struct ownership_state *state, const struct edit *edit, struct usher_error *err)
{
    struct usher *usher = state->usher;

    if (!state->site.has_record || is_recorded(state, edit))
        return true;
    for (int attempt = 0; attempt < WRITE_ATTEMPTS && read_record(usher, err); attempt++) {
        struct record_users *users = &apply_record_edit(usher)->users;
        if (!apply_edit(state, edit, users))
            return usher_error_set(err,
                                   "the set record has no space for it: all names together are limited to %d bytes",
                                   RECORD_USERS_BYTES);
        if (is_same(users, &usher->record.users) || apply_record_swap(usher, deadline_never(), err))
            return true;
    }
    return false;
}

/* One poll can fail while etcd is slow to check the agent's password. */
static bool read_members(struct usher *usher, struct usher_error *err)
{
    const struct world *world = usher->world;
    struct poll_request request = {.first_linearizable_read_is_enough = true, .includes_own = true};
    struct deadline by = deadline_in_ms(POLL_MS);

    observe_add_address(&request, usher->settings->local_endpoint, false);
    do {
        if (!world->etcd.poll(world->self, &request, by, &usher->view, err))
            return usher_error_wrap(err, "cannot read the member list");
        if (usher->view.live == LIVE_REACHABLE)
            return true;
    } while (!world->clock.is_stopping(world->self) && !world->clock.wait(world->self, deadline_in_ms(POLL_AGAIN_MS)) &&
             !deadline_is_over(by));
    return usher_error_set(err, "cannot read the member list: the local etcd served no linearizable read");
}

/* The record is read last, so that it has each of our members that the list has. */
bool ownership_observe(struct ownership_state *state, struct usher_error *err)
{
    struct usher *usher = state->usher;

    if (!read_members(usher, err) || !read_record(usher, err))
        return false;
    state->recorded = usher->record.users;
    state->site = (struct user_site){
        .has_only_our_voters =
            auth_has_only_our_voters(&(struct auth_facts){.view = &usher->view, .record = &usher->record}),
        .has_record = usher->record.state != RECORD_NOT_CONFIGURED,
        .is_first_pass = !cluster_id_is_known(state->recorded.cluster),
        .is_after_restore = cluster_id_differs(state->recorded.cluster, usher->view.cluster),
        .is_sole_manager = state->recorded.is_sole_manager,
        .has_joined = state->recorded.has_joined,
    };
    return state->site.has_only_our_voters || write_edit(state, &(struct edit){.is_sole_manager = TRI_NO}, err);
}

bool ownership_accept_file(struct ownership_state *state, const struct users_file *file, struct usher_error *err)
{
    if (file->generation <= 0)
        return true;
    if (file->generation < state->recorded.generation)
        return usher_error_set(
            err,
            "this pod's users file has generation %" PRId64 ", but %" PRId64
            " was already applied. Wait for the newer file. If this one is intended, raise its `generation` above that",
            file->generation, state->recorded.generation);
    return write_edit(state, &(struct edit){.generation = file->generation}, err);
}

bool ownership_claim(struct ownership_state *state, const char *name, struct usher_error *err)
{
    return write_edit(state, &(struct edit){.claimed = name}, err);
}

bool ownership_finish(struct ownership_state *state, const struct users_file *file, struct unclaimed_users left,
                      struct usher_error *err)
{
    bool is_sole_manager = state->site.has_only_our_voters && !left.has_refused;
    struct edit edit = {.applied = file, .is_sole_manager = is_sole_manager ? TRI_YES : TRI_NO};

    if (!left.has_postponed) /* otherwise the next pass is a first one again */
        edit.cluster = state->usher->view.cluster;
    return write_edit(state, &edit, err);
}
