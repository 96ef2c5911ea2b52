#include "location_job.h"

#include <stdlib.h>
#include <unistd.h>

#include "usher/util/footprint.h"
#include "usher/util/json_fields.h"

/* A missing snapshot or permission may appear later. */
enum { RETRY_S = 15 };

struct store_limits location_job_limits(const struct settings *settings)
{
    return (struct store_limits){.deadline = settings->timeout_ms > 0 ? deadline_in_ms(settings->timeout_ms)
                                                                      : deadline_never()};
}

bool location_job_read_cluster(const char *text, struct cluster_id *out, struct usher_error *err)
{
    struct cluster_id cluster = {0};

    if (id_from_hex(text, &cluster.value) && cluster_id_is_known(cluster)) {
        *out = cluster;
        return true;
    }
    usher_error_set(err, "CLUSTER_ID: expected a hexadecimal ID, as `etcd-usher status` shows it");
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

static bool attempt(const struct settings *settings, const struct location_job *job, struct usher_error *err)
{
    struct store *store = NULL;
    bool is_done =
        store_open(settings->operands[0], settings, environ, &store, err) && job->attempt(settings, store, err);

    store_close(store);
    return is_done;
}

static bool pause_after_failure(const struct usher_error *err)
{
    if (!json_print_line(stdout, json_pack("{so}", "failure", foreign_text(err->text))) || fflush(stdout) != 0)
        return false;
    (void)sleep(RETRY_S);
    return json_print_line(stdout, json_object()) && fflush(stdout) == 0;
}

static bool attempt_until_done(const struct settings *settings, const struct location_job *job, struct usher_error *err)
{
    while (!attempt(settings, job, err))
        if (!job->retries || !settings->is_scheduled || usher_error_is_out_of_memory(err) || !pause_after_failure(err))
            return false;
    return true;
}

enum usher_exit location_job_run(const struct command *command, int argc, char *argv[], const struct location_job *job)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct settings *settings = command_read_settings(command, argc, argv, &result);
    struct usher_error err = {0};
    bool is_done;

    if (settings == NULL)
        return result;
    if (settings->operand_count != job->operand_count) {
        free(settings);
        return help_usage_error(command);
    }
    command_harden();
    footprint_tune_heap(); /* freed blocks of large values would stay in the heap, and count toward the limit */
    footprint_shrink_thread_stacks();
    is_done = attempt_until_done(settings, job, &err);
    free(settings);
    if (is_done)
        return USHER_EXIT_DONE;
    return command_report(argv[0], err.exit == USHER_EXIT_USAGE ? USHER_EXIT_USAGE : USHER_EXIT_FAILED, &err);
}
