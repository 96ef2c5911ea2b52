/* The entry points of the admin commands, such as `etcd-usher transfer-leader`. Their logic is in agent/operate/. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/operate/migrate.h"
#include "usher/util/text_parts.h"
#include "usher/world/real_world.h"

struct parts {
    struct settings settings;
    struct real_world real;
    struct order admin;
};

static void print_line(void *self, const char *line)
{
    (void)self;
    puts(line);
    fflush(stdout);
}

/* SIGINT is blocked, so Ctrl-C is only visible through world->is_stopping(). */
static bool confirm(void *self, const char *question)
{
    enum { INTERRUPT_POLL_MS = 200 };
    const struct world *world = self;
    struct pollfd keyboard = {.fd = STDIN_FILENO, .events = POLLIN};
    char answer[16] = "";

    fputs(question, stdout);
    fflush(stdout);
    while (poll(&keyboard, 1, INTERRUPT_POLL_MS) == 0)
        if (world->is_stopping(world->self))
            return false;
    return fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0;
}

/* A NULL `kind` prints the next step of a migration, which the caller of the command carries out. */
static enum usher_exit run(struct parts *parts, const struct order_kind *kind, struct usher_error *err)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct wake *wake = NULL;

    if (!wake_new(&wake, err))
        return result;
    if (real_world_init(&parts->real, &parts->settings, wake, err)) {
        order_init(&parts->admin, &parts->settings, &parts->real.world,
                   parts->real.store.read != NULL ? &parts->real.store : NULL);
        parts->admin.say = print_line;
        parts->admin.say_self = &parts->real.world;
        parts->admin.ask = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) ? confirm : NULL;
        result = kind != NULL ? order_run(&parts->admin, kind, err) : move_next(&parts->admin, err);
        real_world_done(&parts->real);
    }
    wake_free(wake);
    return result;
}

static enum usher_exit command(const char *name, enum settings_command which, const struct order_kind *kind, int argc,
                               char *argv[])
{
    struct parts *parts = calloc(1, sizeof *parts);
    struct usher_error err = {.text = "out of memory"};
    enum usher_exit result = USHER_EXIT_FAILED;
    char before[64];

    if (parts != NULL && !command_settings(which, name, argc, argv, &parts->settings, &result)) {
        free(parts);
        return result;
    }
    if (parts != NULL) {
        command_harden();
        result = run(parts, kind, &err);
    }
    free(parts);
    snprintf(before, sizeof before, "etcd-usher %s: ", argv[0]);
    if (result != USHER_EXIT_DONE)
        text_parts_print(stderr, before, err.text, "");
    return result;
}

enum usher_exit command_handover(int argc, char *argv[])
{
    return command("handover", SETTINGS_FOR_HANDOVER, &order_handover, argc, argv);
}

/* The kubectl plugins call `retire`, and hide the line that starts with this phrase. */
enum usher_exit command_retire(int argc, char *argv[])
{
    struct order_kind kind = order_retire;

    if (strcmp(argv[0], "retire") == 0)
        kind.done_prefix = "who was to go is out: ";
    return command("retire", SETTINGS_FOR_RETIRE, &kind, argc, argv);
}

enum usher_exit command_replace(int argc, char *argv[])
{
    return command("replace", SETTINGS_FOR_REPLACE, &order_replace, argc, argv);
}
enum usher_exit command_shrink(int argc, char *argv[])
{
    return command("shrink", SETTINGS_FOR_SHRINK, &order_shrink, argc, argv);
}

enum usher_exit command_move(int argc, char *argv[]) { return command("move", SETTINGS_FOR_MOVE, NULL, argc, argv); }
enum usher_exit command_snapshot(int argc, char *argv[])
{
    return command("snapshot", SETTINGS_FOR_SNAPSHOT, &order_snapshot, argc, argv);
}
enum usher_exit command_rescue(int argc, char *argv[])
{
    return command("rescue", SETTINGS_FOR_RESCUE, &order_rescue, argc, argv);
}
enum usher_exit command_restore(int argc, char *argv[])
{
    return command("restore", SETTINGS_FOR_RESTORE, &order_restore, argc, argv);
}
enum usher_exit command_import_v2(int argc, char *argv[])
{
    return command("import-v2", SETTINGS_FOR_IMPORT_V2, &order_import_v2, argc, argv);
}
enum usher_exit command_verify(int argc, char *argv[])
{
    return command("verify", SETTINGS_FOR_VERIFY, &order_verify, argc, argv);
}
