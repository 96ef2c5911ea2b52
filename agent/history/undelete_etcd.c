/* The requests of `etcd-usher undelete`, in etcd's JSON format. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "undelete_parts.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/io/etcd_json.h"
#include "usher/util/base64.h"
#include "usher/util/json_fields.h"

#define LEASE_PATH "/v3/kv/lease/timetolive"

enum { CALL_MS = 15 * 1000, RETRY_MS = 500 };

void undelete_add_bytes(struct bounded_text *request, const char *before, struct byte_view bytes)
{
    (void)bounded_text_printf(request, "%s\"", before);
    (void)base64_add(request, (const char *)bytes.at, bytes.bytes);
    (void)bounded_text_add_c(request, "\"");
}

int64_t undelete_read_number(const json_t *object, const char *field)
{
    const char *text = json_get_text(object, field);

    return text == NULL ? 0 : (int64_t)(text[0] == '-' ? (uint64_t)strtoll(text, NULL, 10) : strtoull(text, NULL, 10));
}

struct byte_view undelete_read_bytes(const json_t *object, const char *field, struct bounded_text *out)
{
    const json_t *text = json_object_get(object, field);
    size_t length = json_string_length(text);
    unsigned char *bytes = malloc(length / 4 * 3 + 1);
    int count = bytes == NULL ? -1 : length == 0 ? 0 : base64_read(json_string_value(text), length, bytes);

    bounded_text_reset(out);
    out->overflowed = count < 0 || !bounded_text_add(out, (const char *)bytes, (size_t)count);
    free(bytes);
    return (struct byte_view){(const uint8_t *)bounded_text_c(out), out->length_bytes};
}

/* --- Choosing a member --- */
/* A user without the root role cannot poll the members, but may be allowed to write the keys. etcd decides that. */
static bool choose_member(struct undelete *run)
{
    const struct cluster_view *view = &run->admin->usher.view;
    const char *address = usher_some_voter(&run->admin->usher, (struct member_id){0});

    for (size_t i = 0; i < view->endpoint_count && address == NULL; i++)
        if (view->endpoints[i].has_quorum && view->endpoints[i].access == REASON_ACCESS_NOT_ROOT)
            address = view->endpoints[i].address;
    if (address != NULL)
        snprintf(run->address, sizeof run->address, "%s", address);
    return address != NULL;
}

/* Any member with a quorum will do: the leader need not be reachable from here. */
static struct admin_decision await_member(struct admin_command *admin, void *self)
{
    const struct cluster_view *view = &admin->usher.view;
    struct admin_decision objection = admin_objection(view);

    if (choose_member(self) && (view->access == REASON_UNKNOWN || view->access == REASON_ACCESS_NOT_ROOT))
        return (struct admin_decision){0};
    return objection.action != ADMIN_UNKNOWN ? objection : admin_decided(ADMIN_WAIT, REASON_ORDER_NO_QUORUM);
}

bool undelete_connect(struct undelete *run, struct usher_error *err)
{
    struct admin_decision decision;

    undelete_note_progress(run);
    run->is_cluster_confirmed = false;
    decision = admin_await(run->admin, await_member, run, run->by);
    if (decision.action != ADMIN_UNKNOWN) {
        run->reason = decision.reason;
        (void)admin_explain(run->admin, &decision, err);
        return false;
    }
    if (!cluster_id_is_known(run->cluster))
        run->cluster = run->admin->facts.cluster;
    /* Every user may ask for a lease, and the response names the cluster. */
    return cluster_id_is_known(run->cluster) || undelete_is_lease_live(run, 1, err) != TRI_UNKNOWN;
}

void undelete_note_progress(struct undelete *run)
{
    run->by = run->admin->settings->timeout_ms > 0 ? run->admin->deadline : deadline_in_ms(ADMIN_PROGRESS_TIMEOUT_MS);
    run->last_problem.text[0] = '\0';
}

/* --- Calls --- */
/* Takes ownership of `reply`, which may be NULL. */
static enum undelete_outcome read_reply(struct undelete *run, json_t *reply, json_t **out_reply,
                                        struct usher_error *err)
{
    struct cluster_id from = {(uint64_t)undelete_read_number(json_object_get(reply, "header"), "cluster_id")};

    if (!cluster_id_is_known(run->cluster))
        run->cluster = from;
    if (cluster_id_is_known(from) && cluster_id_equals(from, run->cluster)) {
        *out_reply = reply;
        return OUTCOME_OK;
    }
    json_decref(reply);
    usher_error_set(err, "the response of %s is not from cluster %" PRIx64, run->address, run->cluster.value);
    usher_error_next(err, "if the cluster was restored meanwhile, run the same command again");
    return OUTCOME_FAILED;
}

static enum undelete_outcome read_refusal(struct undelete *run, const struct bounded_text *text, bool *out_is_transient,
                                          struct usher_error *err)
{
    static const struct {
        const char *part;
        enum undelete_outcome outcome;
    } table[] = {
        {"request is too large", OUTCOME_TOO_LARGE},        {"message larger than max", OUTCOME_TOO_LARGE},
        {"too many operations", OUTCOME_TOO_MANY},          {"requested lease not found", OUTCOME_NO_LEASE},
        {"revision has been compacted", OUTCOME_COMPACTED},
    };
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal =
        etcd_wire_read_refusal(bounded_text_c(text), text->length_bytes, message, sizeof message);

    usher_error_set(err, "etcd rejected the request: %s", message);
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (strstr(message, table[i].part) != NULL)
            return table[i].outcome;
    if (refusal == REFUSAL_NO_SPACE || refusal == REFUSAL_NO_REVISION) {
        undelete_refuse(run, refusal == REFUSAL_NO_SPACE ? REASON_UNDELETE_NO_SPACE : REASON_UNDELETE_FUTURE, err);
        usher_error_seen(err, "%s", message);
    } else if (refusal == REFUSAL_PERMISSION_DENIED) {
        usher_error_next(err, "use an etcd user that may read and write these keys, and all keys of their leases");
        err->exit = USHER_EXIT_REFUSED;
    }
    *out_is_transient =
        etcd_refusal_is_ambiguous(refusal) || refusal == REFUSAL_BAD_TOKEN || refusal == REFUSAL_USER_EMPTY;
    return OUTCOME_FAILED;
}

static bool may_continue(const struct undelete *run, struct usher_error *err)
{
    if (admin_is_interrupted(run->admin))
        return usher_error_set(err, "the command was interrupted before it finished");
    if (!deadline_is_over(run->by))
        return true;
    usher_error_set(err, "the command did not finish in time");
    usher_error_seen(err, "%s", run->last_problem.text);
    return usher_error_exit(err, USHER_EXIT_TIMEOUT);
}

static enum undelete_outcome call_once(struct undelete *run, const char *path, const char *body, json_t **out_reply,
                                       bool *out_is_transient, struct usher_error *err)
{
    struct deadline deadline = deadline_earlier(run->by, deadline_in_ms(CALL_MS));
    struct plain_response response;
    json_t *reply = etcd_json_exchange(run->admin->world, run->address, path, body, deadline, &response);
    enum undelete_outcome outcome = response.is_too_large ? OUTCOME_TOO_LARGE : OUTCOME_NO_RESPONSE;

    *out_is_transient = response.status == 0 && !response.is_too_large;
    if (response.status == 0)
        usher_error_set(err, "no complete response from %s: %.200s", run->address, bounded_text_c(&response.text));
    else if (response.status == 200)
        outcome = read_reply(run, reply, out_reply, err);
    else
        outcome = read_refusal(run, &response.text, out_is_transient, err);
    run->is_cluster_confirmed = outcome == OUTCOME_OK || (run->is_cluster_confirmed && !*out_is_transient);
    bounded_text_done(&response.text);
    return outcome;
}

/* After a prompt or an outage, a restored cluster may respond at the same address. A transaction cannot name its
 * cluster, and its response would tell too late. */
static enum undelete_outcome call_planned_cluster(struct undelete *run, const char *path, const char *body,
                                                  json_t **out_reply, bool *out_is_transient, struct usher_error *err)
{
    if (run->is_writing && !run->is_cluster_confirmed) {
        json_t *reply = NULL;
        enum undelete_outcome outcome = call_once(run, LEASE_PATH, "{\"ID\":\"1\"}", &reply, out_is_transient, err);

        json_decref(reply);
        if (outcome != OUTCOME_OK)
            return OUTCOME_FAILED;
    }
    return call_once(run, path, body, out_reply, out_is_transient, err);
}

enum undelete_outcome undelete_call(struct undelete *run, const char *path, struct bounded_text *request,
                                    bool has_several_keys, json_t **out_reply, struct usher_error *err)
{
    struct bounded_text body USHER_CLEANUP(bounded_text_done) = *request;

    *request = (struct bounded_text){0};
    if (body.overflowed) {
        usher_error_set(err, "not enough memory for one request");
        return OUTCOME_TOO_LARGE;
    }
    while (may_continue(run, err)) {
        bool is_transient = false;
        enum undelete_outcome outcome =
            call_planned_cluster(run, path, bounded_text_c(&body), out_reply, &is_transient, err);
        bool may_shrink = outcome == OUTCOME_NO_RESPONSE && has_several_keys;

        if (!is_transient)
            return outcome;
        if (!may_shrink && !admin_sleep(run->admin, RETRY_MS, run->by) &&
            strcmp(run->last_problem.text, err->text) != 0)
            admin_print(run->admin, "  retrying: %s", err->text);
        run->last_problem = *err;
        admin_poll(run->admin);
        (void)choose_member(run);
        if (may_shrink)
            return outcome;
    }
    return OUTCOME_FAILED;
}

/* The TTL is -1 for a lease that does not exist, and 0 in its last second. */
enum tri undelete_is_lease_live(struct undelete *run, int64_t lease, struct usher_error *err)
{
    size_t at = (size_t)((uint64_t)lease % UNDELETE_LEASES);
    struct bounded_text request = {.max_bytes = UNDELETE_BUFFER_BYTES};
    json_t *reply = NULL;

    if (run->leases[at].id == lease)
        return run->leases[at].is_live;
    (void)bounded_text_printf(&request, "{\"ID\":\"%" PRId64 "\"}", lease);
    if (undelete_call(run, LEASE_PATH, &request, false, &reply, err) != OUTCOME_OK)
        return TRI_UNKNOWN;
    run->leases[at].id = lease;
    run->leases[at].is_live = undelete_read_number(reply, "TTL") < 0 ? TRI_NO : TRI_YES;
    json_decref(reply);
    return run->leases[at].is_live;
}
