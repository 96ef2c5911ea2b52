/* The result so far of the job `etcd-usher ship` (io/job_api.h), which it prints after each attempt to upload. The job
 * succeeds after a stop signal, after a retried upload, and after SHIPPER_LIFE_MS, so that even its watch has a
 * deadline. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "usher/util/message.h"

enum { SHIPPER_LIFE_MS = 24 * 60 * 60 * 1000 };

struct shipper_report {
    uint64_t shipped;       /* it has uploaded all revisions from its start to this one */
    uint64_t failures;      /* failed uploads so far, which it retries */
    struct message failure; /* of the last of them */
    bool has_gap;           /* it fails because etcd cannot continue from `shipped` */
};

json_t *shipper_report_new(const struct shipper_report *report); /* NULL without memory */
/* `object` may be NULL. What it lacks is zeroed. */
void shipper_report_read(const json_t *object, struct shipper_report *out);
