/* Runs a job whose first argument is a backup location, and that needs neither etcd nor the set record. It does not
 * handle SIGTERM, so that the signal ends it even on a volume that hangs. */
#pragma once

#include "usher/backup/store/store.h"
#include "usher/cli/command.h"

struct location_job {
    size_t operand_count;
    bool (*attempt)(const struct settings *settings, struct store *store, struct usher_error *err);
    /* With --scheduled, it repeats a failed attempt itself, because it cannot read a key or credentials from a pipe
     * twice. Its result so far is then {"failure": MESSAGE} during the pause, and {} during an attempt. */
    bool retries;
};

enum usher_exit location_job_run(const struct command *command, int argc, char *argv[], const struct location_job *job);
/* With the deadline of --timeout, counted from now. */
struct store_limits location_job_limits(const struct settings *settings);
/* Parses the argument CLUSTER_ID. A failure is a usage error. */
USHER_MUST_CHECK bool location_job_read_cluster(const char *text, struct cluster_id *out, struct usher_error *err);
