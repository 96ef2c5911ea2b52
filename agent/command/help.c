#include "usher/command/commands.h"

#include <string.h>

static void print_lines(FILE *to, const char *lines, const char *first_prefix, const char *prefix)
{
    for (const char *line = lines; line != NULL; line = strchr(line, '\n') != NULL ? strchr(line, '\n') + 1 : NULL)
        fprintf(to, "%s%.*s\n", line == lines ? first_prefix : prefix, (int)strcspn(line, "\n"), line);
}

void help_print_overview(FILE *to)
{
    fputs("An agent that runs beside each etcd member. It bootstraps the cluster, adds, promotes and removes\n"
          "members, and takes and restores backups.\n\n"
          "usage: etcd-usher COMMAND [FLAGS]\n",
          to);
    for (size_t i = 0; i < command_count; i++) {
        if (i == 0 || strcmp(command_table[i].group, command_table[i - 1].group) != 0)
            fprintf(to, "\n%s:\n", command_table[i].group);
        fprintf(to, "  %-15s  %s\n", command_table[i].name, command_table[i].summary);
    }
    fputs("\naliases:\n", to);
    for (size_t i = 0; i < command_count; i++)
        if (command_table[i].alias != NULL)
            fprintf(to, "  %-15s  alias of %s\n", command_table[i].alias, command_table[i].name);
    fputs("\nexit codes:\n"
          "  0  success\n"
          "  1  failure; a retry may succeed\n"
          "  2  invalid usage or settings\n"
          "  3  refused; the message says what an operator must decide\n"
          "  4  timed out\n\n"
          "Run `etcd-usher COMMAND --help` for the examples and flags of a command. In the agent's container,\n"
          "commands take the addresses and credentials from its environment.\n",
          to);
}

static void print_usage(FILE *to, const struct command *command)
{
    char first[64], further[64];
    const char *gap = command->usage[0] != '\0' ? " " : "";

    snprintf(first, sizeof first, "usage: etcd-usher %s%s", command->name, gap);
    snprintf(further, sizeof further, "       etcd-usher %s%s", command->name, gap);
    print_lines(to, command->usage, first, further);
}

enum usher_exit help_usage_error(const char *name)
{
    const struct command *command = command_find(name);

    if (command != NULL)
        print_usage(stderr, command);
    fprintf(stderr, "See `etcd-usher %s --help`.\n", name);
    return USHER_EXIT_USAGE;
}

void help_print_command(FILE *to, const struct command *command)
{
    help_print_wrapped(to, command->description, 0);
    fputc('\n', to);
    print_usage(to, command);
    if (command->alias != NULL)
        fprintf(to, "\nalias: etcd-usher %s\n", command->alias);
    print_lines(to, command->examples, "\nexamples:\n  ", "  ");
    if (command->settings == SETTINGS_FOR_UNKNOWN) {
        print_lines(to, command->flags, "\nflags:\n  ", "  ");
        return;
    }
    settings_print_flags(to, command->settings, command->flags);
    fputs("\nThe names in brackets are environment variables. A flag overrides them.\n", to);
}

enum usher_exit command_version(int argc, char *argv[])
{
    (void)argv;
    if (argc > 1)
        return help_usage_error("version");
    puts("etcd-usher " USHER_VERSION);
    return USHER_EXIT_DONE;
}
