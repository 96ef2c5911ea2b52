#include "shipper_report.h"

#include "usher/util/json_fields.h"

enum { FAILURE_BYTES = 2000 };

json_t *shipper_report_new(const struct shipper_report *report)
{
    char line[FAILURE_BYTES];

    message_copy_line(&report->failure, line, sizeof line);
    return json_pack("{sI sI sI so sb sb}", "shipped", (json_int_t)report->shipped, "queued",
                     (json_int_t)report->queued, "failures", (json_int_t)report->failures, "failure",
                     foreign_text(line), "is_failing", report->is_failing, "has_gap", report->has_gap);
}

void shipper_report_read(const json_t *object, struct shipper_report *out)
{
    *out = (struct shipper_report){.is_failing = json_is_true(json_object_get(object, "is_failing")),
                                   .has_gap = json_is_true(json_object_get(object, "has_gap"))};
    (void)json_read_count(object, "shipped", &out->shipped);
    (void)json_read_count(object, "queued", &out->queued);
    (void)json_read_count(object, "failures", &out->failures);
    message_parse_line(&out->failure, json_text_of(object, "failure"));
}
