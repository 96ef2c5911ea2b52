/* The commands that the charts' init containers, Jobs and helper pods run. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client_secrets.h"
#include "kube_data.h"
#include "usher/cli/commands.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/launcher/control_protocol.h"
#include "usher/server/control.h"
#include "usher/util/text_file.h"

/* `etcd-usher install`: copies the launcher from this program's directory to one that containers share. */
enum { LAUNCHER_BYTES = 4 * 1024 * 1024, INSTALLED_MODE = 0755 };

static bool install(const char *directory, struct usher_error *err)
{
    char own[PATH_BYTES], from[PATH_BYTES + 32], to[PATH_BYTES + 32];
    ssize_t length = readlink("/proc/self/exe", own, sizeof own - 1);
    struct bounded_text text = {.max_bytes = LAUNCHER_BYTES};
    struct stat entry;
    char *slash;
    enum text_file_state state;
    bool is_done;

    if (stat(directory, &entry) == 0 && !S_ISDIR(entry.st_mode))
        return usher_error_set(err, "%s is not a directory", directory);
    if (length < 0)
        return usher_error_errno(err, errno, "cannot determine the path of this executable");
    own[length] = '\0';
    slash = strrchr(own, '/');
    if (slash != NULL)
        *slash = '\0';
    snprintf(from, sizeof from, "%s/etcd-usher-exec", own);
    snprintf(to, sizeof to, "%s/etcd-usher-exec", directory);
    state = text_file_read(from, LAUNCHER_BYTES, &text, err);
    if (state == TEXT_FILE_ABSENT)
        usher_error_set(err, "the launcher %s is missing", from);
    is_done = state == TEXT_FILE_READ &&
              text_file_write(to, bounded_text_c(&text), text.length_bytes, INSTALLED_MODE, false, err);
    bounded_text_done(&text);
    if (!is_done || access(to, X_OK) == 0 || errno != EACCES)
        return is_done;
    return usher_error_set(
        err,
        "%s cannot be executed: %s is mounted noexec, possibly inherited from the node's /var/lib/kubelet. Use "
        "`emptyDir: {medium: Memory}` for this volume, which is a separate mount",
        to, directory);
}

/* The launcher must not start from the plan of an earlier run, which the sidecar discards before its first request to
 * any server. The wait has a limit because the kubelet cannot stop a pod during a postStart hook. */
static bool await_sidecar(const char *plan_dir, struct usher_error *err)
{
    enum { SIDECAR_START_MS = 60 * 1000, ASK_EVERY_MS = 10 };
    struct deadline deadline = deadline_in_ms(SIDECAR_START_MS);
    struct control_verdict verdict;

    while (!control_ask(plan_dir, CONTROL_STARTED, deadline, NULL, NULL, &verdict, NULL, NULL) ||
           verdict.exit != USHER_EXIT_DONE) {
        if (deadline_is_over(deadline))
            return usher_error_set(err, "no sidecar has started with --plan-dir=%s within %d s", plan_dir,
                                   SIDECAR_START_MS / 1000);
        poll(NULL, 0, ASK_EVERY_MS);
    }
    return true;
}

enum usher_exit command_install(const struct command *command, int argc, char *argv[])
{
    struct usher_error err = {0};
    bool waits = argc == 3 && strcmp(argv[1], "--wait") == 0;
    const char *directory = argv[argc - 1];
    bool is_done;

    if ((argc != 2 && !waits) || directory[0] == '-')
        return help_usage_error(command);
    is_done = install(directory, &err) && (!waits || await_sidecar(directory, &err));
    return command_end("install", is_done ? USHER_EXIT_DONE : USHER_EXIT_FAILED, &err);
}

/* `etcd-usher secrets`: what the chart's Job and CronJob run (agent/secrets/kube_data.h). */
static enum usher_exit run_secrets(const struct settings *settings, const char *name)
{
    struct usher_error err = {.exit = USHER_EXIT_FAILED};
    struct kube_client client;
    bool is_done;

    command_harden();
    is_done =
        kube_client_init(&client, settings, -1, &err) && generated_secrets_ensure(&client, &settings->secrets, &err);
    is_done = is_done && client_secrets_ensure(&client, &settings->secrets, &err);
    kube_client_done(&client);
    return command_end(name, is_done ? USHER_EXIT_DONE : err.exit, &err);
}

enum usher_exit command_secrets(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run_secrets);
}

/* `etcd-usher check-auth`: does every endpoint refuse a client without credentials? `helm test` runs it. */
enum { REQUEST_MS = 10 * 1000 };

static enum usher_exit check_endpoint(struct etcd_client *client, const char *address, struct usher_error *err)
{
    enum tri is_enabled = etcd_auth_is_enabled(client, address, deadline_in_ms(REQUEST_MS));

    if (is_enabled == TRI_YES) {
        printf("%s refuses clients without credentials\n", address);
        return USHER_EXIT_DONE;
    }
    if (is_enabled == TRI_NO) {
        usher_error_reason(err, REASON_AUTH_DISABLED);
        usher_error_seen(err, "%s accepted a read without credentials", address);
        return USHER_EXIT_REFUSED;
    }
    usher_error_set(err, "not checked: %s neither accepted nor refused a read", address);
    usher_error_next(err, "run `etcd-usher status` to check that member");
    return USHER_EXIT_FAILED;
}

/* The poll resolves dns: and srv: entries to their addresses. */
static enum usher_exit check_endpoints(struct etcd_client *client, struct cluster_view *view, struct usher_error *err)
{
    const struct settings *settings = client->settings;
    struct poll_request request = {.includes_own = true};
    enum usher_exit result = USHER_EXIT_DONE;

    for (size_t i = 0; i < settings->endpoint_count; i++)
        request.addresses[request.address_count++].text = settings->endpoints[i];
    if (request.address_count == 0)
        request.addresses[request.address_count++].text = settings->local_endpoint;
    if (!etcd_client_poll(client, &request, deadline_in_ms(REQUEST_MS), view, err))
        return USHER_EXIT_FAILED;
    for (size_t i = 0; i < view->endpoint_count && result == USHER_EXIT_DONE; i++) {
        result = check_endpoint(client, view->endpoints[i].address, err);
        if (result == USHER_EXIT_FAILED && view->endpoints[i].problem[0] != '\0')
            usher_error_seen(err, "%s", view->endpoints[i].problem);
    }
    return result;
}

static enum usher_exit run_check_auth(const struct settings *settings, const char *name)
{
    struct etcd_client *client = calloc(1, sizeof *client);
    struct cluster_view *view = malloc(sizeof *view);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;

    command_harden();
    if (client != NULL && view != NULL && etcd_client_init(client, settings, -1, &err)) {
        result = check_endpoints(client, view, &err);
        etcd_client_done(client);
    }
    free(view);
    free(client);
    return command_end(name, result, &err);
}

enum usher_exit command_check_auth(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run_check_auth);
}

/* `etcd-usher enable-auth`: what --enable-auth does, without its wait for other sites. */
static bool enable_auth(struct etcd_client *client, const char *address, struct usher_error *err)
{
    enum tri is_enabled = etcd_auth_is_enabled(client, address, deadline_in_ms(REQUEST_MS));

    /* Enabling it sets the user's password, so an unknown state must change nothing. */
    return is_enabled != TRI_NO || etcd_auth_enable(client, address, deadline_in_ms(REQUEST_MS), err);
}

static enum usher_exit run_enable_auth(const struct settings *settings, const char *name)
{
    struct etcd_client *client = calloc(1, sizeof *client);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;

    command_harden();
    if (settings->tls.user[0] == '\0') {
        usher_error_set(&err, "missing --user and --password-file: they name the user that gets the root role");
        result = USHER_EXIT_USAGE;
    } else if (client != NULL && etcd_client_init(client, settings, -1, &err)) {
        if (enable_auth(client, settings->local_endpoint, &err))
            result = check_endpoint(client, settings->local_endpoint, &err);
        etcd_client_done(client);
    }
    free(client);
    return command_end(name, result, &err);
}

enum usher_exit command_enable_auth(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run_enable_auth);
}

/* `etcd-usher errand`: idles until a signal, to keep a pod for admin commands at a migration site without members. */
enum usher_exit command_errand(const struct command *command, int argc, char *argv[])
{
    sigset_t signals;
    int number;

    (void)argv;
    if (argc > 1)
        return help_usage_error(command);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    sigwait(&signals, &number);
    return USHER_EXIT_DONE;
}
