/* `etcd-usher secrets`: what the chart's Job and CronJob run (usher/kube/generated_secrets.h). */
#include <stdlib.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/kube/generated_secrets.h"

static enum usher_exit run_secrets(const struct settings *settings, const char *name)
{
    struct usher_error err = {0};
    struct kube_client client;
    bool is_done;

    command_harden();
    is_done =
        kube_client_init(&client, settings, -1, &err) && generated_secrets_ensure(&client, &settings->secrets, &err);
    kube_client_done(&client);
    return command_end(name,
                       is_done                          ? USHER_EXIT_DONE
                       : err.exit == USHER_EXIT_REFUSED ? USHER_EXIT_REFUSED
                                                        : USHER_EXIT_FAILED,
                       &err);
}

enum usher_exit command_secrets(int argc, char *argv[])
{
    return command_run(SETTINGS_FOR_SECRETS, "secrets", argc, argv, run_secrets);
}
