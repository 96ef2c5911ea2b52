/* The message for a set record that is not known to be ours, with a command for each way to proceed. */
#include <string.h>

#include "usher/cluster/record_owner.h"
#include "usher/member/messages/message.h"

/* The patch is YAML, because a JSON log would escape the quotes of JSON. */
static void add_patch(struct message *message, const struct record_ownership *ownership, const char *set_record,
                      const char *key, const char *value, const char *more)
{
    const char *colon = set_record != NULL ? strchr(set_record, ':') : NULL;

    message_next(message, "`kubectl -n %.*s patch configmap %s --type=merge -p 'data: {%s%s%s}'`",
                 (int)strcspn(ownership->place, "/"), ownership->place, colon != NULL ? colon + 1 : "NAME", key, value,
                 more);
}

void message_for_owner(const struct set_record *record, const char *set_record, const struct url_list *peer_urls,
                       struct message *out)
{
    const struct record_ownership *ownership = &record->ownership;
    bool has_cluster = cluster_id_is_known(ownership->cluster);
    char hex[ID_TEXT_BYTES];

    id_to_hex(ownership->cluster.value, hex);
    message_set(out, "%s", reason_sentence(record_owner_reason(record)));
    if (has_cluster)
        message_seen(out, "it names cluster %s; ", hex);
    if (ownership->verdict == OWNERSHIP_FOREIGN)
        message_seen(out, "its owner is %s, and this ConfigMap is %s (namespace/UID)", ownership->owner,
                     ownership->place);
    else
        message_seen(out, "it has no owner, and no pod of this StatefulSet is known to be ready");
    message_seen(out, ". The agent changes no member and takes no snapshot");
    if (record_owner_urls_are_copied(record, peer_urls)) {
        message_seen(out, ". This pod's peer URL is %s, a name in another namespace", peer_urls->url[0]);
        message_next(out, "render the StatefulSet for this namespace, and delete its pods; they then list the choices. "
                          "Do not run `helm upgrade` on a copied release, because that changes the original "
                          "(docs/copied-volumes.md)");
        return;
    }
    if (ownership->verdict != OWNERSHIP_FOREIGN)
        message_next(out, "nothing, if a pod with the cluster's data is about to start. Otherwise ");
    message_next(out, "choose one (docs/copied-volumes.md). For a new cluster "
                      "on empty volumes: ");
    add_patch(out, ownership, set_record, "permit: forget=", has_cluster ? hex : ownership->nonce, "");
    message_next(
        out, ". To restore a snapshot into it, first set --restore-from (chart: restore.from) and recreate the pods");
    if (has_cluster) {
        message_next(out, ". To join that cluster as another site, with empty volumes and peer URLs of your own: ");
        add_patch(out, ownership, set_record, "owner: ", ownership->place, ", slots: null, restore: null");
    }
    message_next(out, ". Only if this is the original StatefulSet, or the original is permanently gone, take over its "
                      "members: ");
    add_patch(out, ownership, set_record, "owner: ", ownership->place, "");
}
