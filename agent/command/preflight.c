/* `etcd-usher preflight`: reports what would make a migration fail, before it starts. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/operate/preflight.h"
#include "usher/world/real_world.h"

struct parts {
    struct settings settings;
    struct real_world real;
    struct preflight preflight;
};

/* Progress goes to standard error, so that standard output has only the report. */
static void print_progress(void *self, const char *line)
{
    (void)self;
    fprintf(stderr, "%s\n", line);
}

static bool print(const struct parts *parts, struct usher_error *err)
{
    struct bounded_text text;
    bool is_done = true;

    bounded_text_init(&text, REPORT_BYTES);
    if (parts->settings.output == STATUS_OUTPUT_JSON)
        is_done = preflight_report_json(&parts->preflight, &text);
    else
        preflight_report(&parts->preflight, &text);
    is_done = is_done && !text.overflowed && fputs(bounded_text_c(&text), stdout) >= 0 && fflush(stdout) == 0;
    bounded_text_done(&text);
    return is_done || usher_error_set(err, "cannot write the report");
}

static enum usher_exit run(struct parts *parts, struct usher_error *err)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct wake *wake = NULL;

    if (!wake_new(&wake, err))
        return result;
    if (real_world_init(&parts->real, &parts->settings, wake, err)) {
        preflight_init(&parts->preflight, &parts->settings, &parts->real.world,
                       parts->real.store.read != NULL ? &parts->real.store : NULL);
        parts->preflight.order.say = print_progress;
        result = preflight_run(&parts->preflight, err);
        if ((result == USHER_EXIT_DONE || result == USHER_EXIT_REFUSED) && !print(parts, err))
            result = USHER_EXIT_FAILED;
        real_world_done(&parts->real);
    }
    wake_free(wake);
    return result;
}

enum usher_exit command_preflight(int argc, char *argv[])
{
    struct parts *parts = calloc(1, sizeof *parts);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;

    if (parts != NULL &&
        !command_settings(SETTINGS_FOR_PREFLIGHT, "preflight", argc, argv, &parts->settings, &result)) {
        free(parts);
        return result;
    }
    if (parts != NULL) {
        if (parts->settings.log_level != LOG_LEVEL_DEBUG) /* the warnings of `init` are reported as findings instead */
            log_setup(parts->settings.log_format, LOG_LEVEL_ERROR, "preflight");
        command_harden();
        result = run(parts, &err);
    }
    free(parts);
    if (result != USHER_EXIT_DONE && result != USHER_EXIT_REFUSED)
        fprintf(stderr, "etcd-usher preflight: %s\n", err.text);
    return result;
}
