#include "facts_json_restore.h"

#include "usher/record/restore_request_json.h"
#include "usher/util/foreign_text.h"
#include "usher/util/json_fields.h"

void facts_json_put_restore(const struct join_facts *facts, json_t *root)
{
    const struct set_record *record = facts->record;
    bool has_request = record != NULL && record->restore.state != REQUEST_NONE;
    int64_t backup_at_s = record != NULL ? record->snapshot.at_s : 0;
    char restored[ID_TEXT_BYTES];

    if (!has_request && backup_at_s == 0 && facts->snapshot.bytes == 0 && !facts->volume.is_stopped_for_restore &&
        !facts->is_cluster_restored && !cluster_id_is_known(facts->restored.cluster))
        return;
    id_to_hex(facts->restored.cluster.value, restored);
    json_object_set_new(root, "restore-facts",
                        json_pack("{s:o*, s:I, s:b, s:I, s:o, s:i, s:i, s:i, s:b, s:b, s:s*}", "request",
                                  has_request ? restore_request_new(&record->restore) : NULL, "backup-time",
                                  (json_int_t)backup_at_s, "stopped", (int)facts->volume.is_stopped_for_restore,
                                  "snapshot-bytes", (json_int_t)facts->snapshot.bytes, "snapshot-version",
                                  foreign_text(facts->snapshot.version), "snapshot-auth", (int)facts->snapshot.has_auth,
                                  "credentials", (int)facts->has_credentials, "tool", (int)facts->restore_tool,
                                  "cluster-is-restored", (int)facts->is_cluster_restored, "record-is-denied",
                                  (int)facts->is_record_denied, "restored-cluster",
                                  cluster_id_is_known(facts->restored.cluster) ? restored : NULL));
}

/* A value outside the enumeration is unknown. */
static int read_enum(const json_t *object, const char *key, int last)
{
    json_int_t value = json_integer_value(json_object_get(object, key));

    return value >= 0 && value <= last ? (int)value : 0;
}

bool facts_json_take_restore(const json_t *root, struct set_record *record, struct join_facts *out)
{
    const json_t *object = json_object_get(root, "restore-facts"), *request = json_object_get(object, "request");

    if (object == NULL)
        return true;
    record->snapshot.at_s = json_integer_value(json_object_get(object, "backup-time"));
    out->volume.is_stopped_for_restore = json_is_true(json_object_get(object, "stopped"));
    out->is_cluster_restored = json_is_true(json_object_get(object, "cluster-is-restored"));
    out->is_record_denied = json_is_true(json_object_get(object, "record-is-denied"));
    out->snapshot.bytes = json_integer_value(json_object_get(object, "snapshot-bytes"));
    out->snapshot.has_auth = (enum tri)read_enum(object, "snapshot-auth", TRI_YES);
    out->has_credentials = (enum tri)read_enum(object, "credentials", TRI_YES);
    out->restore_tool = (enum restore_tool)read_enum(object, "tool", RESTORE_TOOL_ETCDUTL);
    return json_is_object(object) && out->snapshot.bytes >= 0 && out->snapshot.bytes < INT64_MAX / 2 &&
           (request == NULL || restore_request_read(request, &record->restore)) &&
           json_read_text(object, "snapshot-version", out->snapshot.version, sizeof out->snapshot.version) &&
           json_read_id(object, "restored-cluster", &out->restored.cluster.value);
}
