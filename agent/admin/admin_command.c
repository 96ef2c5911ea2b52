/* The entry points of the admin commands, such as `etcd-usher transfer-leader`. Their logic is in agent/operate/. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/backup/store/store.h"
#include "usher/cli/commands.h"
#include "usher/migrate/migrate.h"
#include "usher/world/real_world.h"

struct parts {
    struct real_world real;
    struct admin_command admin;
};

static void print_line(void *self, const char *line)
{
    (void)self;
    puts(line);
    fflush(stdout);
}

/* SIGINT is blocked, so Ctrl-C is only visible through world->clock.is_stopping(). */
static bool confirm(void *self, const char *question)
{
    enum { INTERRUPT_POLL_MS = 200 };
    const struct world *world = self;
    struct pollfd keyboard = {.fd = STDIN_FILENO, .events = POLLIN};
    char answer[16] = "";

    fputs(question, stdout);
    fflush(stdout);
    while (poll(&keyboard, 1, INTERRUPT_POLL_MS) == 0)
        if (world->clock.is_stopping(world->self))
            return false;
    return fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0;
}

/* The key comes first on standard input, before a snapshot, S3 credentials or the answer to a question. */
static bool read_key_input(const struct settings *settings, const struct world *world, struct usher_error *err)
{
    const struct store_limits limits = {
        .deadline = deadline_never(), .is_over = world->clock.is_stopping, .self = world->self};

    return store_read_key_input(settings->encoding.key_file, &limits, err);
}

/* A NULL `kind` prints the next step of a migration, which the caller of the command carries out. */
static enum usher_exit run(struct parts *parts, const struct settings *settings, const struct admin_ops *kind,
                           struct usher_error *err)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct wake *wake = NULL;

    if (!wake_new(&wake, err))
        return result;
    if (real_world_init(&parts->real, settings, wake, err)) {
        admin_init(&parts->admin, settings, &parts->real.world, real_world_store(&parts->real));
        parts->admin.print = print_line;
        parts->admin.callback_self = &parts->real.world;
        parts->admin.confirm = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) ? confirm : NULL;
        if (read_key_input(settings, &parts->real.world, err))
            result = kind != NULL ? admin_run(&parts->admin, kind, err) : migrate_next(&parts->admin, err);
        real_world_done(&parts->real);
    }
    wake_free(wake);
    return result;
}

/* An operand selects it, because every flag can also come from the pod's environment. */
static bool is_shipper(const struct settings *settings)
{
    return settings->is_scheduled && settings->operand_count == 2 &&
           strncmp(settings->operands[1], SHIPPER_OPERAND_PREFIX, strlen(SHIPPER_OPERAND_PREFIX)) == 0;
}

static enum usher_exit run_command(const struct command *command, const struct settings *settings, const char *name)
{
    const struct admin_ops *ops = is_shipper(settings) ? &admin_ship_ops : command->admin;
    struct admin_ops retire = admin_remove_member_ops;
    struct parts *parts = calloc(1, sizeof *parts);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;
    char before[64];

    /* The kubectl plugins call `retire`, and hide the line that starts with this phrase. */
    retire.done_prefix = "who was to go is out: ";
    command_harden();
    if (parts != NULL)
        result = run(parts, settings, strcmp(name, "retire") == 0 ? &retire : ops, &err);
    free(parts);
    snprintf(before, sizeof before, "etcd-usher %s: ", name);
    if (result != USHER_EXIT_DONE)
        message_print(stderr, before, &err.message, "");
    return result;
}

enum usher_exit command_admin(const struct command *command, int argc, char *argv[])
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct settings *settings = command_read_settings(command, argc, argv, &result);

    if (settings != NULL)
        result = run_command(command, settings, argv[0]);
    free(settings);
    return result;
}
