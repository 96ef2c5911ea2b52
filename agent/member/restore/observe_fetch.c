/* Downloads the snapshot that --restore-from names. That may take minutes, so it is a job. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_sources.h"
#include "usher/util/json_fields.h"

/* The job retries most failures itself. This is for one after which it has exited. */
enum { AGAIN_MS = 15 * 1000 };

/* --decryption-key and --s3-credentials may name standard input. */
static const struct job fetch_job = {.command = "fetch-snapshot", .inherits_input = true};

/* Flattens the message's parts into one, because it becomes the evidence of another message. */
static void note_failure(struct fetch_watch *fetch, const struct message *message, int64_t now_ms)
{
    struct message_part next = message_parts(message).next;

    message_quote(message, fetch->problem, sizeof fetch->problem);
    snprintf(fetch->remedy, sizeof fetch->remedy, "%.*s%s", (int)next.bytes, next.at,
             next.bytes > 0 ? ". The agent retries automatically" : "");
    fetch->again_at_ms = now_ms + AGAIN_MS;
}

static bool start(struct usher *usher, const char *path, int64_t now_ms)
{
    const struct world *world = usher->world;
    const struct cluster_id named = usher->settings->history.cluster;
    const struct cluster_id cluster = cluster_id_is_known(named) ? named : restore_target_cluster(&usher->record);
    char flag[sizeof "--from-cluster=" + ID_TEXT_BYTES];
    const char *const arguments[] = {usher->settings->restore_from, path, "--scheduled",
                                     cluster_id_is_known(cluster) ? flag : NULL, NULL};
    struct usher_error err = {0};

    snprintf(flag, sizeof flag, "%s=%" PRIx64, cluster_id_is_known(named) ? "--from-cluster" : "--own-cluster",
             cluster.value);
    usher->observed.fetch.began_at_ms = now_ms;
    if (world->jobs.start(world->self, &fetch_job, arguments, 0, &err))
        return true;
    note_failure(&usher->observed.fetch, &err.message, now_ms);
    return false;
}

enum restore_state observe_fetch(struct usher *usher, const char *path)
{
    const struct world *world = usher->world;
    struct observe_state *observed = &usher->observed;
    int64_t now_ms = world_now_ms(world);
    struct usher_error err = {0};
    const json_t *result;
    enum job_state state = world->jobs.poll(world->self, &fetch_job, &result, &err);
    const char *retried_failure = state == JOB_RUNNING ? json_get_text(result, "failure") : NULL;

    if (retried_failure != NULL)
        message_parse_line(&err.message, retried_failure);
    if (state == JOB_FAILED || retried_failure != NULL)
        note_failure(&observed->fetch, &err.message, now_ms);
    if (state != JOB_RUNNING && access(path, F_OK) == 0) {
        observed->fetch.remedy[0] = '\0';
        return RESTORE_READY;
    }
    if (usher->is_sidecar && !usher->settings->with_init) /* `init` fetches it */
        return RESTORE_UNKNOWN;
    if (retried_failure != NULL ||
        (state != JOB_RUNNING && (now_ms < observed->fetch.again_at_ms || !start(usher, path, now_ms)))) {
        snprintf(observed->restore_status, sizeof observed->restore_status, "%s", observed->fetch.problem);
        return RESTORE_FAILED;
    }
    snprintf(observed->restore_status, sizeof observed->restore_status,
             "fetching the snapshot from %.600s (%" PRId64 " s so far)", usher->settings->restore_from,
             (now_ms - observed->fetch.began_at_ms) / 1000);
    return RESTORE_FETCHING;
}
