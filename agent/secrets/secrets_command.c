/* `etcd-usher secrets`: what the chart's Job and CronJob run. */
#include "client_secrets.h"
#include "kube_data.h"
#include "rotation.h"
#include "usher/cli/command.h"
#include "usher/secrets/entry_points.h"

static enum usher_exit run_secrets(const struct settings *settings, const char *name)
{
    struct usher_error err = {.exit = USHER_EXIT_FAILED};
    struct kube_client client;
    bool is_done;

    command_harden();
    is_done =
        kube_client_init(&client, settings, -1, &err) && generated_secrets_ensure(&client, &settings->secrets, &err);
    if (settings->secrets.rotate == ROTATION_NONE)
        is_done = is_done && client_secrets_ensure(&client, &settings->secrets, &err);
    else
        is_done = is_done && rotation_run(&client, settings, &err);
    kube_client_done(&client);
    return command_end(name, is_done ? USHER_EXIT_DONE : err.exit, &err);
}

enum usher_exit command_secrets(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run_secrets);
}
