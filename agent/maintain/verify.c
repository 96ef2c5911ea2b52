/* `etcd-usher verify`: checks that all members have the same data. It changes nothing. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "maintain/rules/verify_decision.h"
#include "usher/admin/admin.h"
#include "usher/cluster/version.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/duplicate.h"
#include "usher/util/json_fields.h"
#include "usher/util/terminal_text.h"

enum { SETTLE_MS = 10 * 1000, LIST_MS = 2000, HASH_MS = 10 * 60 * 1000, TRIES = 5, CELL_BYTES = 64 };

struct check {
    struct verify_facts facts;
    struct deadline by;
    struct member_list first, other;
};

/* --- Collecting the facts --- */
static bool has_two_clusters(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        for (size_t k = 0; k < i; k++)
            if (cluster_id_differs(view->endpoints[i].cluster, view->endpoints[k].cluster))
                return true;
    return false;
}

/* Only one endpoint of each member is hashed, so its others must lead to the same etcd. */
static void compare_addresses(const struct admin_command *admin, struct verify_facts *facts)
{
    const struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *other = &view->endpoints[i];
        const struct endpoint_view *first = cluster_view_find_endpoint(view, view->cluster, other->member);
        if (first == NULL || first == other ||
            duplicate_member_check(admin->world, first->address, other->address, deadline_in_ms(LIST_MS)) != TRI_YES)
            continue;
        admin_print(admin, "%s and %s are separate etcds with the same IDs", first->address, other->address);
        facts->duplicate = other->member;
    }
}

static const struct endpoint_view *serving(const struct cluster_view *view, size_t index)
{
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(view, view->cluster, view->list.members[index].id);
    return endpoint != NULL && endpoint->state == ENDPOINT_SERVING ? endpoint : NULL;
}

static bool read_list(const struct admin_command *admin, const char *address, struct member_list *out)
{
    struct cluster_id cluster;
    struct member_id from;

    return address != NULL && admin->world->etcd.read_local_members(admin->world->self, address,
                                                                    deadline_in_ms(LIST_MS), &cluster, &from, out);
}

/* Compares each member's local list with that of the member that served the linearizable read. The view's list is not
 * used, because it has already been corrected. */
static void compare_lists(const struct admin_command *admin, struct check *check)
{
    const struct cluster_view *view = &admin->usher.view;
    bool has_first = read_list(admin, usher_address_of(&admin->usher, view->list_from), &check->first);

    memset(check->facts.has_same_list, 0, sizeof check->facts.has_same_list);
    for (size_t i = 0; i < view->list.count && has_first; i++) {
        const struct endpoint_view *endpoint = serving(view, i);
        if (endpoint != NULL && read_list(admin, endpoint->address, &check->other))
            check->facts.has_same_list[i] = verify_lists_agree(&check->first, &check->other) ? TRI_YES : TRI_NO;
    }
}

/* Before hashing, all members must reach the highest revision of the first poll. */
static struct admin_decision decide_wait(struct admin_command *admin, void *self)
{
    struct check *check = self;
    const struct cluster_view *view = &admin->usher.view;
    bool is_first = check->facts.revision == 0;

    check->facts.view = view;
    check->facts.has_other_cluster |= has_two_clusters(view);
    if (view->live == LIVE_REACHABLE)
        compare_lists(admin, check);
    for (size_t i = 0; i < view->endpoint_count && is_first; i++)
        if (view->endpoints[i].revision > check->facts.revision &&
            cluster_id_equals(view->endpoints[i].cluster, view->cluster))
            check->facts.revision = view->endpoints[i].revision;
    return verify_awaits(&check->facts);
}

/* An idle cluster is compacted up to its newest revision. For that one, etcd 3.5 and later return the hash that they
 * saved during the compaction. Revision 0 makes them read the database. */
static struct key_hash hash_member(const struct admin_command *admin, const struct check *check, const char *address)
{
    const struct world *world = admin->world;
    struct deadline by = deadline_earlier(check->by, deadline_in_ms(HASH_MS));
    struct key_hash keys = {0}, fresh = {0};

    world->maintenance.hash_keys(world->self, address, check->facts.revision, by, &keys);
    if (keys.newest == 0 || keys.newest != check->facts.revision)
        return keys;
    world->maintenance.hash_keys(world->self, address, 0, by, &fresh);
    return fresh.newest > keys.newest ? keys : fresh;
}

static void hash_by_role(const struct admin_command *admin, struct check *check, bool leader)
{
    const struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct endpoint_view *endpoint = serving(view, i);
        if (endpoint == NULL || member_id_equals(endpoint->member, admin->facts.leader) != leader)
            continue;
        if (version_is_known(version_parse(endpoint->version)) &&
            !etcd_has(version_parse(endpoint->version), ETCD_HASHES_KEYS))
            check->facts.keys[i].answer = KEYS_NOT_OFFERED;
        else
            check->facts.keys[i] = hash_member(admin, check, endpoint->address);
    }
}

/* Hashes one member at a time, the leader last, because a member applies no writes while it hashes. Returns false if a
 * compaction happened in between. */
static bool hash_members(const struct admin_command *admin, struct check *check)
{
    const struct key_hash *keys = check->facts.keys, *first = NULL;

    memset(check->facts.keys, 0, sizeof check->facts.keys);
    hash_by_role(admin, check, false);
    hash_by_role(admin, check, true);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (keys[i].answer == KEYS_NO_REVISION ||
            (first != NULL && keys[i].answer == KEYS_HASHED && keys[i].compacted != first->compacted))
            return false;
        if (first == NULL && keys[i].answer == KEYS_HASHED)
            first = &keys[i];
    }
    return true;
}

/* --- Output --- */
static const char *keys_text(const struct verify_facts *facts, size_t index, char out[CELL_BYTES])
{
    const struct key_hash *keys = &facts->keys[index];

    if (facts->view->list.members[index].is_learner)
        return "not checked";
    switch (keys->answer) {
    case KEYS_HASHED:
        snprintf(out, CELL_BYTES, "%08x%s", keys->hash, verify_is_odd(facts, index) ? " differs" : "");
        return out;
    case KEYS_NOT_OFFERED: return "not supported";
    case KEYS_NO_REVISION: return "revision unavailable";
    case KEYS_UNKNOWN: break;
    }
    return "no response";
}

static void print_member(const struct admin_command *admin, const struct check *check, size_t index, int width)
{
    static const struct terminal plain = {0};
    static const char *const lists[] = {[TRI_UNKNOWN] = "-", [TRI_NO] = "differs", [TRI_YES] = "same"};
    const struct cluster_view *view = &admin->usher.view;
    const struct member *member = &view->list.members[index];
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
    char name[NAME_BYTES], keys[CELL_BYTES];
    bool leads = member_id_equals(member->id, admin->facts.leader);

    terminal_text_clean(&plain, usher_name_of(&admin->usher, member), name, sizeof name);
    admin_print(admin, "%-*s  %-16" PRIx64 "  %-7s  %-8s  %10llu  %-7s  %s", width, name, member->id.value,
                leads                ? "leader"
                : member->is_learner ? "learner"
                                     : "voter",
                endpoint != NULL && endpoint->version[0] != '\0' ? endpoint->version : "-",
                endpoint != NULL ? (unsigned long long)endpoint->revision : 0, lists[check->facts.has_same_list[index]],
                keys_text(&check->facts, index, keys));
}

static void print_table(const struct admin_command *admin, const struct check *check)
{
    const struct member_list *list = &admin->usher.view.list;
    size_t width = strlen("MEMBER");

    for (size_t i = 0; i < list->count; i++) {
        size_t length = strlen(usher_name_of(&admin->usher, &list->members[i]));
        width = length > width ? length : width;
    }
    admin_print(admin, "%-*s  %-16s  %-7s  %-8s  %10s  %-7s  HASH AT REVISION %llu", (int)width, "MEMBER", "ID", "ROLE",
                "VERSION", "REVISION", "LIST", (unsigned long long)check->facts.revision);
    for (size_t i = 0; i < list->count; i++)
        print_member(admin, check, i, (int)width);
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    struct check *check = calloc(1, sizeof *check);
    int64_t timeout_ms = admin->settings->timeout_ms, settle_ms;
    struct admin_decision decision;
    enum usher_exit result = USHER_EXIT_DONE;

    admin_redirect_progress(admin, false);
    if (check == NULL) {
        usher_error_set(err, "out of memory");
        admin_print_result(admin, USHER_EXIT_FAILED, REASON_COMMAND_FAILED, err, NULL);
        return USHER_EXIT_FAILED;
    }
    check->by = admin_timeout(admin);
    /* Waits this long for transient differences to resolve, and leaves the rest of the time for hashing. */
    settle_ms = timeout_ms > 0 && timeout_ms / 2 < SETTLE_MS ? timeout_ms / 2 : SETTLE_MS;
    for (int i = 0; i < TRIES; i++) {
        struct admin_decision awaited;
        check->facts.revision = 0;
        awaited = admin_await(admin, decide_wait, check, deadline_in_ms(settle_ms));
        if (admin->usher.view.live != LIVE_REACHABLE || hash_members(admin, check) || awaited.action != ADMIN_UNKNOWN ||
            deadline_is_over(check->by))
            break;
    }
    if (admin->usher.view.live == LIVE_REACHABLE) {
        print_table(admin, check);
        compare_addresses(admin, &check->facts);
    }
    decision = verify_decide(&check->facts);
    if (decision.action == ADMIN_DONE)
        admin_print(admin, "%s (cluster %" PRIx64 ")", reason_sentence(decision.reason),
                    admin->usher.view.cluster.value);
    else
        result = admin_explain(admin, &decision, err);
    admin_print_result(admin, result, decision.reason, err,
                       json_pack("{so so sI}", "member", json_id_or_null(decision.target.value), "cluster_id",
                                 json_id_or_null(admin->usher.view.cluster.value), "revision",
                                 (json_int_t)check->facts.revision));
    free(check);
    return result;
}

const struct admin_ops admin_verify_ops = {.run = run};
