/* What a rotation needs to know of the StatefulSet that mounts the Secrets. */
#pragma once

#include "usher/client/kube/kube_client.h"
#include "usher/cluster/api_facts.h"

struct member_pods {
    size_t count; /* of the desired pods that exist */
    struct member_pod {
        char name[NAME_BYTES], uid[UID_BYTES];
    } of[MEMBERS_MAX];
    /* As in struct rotation_facts: */
    bool are_ready, has_all_members, are_certificates_generated;
};

/* Reads the StatefulSet of --statefulset, its pods and its set record. Fails unless the API server has returned each
 * of them, or has reported a pod as missing. *out is undefined after a failure. */
USHER_MUST_CHECK bool member_pods_read(struct kube_client *client, const struct settings *settings,
                                       struct member_pods *out, struct usher_error *err);
