/* The invariants of a restore, checked against the actual data and the operator's actual commands. R7 is in
 * restore_scenario.c.
 *
 *   R1  Newer data is not skipped without consent: --allow-older, --gone for its member, or a confirmation while the
 *       cluster had a quorum.
 *   R2  Data is not deleted. A member's data stays on its volume unless the member was removed. A snapshot stays until
 *       enough newer ones exist.
 *   R3  A restored cluster starts above every revision that a client has seen, if etcd can raise revisions.
 *   R4  A refused restore and a dry run change nothing. A flawed snapshot is refused.
 *   R5  Once a restored cluster serves, an earlier one accepts no write, unless a member that it needs for that was
 *       declared gone.
 *   R6  A reported success is true, and no agent is reported as old.
 *   R8  The old cluster is abandoned only for data on which etcd starts. drills.c has the rest of R8, and
 *       backup_rules.c has R9. */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "defects.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/snapshot_file.h"
#include "usher/volume/wal_header.h"

enum { REQUESTS_MAX = 256, BACKUPS_MAX = 1024, FIRST_MINOR_THAT_BUMPS = 5, VOLUMES_EVERY_MS = 20 * 1000 };

struct request {
    char id[NONCE_BYTES];
    struct sim_data source;
    struct sim_cluster *replaces;
    const struct sim_cluster *created; /* most recently */
    bool gives_up_newer_data, crashes_etcd;
};

static struct request requests[REQUESTS_MAX];
static size_t request_count;

static struct history {
    unsigned gone_slots; /* a bit for each that the operator named with --gone */
    bool has_served;     /* one of its pods has been ready: from then on clients write to it */
    bool was_split;
} histories[CLUSTERS_MAX];

static struct copy { /* a member's data on a volume */
    int slot;
    const struct sim_cluster *cluster;
    struct member_id id;
    bool was_recorded;
} copies[REMOVED_MAX];
static size_t copy_count;
static bool allows_split_brain;

static struct history *history_of(const struct sim_cluster *cluster) { return &histories[cluster - first_cluster]; }

bool restore_rules_was_named_gone(int slot)
{
    for (unsigned i = 0; i < sim_etcd.bootstrapped; i++)
        if ((histories[i].gone_slots & 1u << slot) != 0)
            return true;
    return false;
}

static struct request *find_request(const char *text_with_id)
{
    for (size_t i = 0; i < request_count; i++)
        if (strstr(text_with_id, requests[i].id) != NULL)
            return &requests[i];
    return NULL;
}

/* --- R2 --- */
static bool holds(const char *directory, struct member_id id)
{
    struct wal_facts wal = {0};

    wal_header_read(directory, "", &wal, NULL);
    return wal.state == WAL_IDS && member_id_equals(wal.member, id);
}

static bool is_on_volume(const struct copy *copy)
{
    const char *data_dir = sim_pods.of[copy->slot].settings.data_dir;
    bool is_found = etcd_slot_running(copy->id) >= 0 || holds(data_dir, copy->id);
    DIR *directory = is_found ? NULL : opendir(data_dir);
    char path[PATH_BYTES + NAME_BYTES + 1];

    for (const struct dirent *entry; directory != NULL && !is_found && (entry = readdir(directory)) != NULL;) {
        snprintf(path, sizeof path, "%s/%s", data_dir, entry->d_name);
        is_found =
            strncmp(entry->d_name, USHER_ARCHIVE_PREFIX, strlen(USHER_ARCHIVE_PREFIX)) == 0 && holds(path, copy->id);
    }
    if (directory != NULL)
        closedir(directory);
    return is_found;
}

void restore_rules_volumes(void)
{
    for (const struct copy *copy = copies; copy < copies + copy_count; copy++)
        if (history_of(copy->cluster)->has_served && !etcd_was_removed(copy->id) && !is_on_volume(copy))
            rules_broken("R2: the data of member %" PRIx64 " of cluster %" PRIx64
                         " was deleted from the volume of slot %d",
                         copy->id.value, copy->cluster->id.value, copy->slot);
}

void restore_rules_started(int slot, const struct sim_cluster *cluster, struct member_id id)
{
    for (size_t i = 0; i < copy_count; i++)
        if (member_id_equals(copies[i].id, id))
            return;
    copies[copy_count++] = (struct copy){.slot = slot, .cluster = cluster, .id = id};
}

void restore_rules_volume_lost(int slot)
{
    for (size_t i = copy_count; i-- > 0;)
        if (copies[i].slot == slot)
            copies[i] = copies[--copy_count];
}

/* --- R1 --- */
/* Data of an earlier cluster was given up by an earlier restore. */
static bool is_passed_over(const struct request *request, struct sim_data data)
{
    return data.cluster == request->replaces && history_of(data.cluster)->has_served && !request->gives_up_newer_data &&
           data_is_newer(data, request->source);
}

/* A snapshot that arrives while the command runs holds data that is on a volume, too. */
static void check_backups(const struct request *request, const struct pod_command *command)
{
    const struct backup *backups[BACKUPS_MAX];
    size_t count = backups_list(pod_set(command->caller.slot), backups, BACKUPS_MAX);

    for (size_t i = 0; i < count; i++)
        if (backups[i]->seen_at_ms < command->began_ms && is_passed_over(request, backups[i]->data))
            rules_broken("R1: revision %" PRIu64 " is restored without consent, although %s has %" PRIu64,
                         etcd_revision(request->source), backups[i]->name, etcd_revision(backups[i]->data));
}

/* A volume whose member was removed, for example by a scale-down, is no longer part of the cluster. One that was scaled
 * away before the set record could be written is unknown to every agent (docs/limitations.md, Data loss). */
static bool counts(const struct copy *copy)
{
    return !etcd_was_removed(copy->id) && (pod_is_wanted(copy->slot) || copy->was_recorded);
}

static void check_volumes(const struct request *request)
{
    for (const struct copy *copy = copies; copy < copies + copy_count; copy++) {
        struct sim_data data = {etcd_cluster(copy->cluster->id), *etcd_applied(copy->id)};
        if (counts(copy) && (history_of(copy->cluster)->gone_slots & 1u << copy->slot) == 0 &&
            is_passed_over(request, data))
            rules_broken("R1: revision %" PRIu64
                         " is restored without consent, although the volume of slot %d has %" PRIu64,
                         etcd_revision(request->source), copy->slot, etcd_revision(data));
    }
}

/* A request that supersedes an unfinished restore gives up no more than that one, unless its source is older. */
static bool inherits_consent(const struct request *request, const struct set_record *before)
{
    const struct request *earlier =
        set_record_restore_phase(before) == RESTORE_PHASE_BOOTSTRAPPING ? find_request(before->restore.id) : NULL;

    return earlier != NULL && earlier->gives_up_newer_data && !data_is_newer(earlier->source, request->source);
}

static void note_request(const struct pod_command *command, const struct set_record *before,
                         const struct restore_request *written)
{
    struct request *request = &requests[request_count];
    char path[STAGED_PATH_BYTES];

    if (command == NULL || !command->settings.restore.is_confirmed || command->settings.is_dry_run)
        rules_broken("R4: a restore was requested that the operator has not confirmed");
    if (++request_count == REQUESTS_MAX)
        rules_broken("%d restores were requested", REQUESTS_MAX);
    sim_counts.requests++;
    memcpy(request->id, written->id, sizeof request->id);
    request->replaces = etcd_cluster(written->replaces);
    request->gives_up_newer_data = command->settings.restore.allows_older || command->saw_quorum;
    if (command->settings.restore.joins)
        return;
    snapshot_file_staged_path(command->settings.data_dir, written->id, path);
    request->source = database_read(path);
    if (request->source.cluster == NULL)
        rules_broken("R4: a restore was requested from a snapshot that cannot be restored");
    if (rehearsal_owns(request->source.cluster->id))
        rules_broken("R13: a restore takes the data of the copy, which the operator has not named");
    request->crashes_etcd = database_crashes_etcd(path);
    request->gives_up_newer_data |= inherits_consent(request, before);
    check_backups(request, command);
}

void restore_rules_record_written(const struct caller *caller, const struct set_record *before,
                                  const struct set_record *after)
{
    const struct restore_request *written = &after->restore;
    bool is_new = strcmp(before->restore.id, written->id) != 0;

    for (struct copy *copy = copies; copy < copies + copy_count; copy++)
        copy->was_recorded |= set_record_has_id(before, copy->id) || set_record_has_id(after, copy->id);
    if (caller->command != NULL)
        caller->command->record_writes++;
    if (is_new)
        note_request(caller->command, before, written);
    if (!is_new && before->restore.state == written->state)
        return;
    sim_trace("record of slot %d: the restore is %s", caller->slot,
              restore_phase_name(set_record_restore_phase(after)));
    sim_counts.withdrawn += written->state == REQUEST_WITHDRAWN ? 1 : 0;
    sim_counts.verified += written->state == REQUEST_VERIFIED ? 1 : 0;
    if (written->state != REQUEST_STARTED)
        return;
    if (before->state == RECORD_CLUSTER && find_request(written->id)->crashes_etcd)
        rules_broken("R8: the old cluster was abandoned for a snapshot on which etcd cannot start");
    if (restore_request_joins(written))
        sim_counts.sites_joined++;
    else
        check_volumes(find_request(written->id));
}

void restore_rules_restored(int slot, const struct sim_cluster *cluster, const char *token)
{
    struct request *request = find_request(token);

    sim_trace("etcdutl: slot %d restores revision %" PRIu64 " as cluster %" PRIx64, slot,
              etcd_revision(cluster->origin), cluster->id.value);
    if (request == NULL || request->source.cluster != cluster->origin.cluster ||
        request->source.index != cluster->origin.index)
        rules_broken("R1: slot %d restored a snapshot that was not requested", slot);
    if (request->created != NULL && history_of(request->created)->has_served)
        rules_broken("R1: slot %d carried out a request for the second time", slot);
    request->created = cluster;
    *(strncmp(pod_set(slot)->record.restore.location, "volume:", strlen("volume:")) == 0 ? &sim_counts.rescued
                                                                                         : &sim_counts.restored) += 1;
    restore_rules_started(slot, cluster, cluster->members[0].id);
}

/* --- R3 and R5 --- */
void restore_rules_allow_split_brain(void) { allows_split_brain = true; }

static void begin_serving(struct sim_cluster *cluster)
{
    history_of(cluster)->has_served = true;
    for (struct sim_cluster *earlier = first_cluster;
         earlier < cluster && sim_pods.sets[WEST].minor >= FIRST_MINOR_THAT_BUMPS; earlier++) {
        uint64_t seen = etcd_revision((struct sim_data){earlier, earlier->commit});
        if (history_of(earlier)->has_served && !allows_split_brain && (uint64_t)cluster->base_revision < seen)
            rules_broken("R3: cluster %" PRIx64 " starts at revision %" PRId64 ", and clients have seen %" PRIu64,
                         cluster->id.value, cluster->base_revision, seen);
    }
}

static void check_split_brain(const struct sim_cluster *old)
{
    struct history *history = history_of(old);
    size_t voters = 0, undeclared = 0;

    for (const struct sim_member *member = old->members; member < old->members + old->count; member++) {
        voters += member->is_learner ? 0 : 1;
        undeclared +=
            !member->is_learner && etcd_slot_running(member->id) >= 0 && (history->gone_slots & 1u << member->slot) == 0
                ? 1
                : 0;
    }
    if (undeclared > voters / 2 && !history->was_split && !allows_split_brain)
        rules_broken("R5: cluster %" PRIx64
                     " accepts writes after it was replaced, with members that were not declared gone",
                     old->id.value);
    sim_counts.split_brains += history->was_split ? 0 : 1;
    history->was_split = true;
}

void restore_rules_tick(void)
{
    bool is_replaced = false;

    for (int slot = 0; slot < SLOTS; slot++) {
        struct sim_cluster *cluster = sim_etcd.processes[slot].cluster;
        if (cluster != NULL && !history_of(cluster)->has_served && etcd_has_quorum(slot) && pod_is_ready(slot))
            begin_serving(cluster);
    }
    for (unsigned i = sim_etcd.bootstrapped; i-- > 0;) {
        if (is_replaced && histories[i].has_served && sim_etcd.clusters[i].leader >= 0)
            check_split_brain(&sim_etcd.clusters[i]);
        is_replaced |= histories[i].has_served;
    }
    if (sim_now_ms() % VOLUMES_EVERY_MS == 0)
        restore_rules_volumes();
}

/* --- R4 and R6 --- */
static bool is_staged(const struct pod_command *command, const char *id)
{
    char path[STAGED_PATH_BYTES];

    snapshot_file_staged_path(command->settings.data_dir, id, path);
    return access(path, F_OK) == 0;
}

void restore_rules_command_began(struct pod_command *command)
{
    const struct sim_set *site = pod_set(command->caller.slot);
    const struct set_record *record = &site->record;
    const struct sim_cluster *target =
        etcd_cluster(record->state == RECORD_CLUSTER ? record->cluster : record->restore.replaces);

    sim_counts.commands++;
    for (size_t i = 0; i < command->settings.gone_count && target != NULL; i++) {
        int slot = plugin_slot_named(site, command->settings.gone[i]);
        history_of(target)->gone_slots |= slot < 0 ? 0 : 1u << slot;
    }
    if (set_record_is_restoring(record) && is_staged(command, record->restore.id))
        memcpy(command->staged_before, record->restore.id, sizeof command->staged_before);
}

static void check_unchanged(const struct pod_command *command)
{
    const struct set_record *record = &pod_set(command->caller.slot)->record;

    if (command->record_writes > 0)
        rules_broken("R4: a command in slot %d says that it changed nothing, and has written the set record",
                     command->caller.slot);
    if (set_record_is_restoring(record) && strcmp(record->restore.id, command->staged_before) == 0 &&
        !is_staged(command, record->restore.id))
        rules_broken(
            "R4: a command in slot %d says that it changed nothing, and the snapshot of the running restore is gone",
            command->caller.slot);
}

static void check_voters(const struct pod_command *command, const struct request *request,
                         const struct sim_cluster *cluster)
{
    const struct sim_set *site = pod_set(command->caller.slot);

    for (const struct sim_member *old = request->replaces->members;
         old < request->replaces->members + request->replaces->count; old++) {
        const struct restore_member *listed =
            restore_request_find(&command->order->usher.record.restore, sim_pods.of[old->slot].settings.join.slot_name);
        if (pod_set(old->slot) == site && pod_is_wanted(old->slot) && listed != NULL && !listed->is_lost &&
            (cluster->voter_slots & 1u << old->slot) == 0)
            rules_broken("R6: a restore is reported as complete, and slot %d has never been a voter of its cluster",
                         old->slot);
    }
}

static void check_success(const struct pod_command *command, const struct plugin_answer *answer)
{
    const struct request *request = find_request(answer->request);
    const struct sim_cluster *cluster = command->wrote_to;
    struct sim_data named = command->settings.operand_count > 0
                                ? database_read(command->settings.operands[0] + strlen("file:"))
                                : (struct sim_data){0};

    if (request == NULL || cluster == NULL || cluster == request->replaces ||
        (request->source.cluster != NULL && cluster != request->created))
        rules_broken("R6: a restore is reported as complete, and no cluster that it created has accepted a write");
    if (named.cluster != NULL && (named.cluster != cluster->origin.cluster || named.index != cluster->origin.index))
        rules_broken("R6: a restore of %s is reported as complete, and the cluster has other data",
                     command->settings.operands[0]);
    if (command->order->usher.record.restore.state !=
        REQUEST_VERIFIED) /* it stays complete when pods are added later */
        check_voters(command, request, cluster);
}

void restore_rules_command_exited(const struct pod_command *command)
{
    struct plugin_answer answer;
    bool is_refused;

    plugin_parse(command->output, &answer);
    is_refused = strcmp(answer.step, "refuse") == 0 || strcmp(answer.step, "elsewhere") == 0;
    sim_counts.refused += is_refused ? 1 : 0;
    if (is_refused || strcmp(answer.step, "confirm") == 0 || command->settings.is_dry_run)
        check_unchanged(command);
    if (strcmp(answer.reason, reason_name(REASON_RESTORE_OLD_AGENT)) == 0)
        rules_broken("R6: the agent of %s is reported as old", answer.pod);
    if (strcmp(answer.reason, reason_name(REASON_RESTORE_COMPLETE)) == 0)
        check_success(command, &answer);
}
