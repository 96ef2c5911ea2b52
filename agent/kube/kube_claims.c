#include "usher/kube/kube_claims.h"

#include <stdio.h>
#include <string.h>

#include "usher/core/sidecar/member_owner.h"
#include "usher/kube/kube_objects.h"

struct claim {
    enum api_answer answer;
    bool is_bound;     /* bound to a volume */
    int64_t created_s; /* by the API server's clock, so comparable between claims */
    bool is_forbidden;
};

static void read_claim(struct kube_client *client, const char *name, struct deadline deadline, struct claim *out,
                       struct usher_error *err)
{
    char path[HTTP_URL_BYTES];
    struct kube_reply reply;

    *out = (struct claim){0};
    if (!kube_path(path, "/api/v1", client->namespace, "persistentvolumeclaims", name, err))
        return;
    if (kube_call(client, "GET", path, NULL, deadline, &reply, err)) {
        const char *phase = json_string_value(json_object_get(json_object_get(reply.body, "status"), "phase"));
        out->created_s = kube_created_s(reply.body);
        out->is_bound = phase != NULL && strcmp(phase, "Bound") == 0;
        out->answer = phase != NULL && out->created_s >= 0 ? API_FOUND : API_UNKNOWN;
        json_decref(reply.body);
    } else if (reply.is_missing) {
        out->answer = API_NOT_FOUND;
    } else {
        out->is_forbidden = reply.status == 403;
    }
}

/* Returns the claim's prefix: "data-" for "data-etcd-0" of "etcd-0". False if it is not a StatefulSet's claim name. */
static bool template_of(const char *claim, const char *pod, char out[NAME_BYTES])
{
    size_t length = strlen(claim), end = strlen(pod);

    if (length <= end || length >= NAME_BYTES || strcmp(claim + length - end, pod) != 0)
        return false;
    memcpy(out, claim, length - end);
    out[length - end] = '\0';
    return true;
}

bool kube_older_volumes(struct kube_client *client, const char *own_claim, const char *own_pod,
                        const struct stateful_set_facts *set, struct deadline deadline, struct older_volumes *out,
                        struct usher_error *err)
{
    struct older_volumes older = {0};
    int64_t own_ordinal = stateful_set_ordinal(set->name, own_pod);
    char template[NAME_BYTES], name[3 * NAME_BYTES];
    struct claim ours, other;

    if (own_claim[0] == '\0' || !template_of(own_claim, own_pod, template)) {
        *out = older;
        return true;
    }
    read_claim(client, own_claim, deadline, &ours, err);
    if (ours.is_forbidden)
        *out = older;
    if (ours.answer != API_FOUND)
        return ours.is_forbidden;
    for (int64_t ordinal = set->start; ordinal < set->start + set->replicas && older.count < MEMBERS_MAX; ordinal++) {
        if (ordinal == own_ordinal)
            continue;
        snprintf(name, sizeof name, "%s%s-%lld", template, set->name, (long long)ordinal);
        read_claim(client, name, deadline, &other, err);
        if (other.answer == API_UNKNOWN)
            return false;
        if (other.is_bound && other.created_s < ours.created_s)
            older.ordinals[older.count++] = ordinal;
    }
    *out = older;
    return true;
}
