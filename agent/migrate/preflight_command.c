/* `etcd-usher preflight`: reports what would make a migration fail, before it starts. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "preflight.h"
#include "usher/cli/command.h"
#include "usher/migrate/entry_points.h"
#include "usher/world/real_world.h"

struct parts {
    const struct settings *settings;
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
    struct bounded_text text = {.max_bytes = REPORT_BYTES};
    bool is_done = true;

    if (parts->settings->output == STATUS_OUTPUT_JSON)
        is_done = preflight_report_json(&parts->preflight, &text);
    else
        preflight_report(&parts->preflight, &text);
    is_done = is_done && !text.overflowed && fputs(bounded_text_c(&text), stdout) >= 0 && fflush(stdout) == 0;
    bounded_text_done(&text);
    return is_done || usher_error_set(err, "cannot write the report");
}

static enum usher_exit check(struct parts *parts, struct usher_error *err)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct wake *wake = NULL;

    if (!wake_new(&wake, err))
        return result;
    if (real_world_init(&parts->real, parts->settings, wake, err)) {
        preflight_init(&parts->preflight, parts->settings, &parts->real.world, real_world_store(&parts->real));
        parts->preflight.admin.print = print_progress;
        parts->preflight.admin.is_on_terminal = isatty(STDOUT_FILENO) == 1;
        result = preflight_run(&parts->preflight, err);
        if ((result == USHER_EXIT_DONE || result == USHER_EXIT_REFUSED) && !print(parts, err))
            result = USHER_EXIT_FAILED;
        real_world_done(&parts->real);
    }
    wake_free(wake);
    return result;
}

static enum usher_exit run(const struct settings *settings, const char *name)
{
    struct parts *parts = calloc(1, sizeof *parts);
    struct usher_error err = {0};
    enum usher_exit result;

    if (parts == NULL)
        return command_out_of_memory(name);
    parts->settings = settings;
    if (settings->log_level != LOG_LEVEL_DEBUG) /* the warnings of `init` are reported as findings instead */
        log_setup(settings->log_format, LOG_LEVEL_ERROR, "preflight");
    command_harden();
    result = check(parts, &err);
    free(parts);
    if (result != USHER_EXIT_DONE && result != USHER_EXIT_REFUSED)
        fprintf(stderr, "etcd-usher %s: %s\n", name, err.text);
    return result;
}

enum usher_exit command_preflight(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run);
}
