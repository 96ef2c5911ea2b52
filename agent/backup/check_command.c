/* `etcd-usher check-location LOCATION CLUSTER_ID`: the job that runs location_check.h, and prints its finding. */
#include "location_check.h"
#include "location_job.h"
#include "usher/backup/entry_points.h"
#include "usher/io/job_api.h"
#include "usher/util/json_fields.h"

static bool check(const struct settings *settings, struct store *store, struct usher_error *err)
{
    const struct store_limits limits = location_job_limits(settings);
    struct location_finding finding;
    struct cluster_id cluster;

    if (!location_job_read_cluster(settings->operands[1], &cluster, err))
        return false;
    if (settings->is_scheduled)
        fprintf(stderr, JOB_PROGRESS_PREFIX "listing %.300s\n", settings->operands[0]);
    if (!location_check(store, &limits, cluster, &finding, err))
        return false;
    if (settings->is_scheduled)
        location_add_missing_marker(store, &limits, settings->data_dir);
    return json_print_line(stdout, location_finding_new(&finding)) || usher_error_set(err, "cannot print the result");
}

enum usher_exit command_check_location(const struct command *command, int argc, char *argv[])
{
    return location_job_run(command, argc, argv, &(struct location_job){.operand_count = 2, .attempt = check});
}
