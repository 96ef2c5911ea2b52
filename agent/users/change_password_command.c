/* `etcd-usher change-password`: replaces the previous password of the agent's etcd user with its current one. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "usher/cli/command.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/users/entry_points.h"
#include "usher/util/json_fields.h"

/* A pod whose Secret is out of date has only the old password. etcd accepts it, which would look like success. */
static bool has_previous(const struct tls_settings *tls, struct usher_error *err)
{
    char path[PATH_BYTES + 16];

    snprintf(path, sizeof path, "%s.previous", tls->password_file);
    if (access(path, R_OK) == 0)
        return true;
    usher_error_set(err, "cannot read %s, so no password change is prepared here. Nothing was changed", path);
    usher_error_next(err,
                     "give every agent both passwords first (docs/security.md, \"Change root's password by hand\")");
    return false;
}

static enum usher_exit run_change_password(const struct settings *settings, const char *name)
{
    struct etcd_client *client = calloc(1, sizeof *client);
    struct usher_error err = {0};
    enum usher_exit result = USHER_EXIT_FAILED;
    bool wants_json = settings->output == STATUS_OUTPUT_JSON, was_changed;

    command_harden();
    if (settings->tls.user[0] == '\0' || settings->tls.password_file[0] == '\0') {
        usher_error_set(&err, "missing --user and --password-file: they name the user and its new password");
        result = USHER_EXIT_USAGE;
    } else if (!has_previous(&settings->tls, &err)) {
        result = USHER_EXIT_REFUSED;
    } else if (client == NULL) {
        usher_error_set(&err, "out of memory");
    } else if (etcd_client_init(client, settings, -1, &err)) {
        if (etcd_auth_change_password(client, settings->local_endpoint, &was_changed, &err)) {
            fprintf(wants_json ? stderr : stdout, "%s %s the new password\n", settings->tls.user,
                    was_changed ? "now has" : "already has");
            result = USHER_EXIT_DONE;
        }
        etcd_client_done(client);
    }
    free(client);
    if (wants_json && result == USHER_EXIT_DONE && !json_print_line(stdout, json_pack("{sb}", "ok", true))) {
        usher_error_set(&err, "cannot print the result");
        result = USHER_EXIT_FAILED;
    }
    return command_end(name, result, &err);
}

enum usher_exit command_change_password(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run_change_password);
}
