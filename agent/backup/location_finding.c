#include "location_finding.h"

#include <stdio.h>

#include "usher/util/json_fields.h"

static json_t *id_if_known(struct cluster_id id) { return cluster_id_is_known(id) ? json_hex_id(id.value) : NULL; }

json_t *location_finding_new(const struct location_finding *finding)
{
    return json_pack("{sI so* so* sI sb so* sI sI sI so*}", "revision", (json_int_t)finding->revision, "copy_of",
                     id_if_known(finding->copy_of), "other_cluster", id_if_known(finding->other), "other_wrote_at",
                     (json_int_t)finding->other_wrote_at_s, "other_is_copy", finding->is_other_a_copy,
                     "recovered_cluster", id_if_known(finding->recovered), "oldest_revision",
                     (json_int_t)finding->oldest_revision, "oldest_at", (json_int_t)finding->oldest_s, "newest_at",
                     (json_int_t)finding->newest_s, "refusal",
                     finding->refusal[0] != '\0' ? foreign_text(finding->refusal) : NULL);
}

bool location_finding_read(const json_t *object, struct location_finding *out)
{
    struct location_finding finding = {.oldest_s = json_integer_value(json_object_get(object, "oldest_at")),
                                       .newest_s = json_integer_value(json_object_get(object, "newest_at")),
                                       .other_wrote_at_s =
                                           json_integer_value(json_object_get(object, "other_wrote_at")),
                                       .is_other_a_copy = json_is_true(json_object_get(object, "other_is_copy"))};

    if (!json_is_integer(json_object_get(object, "revision")) ||
        !json_read_count(object, "revision", &finding.revision) ||
        !json_read_count(object, "oldest_revision", &finding.oldest_revision) ||
        !json_read_id(object, "recovered_cluster", &finding.recovered.value) ||
        !json_read_id(object, "copy_of", &finding.copy_of.value) ||
        !json_read_id(object, "other_cluster", &finding.other.value))
        return false;
    snprintf(finding.refusal, sizeof finding.refusal, "%s", json_text_of(object, "refusal"));
    *out = finding;
    return true;
}
