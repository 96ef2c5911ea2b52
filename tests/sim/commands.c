/* Commands such as `etcd-usher restore` as tasks of their own, with the settings of a pod and --output=json.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "restore.h"
#include "usher/backup/entry_points.h"
#include "usher/restore/entry_points.h"

enum { COMMANDS_MAX = 24 };

static struct pod_command commands[COMMANDS_MAX];
static size_t command_count; /* entries that have ever been used */

static void print(void *self, const char *line)
{
    struct pod_command *command = self;

    snprintf(command->output, sizeof command->output, "%s", line);
}

static void run(void *argument)
{
    struct pod_command *command = argument;

    if (command->kind == &admin_restore_ops)
        restore_rules_command_began(command);
    command->order = calloc(1, sizeof *command->order);
    if (command->order == NULL)
        abort();
    admin_init(command->order, &command->settings, &command->world, &command->store);
    command->order->print = print;
    command->order->callback_self = command;
    command->exit = admin_run(command->order, command->kind, &command->err);
    command->has_exited = true;
    sim_trace("command in slot %d exited with %d: %.1500s", command->caller.slot, (int)command->exit,
              command->output[0] != '\0' ? command->output : command->err.text);
    if (command->kind == &admin_restore_ops)
        restore_rules_command_exited(command);
}

struct pod_command *command_start(int slot, const struct admin_ops *kind)
{
    struct pod_command *command = commands;
    struct pod *pod = &sim_pods.of[slot];

    while (command < commands + command_count && command->kind != NULL)
        command++;
    if (command == commands + COMMANDS_MAX)
        rules_broken("%d commands have not ended", COMMANDS_MAX);
    command_count += command == commands + command_count ? 1 : 0;
    memset(command, 0, sizeof *command);
    command->kind = kind;
    command->has_owner = true;
    command->agent_life = pod->agent_life;
    command->began_ms = sim_now_ms();
    command->caller = (struct caller){slot, pod, command};
    command->settings = pod->settings;
    command->settings.output = STATUS_OUTPUT_JSON;
    sim_world_init(&command->caller, &command->world, &command->store);
    command->task = task_start(run, command, slot);
    return command;
}

void command_add_word(struct pod_command *command, const char *word)
{
    char *copy = command->words[command->settings.operand_count];

    snprintf(copy, sizeof command->words[0], "%s", word);
    command->settings.operands[command->settings.operand_count++] = copy;
}

void command_kill(struct pod_command *command)
{
    if (command->task == NULL)
        return;
    task_kill(&command->task);
    free(command->order);
    command->order = NULL;
    if (command->kind == &admin_snapshot_ops)
        backups_scan(pod_set(command->caller.slot));
}

void command_dies(struct pod_command *command)
{
    sim_trace("kill -9: a command in slot %d", command->caller.slot);
    sim_counts.faults++;
    command_kill(command);
    task_sleep_until(INT64_MAX);
    abort();
}

void command_release(struct pod_command **command)
{
    if (*command != NULL)
        (*command)->has_owner = false;
    *command = NULL;
}

struct caller *command_running_caller(void)
{
    for (size_t i = 0; i < command_count; i++)
        if (commands[i].task == task_running())
            return &commands[i].caller;
    return NULL;
}

void commands_tick(void)
{
    for (struct pod_command *command = commands; command < commands + command_count; command++) {
        if (command->kind == NULL)
            continue;
        if (command->has_exited || !pod_runs_agent(command->caller.slot) ||
            command->caller.pod->agent_life != command->agent_life)
            command_kill(command);
        if (command->task == NULL && !command->has_owner)
            command->kind = NULL;
    }
}

bool commands_are_restoring(void)
{
    for (size_t i = 0; i < command_count; i++)
        if (commands[i].kind == &admin_restore_ops && commands[i].task != NULL)
            return true;
    return false;
}
