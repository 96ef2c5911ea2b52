/* `etcd-usher check-auth`: does every endpoint refuse a client without credentials? `helm test` runs it. */
#include <stdio.h>
#include <stdlib.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/etcd/auth_state.h"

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

static enum usher_exit run_check_auth(const struct settings *settings, const char *name)
{
    struct etcd_client *client = calloc(1, sizeof *client);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;

    command_harden();
    if (client != NULL && etcd_client_init(client, settings, -1, &err)) {
        result = check_endpoint(client,
                                settings->endpoint_count > 0 ? settings->endpoints[0] : settings->local_endpoint, &err);
        for (size_t i = 1; i < settings->endpoint_count && result == USHER_EXIT_DONE; i++)
            result = check_endpoint(client, settings->endpoints[i], &err);
        etcd_client_done(client);
    }
    free(client);
    return command_end(name, result, &err);
}

enum usher_exit command_check_auth(int argc, char *argv[])
{
    return command_run(SETTINGS_FOR_CHECK_AUTH, "check-auth", argc, argv, run_check_auth);
}
