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

/* A NULL `kind` prints the next step of a migration, which the caller of the command carries out. */
static enum usher_exit run(struct parts *parts, const struct admin_ops *kind, struct usher_error *err)
{
    enum usher_exit result = USHER_EXIT_FAILED;
    struct wake *wake = NULL;

    if (!wake_new(&wake, err))
        return result;
    if (real_world_init(&parts->real, &parts->settings, wake, err)) {
        admin_init(&parts->admin, &parts->settings, &parts->real.world,
                   parts->real.store.read != NULL ? &parts->real.store : NULL);
        parts->admin.say = print_line;
        parts->admin.callback_self = &parts->real.world;
        parts->admin.ask = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) ? confirm : NULL;
        result = kind != NULL ? admin_run(&parts->admin, kind, err) : migrate_next(&parts->admin, err);
        real_world_done(&parts->real);
    }
    wake_free(wake);
    return result;
}

static enum usher_exit command(const char *name, enum settings_command which, const struct admin_ops *kind, int argc,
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

enum usher_exit command_transfer_leader(int argc, char *argv[])
{
    return command("handover", SETTINGS_FOR_TRANSFER_LEADER, &admin_transfer_leader_ops, argc, argv);
}

/* The kubectl plugins call `retire`, and hide the line that starts with this phrase. */
enum usher_exit command_remove_member(int argc, char *argv[])
{
    struct admin_ops kind = admin_remove_member_ops;

    if (strcmp(argv[0], "retire") == 0)
        kind.done_prefix = "who was to go is out: ";
    return command("retire", SETTINGS_FOR_REMOVE_MEMBER, &kind, argc, argv);
}

enum usher_exit command_replace(int argc, char *argv[])
{
    return command("replace", SETTINGS_FOR_REPLACE, &admin_replace_ops, argc, argv);
}
enum usher_exit command_defrag(int argc, char *argv[])
{
    return command("shrink", SETTINGS_FOR_DEFRAG, &admin_defrag_ops, argc, argv);
}

enum usher_exit command_migrate(int argc, char *argv[])
{
    return command("move", SETTINGS_FOR_MIGRATE, NULL, argc, argv);
}
enum usher_exit command_snapshot(int argc, char *argv[])
{
    return command("snapshot", SETTINGS_FOR_SNAPSHOT, &admin_snapshot_ops, argc, argv);
}
enum usher_exit command_rescue(int argc, char *argv[])
{
    return command("rescue", SETTINGS_FOR_RESCUE, &admin_rescue_ops, argc, argv);
}
enum usher_exit command_restore(int argc, char *argv[])
{
    return command("restore", SETTINGS_FOR_RESTORE, &admin_restore_ops, argc, argv);
}
enum usher_exit command_import_v2(int argc, char *argv[])
{
    return command("import-v2", SETTINGS_FOR_IMPORT_V2, &admin_import_v2_ops, argc, argv);
}
enum usher_exit command_verify(int argc, char *argv[])
{
    return command("verify", SETTINGS_FOR_VERIFY, &admin_verify_ops, argc, argv);
}
