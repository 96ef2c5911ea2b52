/* Stores the set record in a ConfigMap (`--set-record=configmap:NAME`), with compare-and-swap on resourceVersion. The
 * data keys are listed in docs/design.md, Files. `cluster-id` and `permit` are plain text, so that users can patch
 * them; the others are JSON. The cluster ID is also in the annotation etcd-usher.io/cluster-id, so it survives if the
 * data is cleared. The chart creates the ConfigMap: a missing one is an error, never an empty record. */
#pragma once

#include "usher/client/kube/kube_client.h"
#include "usher/cluster/set_record.h"

struct kube_record {
    struct kube_client *client; /* borrowed */
    char name[NAME_BYTES];
    json_t *seen; /* the ConfigMap as last read, which a swap modifies and writes back */
};

void kube_record_init(struct kube_record *store, struct kube_client *client, const char *name);
void kube_record_done(struct kube_record *store);

USHER_MUST_CHECK bool kube_record_read(struct kube_record *store, struct deadline deadline, struct set_record *out,
                                       struct usher_error *err);
/* Writes `record` if the last read returned record->version. Sets *out_conflict and fails if another wrote first. */
USHER_MUST_CHECK bool kube_record_swap(struct kube_record *store, const struct set_record *record,
                                       struct deadline deadline, bool *out_conflict, struct usher_error *err);

/* Conversion from and to a ConfigMap object, exposed for tests. Unknown keys are preserved. */
USHER_MUST_CHECK bool kube_record_from_json(const json_t *config_map, struct set_record *out, struct usher_error *err);
USHER_MUST_CHECK bool kube_record_onto_json(const struct set_record *record, json_t *config_map,
                                            struct usher_error *err);
