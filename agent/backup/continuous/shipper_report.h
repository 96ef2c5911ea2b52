/* The result so far of the job `etcd-usher ship` (io/job_api.h), which it prints whenever its queue changes. It ends
 * its watch after a stop signal, when the queue is full, and after SHIPPER_LIFE_MS. It succeeds once it has uploaded
 * what it received. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "usher/util/message.h"

enum { SHIPPER_LIFE_MS = 24 * 60 * 60 * 1000 };

struct shipper_report {
    uint64_t shipped;       /* it has uploaded all revisions from its start to this one; 0 = none */
    uint64_t queued;        /* the last revision of its closed segments, uploaded or not */
    uint64_t failures;      /* failed uploads so far, which it retries */
    struct message failure; /* of the last of them */
    bool is_failing;        /* it has not caught up since that failure */
    bool has_gap;           /* it fails because etcd cannot continue from `shipped` */
};

json_t *shipper_report_new(const struct shipper_report *report); /* NULL without memory */
/* `object` may be NULL. What it lacks is zeroed. */
void shipper_report_read(const json_t *object, struct shipper_report *out);
