/* `etcd-usher snapshot LOCATION --check`: verifies that a snapshot can be read from here with these credentials, and
 * that it is intact. */
#include "snapshot_check.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "usher/disk/snapshot_file.h"
#include "usher/store/result_json.h"

/* Converts a local path, absolute or relative, into a backup location. */
static bool resolve_location(const char *argument, char out[STORE_TEXT_BYTES], struct usher_error *err)
{
    char *path;

    if (store_location_is_intended(argument)) {
        snprintf(out, STORE_TEXT_BYTES, "%s", argument);
        return true;
    }
    path = realpath(argument, NULL);
    if (path == NULL)
        return usher_error_errno(err, errno, "cannot read %s", argument);
    snprintf(out, STORE_TEXT_BYTES, "file:%s", path);
    free(path);
    return true;
}

const char *snapshot_size_text(uint64_t bytes, char out[32])
{
    bool is_small = bytes < 1000 * 1000;

    snprintf(out, 32, "%.1f %s", (double)bytes / (is_small ? 1e3 : 1e6), is_small ? "kB" : "MB");
    return out;
}

bool snapshot_open_location(const struct admin_command *admin, struct store **out_store,
                            struct store_limits *out_limits, enum reason *out_failure, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    char location[STORE_TEXT_BYTES];

    *out_limits = (struct store_limits){.deadline = settings->timeout_ms > 0 ? deadline_in_ms(settings->timeout_ms)
                                                                             : deadline_never(),
                                        .is_over = admin->world->clock.is_stopping,
                                        .self = admin->world->self};
    if (resolve_location(settings->words[0], location, err) && store_open(location, settings, environ, out_store, err))
        return true;
    *out_failure =
        !store_location_is_intended(settings->words[0]) && access(settings->words[0], F_OK) != 0 && errno == ENOENT
            ? REASON_STORE_NOT_FOUND
            : REASON_STORE_UNREADABLE;
    return false;
}

/* Installed kubectl plugins match " is whole: N kB, " and the warning about free space. */
static void print_result(const struct admin_command *admin, const char *location, const struct store_result *result,
                         const char *space_warning)
{
    char sum[STORE_SUM_TEXT_BYTES], size[32];

    admin_print(admin, "%s is whole: %s, intact, SHA-256 %s", location, snapshot_size_text(result->bytes, size),
                store_sum_text(result->sum, sum));
    if (result->is_bare)
        admin_print(admin,
                    "warning: this is a bare database: it has no checksum of its own, and lacks writes that were "
                    "only in the member's WAL");
    if (result->reason == REASON_STORE_UNVERIFIED)
        admin_print(admin, "warning: %s", reason_sentence(result->reason));
    if (space_warning != NULL)
        admin_print(admin, "warning: %s", space_warning);
}

enum usher_exit snapshot_check(const struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    const char *location = settings->words[0], *space_warning = NULL;
    struct store_result result = {0};
    struct usher_error space;
    struct store_limits limits;
    struct store *store = NULL;
    bool is_intact = snapshot_open_location(admin, &store, &limits, &result.reason, err);

    if (is_intact) {
        is_intact = store_check(store, &limits, &result.bytes, result.sum, err);
        result = *store_result(store);
        location = store_fetched(store);
    }
    if (is_intact && !restore_space_is_sufficient(settings->data_dir, result.bytes, &space))
        space_warning = space.text;
    if (settings->output == STATUS_OUTPUT_JSON && !is_intact)
        store_print_failure(stdout, location, result.reason, err->text);
    else if (settings->output == STATUS_OUTPUT_JSON)
        is_intact = store_print_result(stdout, location, &result, space_warning, err);
    else if (is_intact)
        print_result(admin, location, &result, space_warning);
    store_close(store);
    return is_intact ? USHER_EXIT_DONE : err->exit;
}
