/* `etcd-usher sidecar`: connects the main loop, the server thread, the cluster poll and the leave requests. */
#include <stdlib.h>
#include <unistd.h>

#include "publish.h"
#include "usher/cli/command.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/plan.h"
#include "usher/member/tasks/sidecar.h"
#include "usher/server/serve.h"
#include "usher/sidecar/entry_points.h"
#include "usher/util/footprint.h"
#include "usher/version.h"
#include "usher/world/real_world.h"

enum { LEAVE_SLACK_MS = 3000, HOUR_MS = 3600 * 1000, TRIM_EVERY_MS = 60 * 1000 };

struct parts {
    const struct settings *settings;
    struct real_world real;
    struct sidecar sidecar;
    struct published_status status;
    struct wake *wake;
    struct leave_request *leave;
    struct status_board *board;
    struct serve *serve;
    struct cluster_poll *poller;
    int64_t trimmed_at_ms;
};

static bool is_asked(void *self, enum leave_asked *out_how)
{
    struct parts *parts = self;
    return leave_request_pending(parts->leave, out_how);
}

static void report_progress(void *self, const char *text)
{
    struct parts *parts = self;
    leave_request_report(parts->leave, text);
}

static void done(void *self, enum usher_exit exit, enum reason reason, const char *text, bool is_final)
{
    struct parts *parts = self;
    leave_request_done(parts->leave, exit, reason, text, is_final);
}

/* Certificates, snapshots and large responses leave heap gaps that glibc keeps, so memory use would slowly grow. */
static void trim_heap(struct parts *parts)
{
    if (monotonic_ms() - parts->trimmed_at_ms < TRIM_EVERY_MS)
        return;
    parts->trimmed_at_ms = monotonic_ms();
    footprint_trim_heap();
}

static void publish(void *self, const struct sidecar *sidecar)
{
    struct parts *parts = self;
    struct published_status *status = &parts->status;

    publish_fill(sidecar, status);
    for (size_t i = 0; i < status->member_count; i++) {
        bool is_own = member_id_equals(status->members[i].id, status->member);
        status->members[i].is_asked_by_grpc = http_client_speaks_grpc(
            parts->real.client.http, is_own ? parts->settings->local_endpoint : status->members[i].client_url);
    }
    status_board_publish(parts->board, &parts->status);
    trim_heap(parts);
}

/* The loop calls this between iterations, when no task holds the result of a job. */
static bool take_poke(void *self)
{
    struct parts *parts = self;

    real_world_tend_jobs(&parts->real);
    return wake_take_poke(parts->wake);
}

static bool take_prompt(void *self)
{
    struct parts *parts = self;
    return status_board_take_prompt(parts->board);
}

static bool start(struct parts *parts, struct usher_error *err)
{
    const struct settings *settings = parts->settings;
    struct leave_channel leave_callbacks = {parts, is_asked, report_progress, done};
    struct serve_parts serve = {
        .listen = settings->listen,
        .plan_dir = settings->plan_dir,
        .version = USHER_VERSION,
        /* If the pod's grace period is the limit, the main loop's result or the kubelet ends the wait. */
        .leave_limit_ms =
            (settings->uses_grace_period && settings->in_kubernetes ? HOUR_MS : settings->leave_timeout_ms) +
            LEAVE_SLACK_MS,
    };

    if (!plan_check_etcd_config(settings, environ, err) || !plan_dir_prepare(settings, err) ||
        !wake_new(&parts->wake, err) || !leave_request_new(parts->wake, &parts->leave, err) ||
        !status_board_new(&parts->board, err))
        return false;
    serve.board = parts->board;
    serve.leave = parts->leave;
    if (!serve_start(&serve, &parts->serve, err) || !real_world_init(&parts->real, settings, parts->wake, err))
        return false;
    if (!cluster_poll_start(settings, parts->board, &parts->poller, err))
        return false;
    if (settings->with_init && !apply_discard_earlier_run(settings, err))
        return false;
    if (!sidecar_init(&parts->sidecar, settings, &parts->real.world, real_world_store(&parts->real), &leave_callbacks,
                      err))
        return false;
    parts->sidecar.publish = publish;
    parts->sidecar.take_poke = take_poke;
    parts->sidecar.take_prompt = take_prompt;
    parts->sidecar.publish_self = parts->sidecar.take_poke_self = parts;
    return true;
}

static void stop(struct parts *parts)
{
    serve_stop(parts->serve);
    cluster_poll_stop(parts->poller);
    sidecar_done(&parts->sidecar);
    real_world_done(&parts->real);
    status_board_free(parts->board);
    leave_request_free(parts->leave);
    wake_free(parts->wake);
}

static enum usher_exit run(const struct settings *settings, const char *name)
{
    struct parts *parts;
    struct usher_error err = {0};
    enum usher_exit result;

    /* The sidecar would run despite an invalid backup setting, but nobody should deploy one. */
    if (settings->only_checks_settings)
        return settings->backup_problem.text[0] == '\0' ? USHER_EXIT_DONE : USHER_EXIT_USAGE;
    parts = calloc(1, sizeof *parts);
    if (parts == NULL)
        return command_out_of_memory(name);
    parts->settings = settings;
    command_harden();
    result = start(parts, &err) ? sidecar_run(&parts->sidecar, &err) : err.exit;
    stop(parts);
    free(parts);
    return command_end(name, result, &err);
}

enum usher_exit command_sidecar(const struct command *command, int argc, char *argv[])
{
    footprint_tune_heap();
    return command_run(command, argc, argv, run);
}
