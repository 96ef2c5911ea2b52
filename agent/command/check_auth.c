/* `etcd-usher check-auth`: does every endpoint refuse a client without credentials? `helm test` runs it. */
#include <stdio.h>
#include <stdlib.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/etcd/auth_state.h"
#include "usher/util/text_parts.h"

enum { REQUEST_MS = 10 * 1000 };

static enum usher_exit check(struct etcd_client *client, const char *address, struct usher_error *err)
{
    enum tri is_enabled = etcd_auth_is_enabled(client, address, deadline_in_ms(REQUEST_MS));

    if (is_enabled == TRI_YES) {
        printf("%s refuses clients without credentials\n", address);
        return USHER_EXIT_DONE;
    }
    if (is_enabled == TRI_NO) {
        usher_error_set(err, "%s" TEXT_SEEN "%s accepted a read without credentials" TEXT_NEXT "%s",
                        reason_sentence(REASON_AUTH_DISABLED), address, reason_remedy(REASON_AUTH_DISABLED));
        return USHER_EXIT_REFUSED;
    }
    usher_error_set(err,
                    "not checked: %s neither accepted nor refused a read" TEXT_NEXT
                    "run `etcd-usher status` to check that member",
                    address);
    return USHER_EXIT_FAILED;
}

static enum usher_exit run(const struct settings *settings)
{
    struct etcd_client *client = calloc(1, sizeof *client);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;

    command_harden();
    if (client != NULL && etcd_client_init(client, settings, -1, &err)) {
        result = check(client, settings->endpoint_count > 0 ? settings->endpoints[0] : settings->local_endpoint, &err);
        for (size_t i = 1; i < settings->endpoint_count && result == USHER_EXIT_DONE; i++)
            result = check(client, settings->endpoints[i], &err);
        etcd_client_done(client);
    }
    free(client);
    return command_end("check-auth", result, &err);
}

enum usher_exit command_check_auth(int argc, char *argv[])
{
    struct settings *settings = calloc(1, sizeof *settings);
    enum usher_exit result = USHER_EXIT_FAILED;

    if (settings != NULL && command_settings(SETTINGS_FOR_CHECK_AUTH, "check-auth", argc, argv, settings, &result))
        result = run(settings);
    free(settings);
    return result;
}
