/* A user who reads every log line, event and leave result, and runs each command that they suggest, either soon or
 * much later. No printed command may do harm at either time. Commands that need the user's judgement (a placeholder
 * ID, "if that volume is gone for good") are not run. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "restore.h"
#include "usher/util/log.h"
#include "usher/util/text_file.h"

enum { COMMANDS_MAX = 256, WHAT_BYTES = 512, TYPED_MAX = 2, STATUS_EVERY_MS = 30 * 1000 };

enum verb {
    VERB_UNKNOWN = 0,
    VERB_PERMIT,      /* kubectl patch configmap ... permit: WHAT */
    VERB_PERMIT_FILE, /* echo 'WHAT' > 'PATH/usher-permit' */
    VERB_REMOVE,      /* etcd-usher retire WHAT */
    VERB_DELETE_POD,
    VERB_SCALE,    /* to at least WHAT */
    VERB_RETURN,   /* --bootstrap=never for the whole set */
    VERB_PARALLEL, /* kubectl delete --cascade=orphan, then recreate with podManagementPolicy Parallel */
    VERB_OWNER,    /* kubectl patch configmap ... owner: WHAT */
};

static const char *const words[] = {"",
                                    "permits",
                                    "permits beside the data of",
                                    "removes member",
                                    "deletes pod",
                                    "scales up to",
                                    "returns:",
                                    "gives its pods to a new set:",
                                    "chooses what to do as"};

struct command {
    enum verb verb;
    int slot;      /* the pod that printed it */
    unsigned life; /* of that pod */
    char what[WHAT_BYTES];
    unsigned typed;
    int64_t read_at_ms; /* most recently */
};

static struct command commands[COMMANDS_MAX];
static size_t command_count;

static void remember(enum verb verb, int slot, const char *what, size_t length)
{
    struct command *command = &commands[command_count], *known;
    unsigned life = slot < 0 ? 0 : sim_pods.of[slot].life;

    if (length == 0 || length >= WHAT_BYTES)
        rules_broken("a person cannot read this command: %.200s", what);
    *command = (struct command){.verb = verb, .slot = slot, .life = life, .read_at_ms = sim_now_ms()};
    memcpy(command->what, what, length);
    for (known = commands; known < command; known++)
        if (known->verb == verb && strcmp(known->what, command->what) == 0 &&
            (verb != VERB_DELETE_POD || known->life == life)) {
            /* If the command is still printed, it did not help, or another command overwrote it. */
            known->typed = sim_is_calm ? 0 : known->typed;
            known->read_at_ms = sim_now_ms();
            return;
        }
    if (command_count + 1 < COMMANDS_MAX)
        command_count++;
    sim_counts.read++;
    sim_trace("a person reads of slot %d: \"%s %s\"", slot, words[verb], command->what);
}

void user_forgets_commands(void) { command_count = 0; }

/* Remembers each text between `before` and the next character of `end_of_what`. */
static void find(int slot, const char *text, enum verb verb, const char *before, const char *end_of_what)
{
    for (const char *at = text; (at = strstr(at, before)) != NULL;) {
        at += strlen(before);
        remember(verb, slot, at, strcspn(at, end_of_what));
    }
}

/* "scale ... to at least N", and perhaps "with ordinals.start S". */
static void find_scale(int slot, const char *text)
{
    for (const char *at = text; (at = strstr(at, "scale")) != NULL;) {
        const char *to = strstr(at, " to at least "), *start;
        char what[64];
        int64_t first = -1;
        at += strlen("scale");
        if (to == NULL || strcspn(at, ".;:,") < (size_t)(to - at))
            continue;
        to += strlen(" to at least ");
        start = strstr(to, "ordinals.start");
        if (start != NULL)
            first = atoll(start + strcspn(start, "0123456789"));
        remember(VERB_SCALE, slot, what,
                 (size_t)snprintf(what, sizeof what, "%lld from %lld, seen at %lld", atoll(to), (long long)first,
                                  slot < 0 ? -1 : (long long)pod_set(slot)->start));
    }
}

void user_reads(int slot, const char *text)
{
    const char *pod = strstr(text, "delete the pod");
    char name[16];

    if (sim_has_restores) {
        operator_reads(slot, text);
        return;
    }
    /* The message offers several remedies, and only the user knows whether this is a copy. */
    if (strstr(text, reason_sentence(REASON_FOREIGN_RECORD)) != NULL ||
        strstr(text, reason_sentence(REASON_OWNER_UNPROVEN)) != NULL) {
        find(slot, text, VERB_OWNER, "{owner: ", ",}\n");
        return;
    }
    /* The message offers two remedies. The other one bootstraps a second cluster. */
    if (strstr(text, "to rejoin that cluster, set --bootstrap=never") != NULL) {
        if (slot < 0 || !pod_set(slot)->is_foreign)
            remember(VERB_RETURN, slot, "--bootstrap=never", strlen("--bootstrap=never"));
        return;
    }
    find(slot, text, VERB_PERMIT, "{permit: ", "}\n");
    for (const char *at = text; (at = strstr(at, "echo '")) != NULL;) {
        const char *path = strstr(at += strlen("echo '"), "' > '");
        if (path == NULL)
            rules_broken("a person cannot read this command: echo '%.200s", at);
        path += strlen("' > '");
        remember(VERB_PERMIT_FILE, slot, at, (size_t)(path - at) + strcspn(path, "'"));
    }
    find(slot, text, VERB_REMOVE, "`etcd-usher remove-member ", " `.,;\n");
    find(slot, text, VERB_REMOVE, "etcdctl member remove ", " `.,;\n");
    find_scale(slot, text);
    /* A user does this only once the problem is known to persist. */
    if (sim_is_calm && strstr(text, "StatefulSet with podManagementPolicy Parallel") != NULL)
        remember(VERB_PARALLEL, slot, "Parallel", strlen("Parallel"));
    if (pod != NULL && slot >= 0)
        remember(VERB_DELETE_POD, slot, name, (size_t)snprintf(name, sizeof name, "%d", slot));
}

/* Each line is written in one piece, so it belongs to the running task's slot. */
static ssize_t read_log(void *self, const char *bytes, size_t length)
{
    char line[8192];

    (void)self;
    snprintf(line, sizeof line, "%.*s", (int)length, bytes);
    if (sim_is_verbose)
        fputs(line, stdout);
    user_reads(task_slot(), line);
    return (ssize_t)length;
}

bool user_reads_logs(void)
{
    FILE *log = fopencookie(NULL, "w", (cookie_io_functions_t){.write = read_log});

    if (log == NULL)
        return false;
    setvbuf(log, NULL, _IOLBF, 8192);
    stderr = log;
    log_setup(LOG_FORMAT_TEXT, LOG_LEVEL_INFO, "sim");
    return true;
}

static bool permit(const struct command *command)
{
    struct sim_set *set = pod_record_owner(command->slot);

    if (sim_now_ms() < set->api_until_ms)
        return false;
    /* The owner of a new installation wants a separate cluster, and this permit would create it. Two clusters are
     * not simulated. */
    if (set->is_foreign && strstr(command->what, "forget=") != NULL)
        return true;
    set->record.permits = (struct permit_list){0}; /* a merge patch replaces the key */
    permit_list_parse(&set->record.permits, command->what, PERMIT_FROM_RECORD);
    if (set->record.permits.has_bad_entry)
        rules_broken("we printed a permit that we cannot read ourselves: %s", command->what);
    set->record_writes++;
    return true;
}

/* WHAT' > 'PATH */
static bool permit_in_file(const struct command *command)
{
    char what[WHAT_BYTES], path[WHAT_BYTES], line[WHAT_BYTES + 2];
    int length;

    if (sscanf(command->what, "%511[^']' > '%511[^']", what, path) != 2)
        rules_broken("a person cannot read this command: echo '%s", command->what);
    length = snprintf(line, sizeof line, "%s\n", what);
    return text_file_write(path, line, (size_t)length, 0640, false, NULL);
}

static bool remove_member(const struct command *command)
{
    struct member_id id = {strtoull(command->what, NULL, 16)};

    if (id.value == 0)
        rules_broken("a person cannot read this command: etcd-usher retire %s", command->what);
    if (command->slot >= 0 && pod_set(command->slot)->is_copy)
        rules_broken("I14: slot %d advises removing member %s, which has another owner", command->slot, command->what);
    if (first_cluster->leader < 0)
        return false;
    etcd_change(first_cluster->leader, CHANGE_REMOVE, id, -1, BY_USER, true);
    return true;
}

static bool delete_pod(const struct command *command)
{
    const struct pod *pod = &sim_pods.of[command->slot];

    if (pod->exists && pod->life == command->life && !pod->is_deleted)
        pod_delete(command->slot);
    return true;
}

static bool scale(const struct command *command)
{
    struct sim_set *set = pod_set(command->slot);
    long long replicas = 0, start = -1, start_when_read = -1;

    if (sscanf(command->what, "%lld from %lld, seen at %lld", &replicas, &start, &start_when_read) != 3 || replicas < 1)
        rules_broken("a person cannot read to which number this scales: %s", command->what);
    /* A replica count alone applies to the ordinals at the time of the message, and those have changed. */
    if (start < 0 && start_when_read != set->start)
        return true;
    start = start < 0 ? set->start : start;
    if (start + replicas > set->slot_count)
        rules_broken("a person is to scale to %lld from %lld, where nobody ever was", replicas, start);
    if (replicas <= set->replicas && start == set->start)
        return true;
    sim_counts.scaled_up++;
    owner_scales(set, start, replicas);
    return true;
}

/* Changes the pod template, and deletes the pods whose init container refuses to start. */
static bool return_to_cluster(const struct command *command)
{
    const struct sim_set *set = pod_set(command->slot);

    if (set->is_foreign) /* the advice was printed for the installation before this one */
        return true;
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++) {
        struct pod *pod = &sim_pods.of[slot];
        pod->settings.join.bootstrap = BOOTSTRAP_NEVER;
        if (pod->exists && !pod->is_deleted && !pod->init_is_done)
            pod_delete(slot);
    }
    return true;
}

static bool run_command(const struct command *command)
{
    rules_fault("a person types a command");
    sim_trace("a person %s %s", words[command->verb], command->what);
    switch (command->verb) {
    case VERB_PERMIT: return permit(command);
    case VERB_PERMIT_FILE: return permit_in_file(command);
    case VERB_REMOVE: return remove_member(command);
    case VERB_DELETE_POD: return delete_pod(command);
    case VERB_SCALE: return scale(command);
    case VERB_RETURN: return return_to_cluster(command);
    case VERB_PARALLEL: pod_set(command->slot)->is_ordered = false; return true;
    case VERB_OWNER: return copy_choose_owner(pod_record_owner(command->slot), command->what);
    case VERB_UNKNOWN: break;
    }
    return true;
}

/* Reads each pod's /status, because the log prints a message only once. */
static void read_statuses(void)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_pods.of[slot].exists && sim_pods.of[slot].sidecar != NULL)
            user_reads(slot, sim_pods.of[slot].published->last_text);
}

/* Returns the most recently printed command that has not been run yet. */
static struct command *latest(void)
{
    struct command *latest = &commands[0];

    for (size_t i = 1; i < command_count; i++)
        if (commands[i].typed == 0 && (latest->typed > 0 || commands[i].read_at_ms > latest->read_at_ms))
            latest = &commands[i];
    return latest;
}

/* During faults the user runs commands in random order. Afterwards the user also reads /status, and prefers the
 * latest advice. */
void user_acts(bool is_patient)
{
    struct command *command;

    if (is_patient && sim_now_ms() % STATUS_EVERY_MS == 0)
        read_statuses();
    if (command_count == 0 || !rng_percent(is_patient ? 10 : 4))
        return;
    command = is_patient && rng_percent(50) ? latest() : &commands[rng_between(0, (int64_t)command_count - 1)];
    if (command->typed >= TYPED_MAX || !run_command(command))
        return;
    command->typed++;
    sim_counts.typed++;
}
