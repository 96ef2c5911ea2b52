/* Brings back outdated state: the backup of a volume, a set record from a repository, or a permit that was never
 * used. */
#define _XOPEN_SOURCE 700
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "sim.h"
#include "usher/util/bounded_text.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES = 64 * 1024, SECOND_MS = 1000, RECORD_REFILL_MS = 600 * 1000 };

static struct {
    bool is_there;
    struct member_id id;
    int64_t logged;
    unsigned minor;
} backups[SLOTS];
static struct set_record records[SETS];
static const char *copies_from, *copies_to;

static int copy_one(const char *path, const struct stat *status, int kind, struct FTW *position)
{
    char to[PATH_BYTES * 2];
    struct bounded_text text;
    bool is_copied;

    (void)status, (void)position;
    snprintf(to, sizeof to, "%s%s", copies_to, path + strlen(copies_from));
    if (kind == FTW_D)
        return mkdir(to, 0700) != 0 && position->level > 0 ? -1 : 0;
    bounded_text_init(&text, FILE_BYTES);
    is_copied = text_file_read(path, FILE_BYTES, &text, NULL) == TEXT_FILE_READ &&
                text_file_write(to, bounded_text_c(&text), text.length_bytes, 0640, false, NULL);
    bounded_text_done(&text);
    return is_copied ? 0 : -1;
}

void stale_state_copy_folder(const char *from, const char *to)
{
    copies_from = from;
    copies_to = to;
    if (nftw(from, copy_one, 16, FTW_PHYS) != 0)
        rules_broken("the simulator cannot copy %s to %s", from, to);
}

static void backup_path(int slot, char out[PATH_BYTES])
{
    snprintf(out, PATH_BYTES, "%s/slot-%d/backup", sim_folder, slot);
}

static void back_up_volume(int slot)
{
    char path[PATH_BYTES];
    struct wal_facts wal = {0};

    /* Backups from the time when the cluster had a single member are not simulated. */
    if (first_cluster->count < 2 || !pod_reads_wal(slot, &wal) || wal.state != WAL_IDS)
        return;
    backup_path(slot, path);
    pod_empty_folder(path);
    stale_state_copy_folder(sim_pods.of[slot].settings.data_dir, path);
    backups[slot].is_there = true;
    backups[slot].id = wal.member;
    backups[slot].logged = *etcd_logged(wal.member);
    backups[slot].minor = sim_pods.of[slot].data_minor;
}

/* Raft tolerates a voter that loses the end of its log only if a majority without it has all committed entries. */
static bool can_forget(int slot)
{
    size_t voters = 0, up_to_date = 0;

    for (size_t i = 0; i < first_cluster->count; i++) {
        const struct sim_member *member = &first_cluster->members[i];
        struct wal_facts wal = {0};
        if (member->is_learner)
            continue;
        voters++;
        up_to_date += member->slot != slot && *etcd_logged(member->id) >= first_cluster->commit &&
                      pod_reads_wal(member->slot, &wal) && member_id_equals(wal.member, member->id);
    }
    return up_to_date > voters / 2;
}

static void restore_old_volume(int slot)
{
    char path[PATH_BYTES];

    if (!backups[slot].is_there || !can_forget(slot) || !faults_can_lose(slot))
        return;
    rules_fault("the backup of a volume is put back");
    pod_lose_volume(slot);
    backup_path(slot, path);
    stale_state_copy_folder(path, sim_pods.of[slot].settings.data_dir);
    *etcd_logged(backups[slot].id) = backups[slot].logged;
    sim_pods.of[slot].data_minor = backups[slot].minor;
}

/* For example, a nightly backup. */
static void back_up_all(const struct sim_set *set)
{
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++)
        back_up_volume(slot);
    records[set - sim_pods.sets] = set->record;
    sim_trace("backups of the %s are made", set->first_slot == 0 ? "west" : "east");
}

/* As a GitOps tool does when it reapplies the contents of a repository. */
static void restore_old_record(struct sim_set *set)
{
    const struct set_record *kept = &records[set - sim_pods.sets];

    if (kept->state != RECORD_CLUSTER || set->replicas == 0 || !sim_is_converged() || sim_now_ms() < set->api_until_ms)
        return;
    rules_fault("a set record of another day is put back");
    set->record = *kept;
    app_users_note_old_record();
    set->record_writes++;
}

/* A permit that may once have been needed, and was never removed. */
static void leave_permit(struct sim_set *set)
{
    static const char *const kinds[] = {"start", "replace"};
    char text[64];
    const struct sim_member *member =
        first_cluster->count == 0 ? NULL : &first_cluster->members[rng_between(0, (int64_t)first_cluster->count - 1)];

    if (member == NULL || pod_set(member->slot) != set || !sim_is_converged())
        return;
    rules_fault("a permit is left over");
    snprintf(text, sizeof text, "%s=%llx", kinds[rng_between(0, 1)], (unsigned long long)member->id.value);
    set->record.permits = (struct permit_list){0};
    permit_list_parse(&set->record.permits, text, PERMIT_FROM_RECORD);
    set->record_writes++;
    sim_trace("left over: %s", text);
}

void stale_state_inject(int slot)
{
    struct sim_set *set = pod_set(slot);

    if (sim_pods.is_ephemeral)
        return;
    if (records[set - sim_pods.sets].state != RECORD_CLUSTER || rng_percent(20)) {
        back_up_all(set);
        return;
    }
    switch (rng_between(0, 2)) {
    case 0:
        if (schedule_is_on(SCHEDULE_OLD_VOLUME))
            restore_old_volume(slot);
        break;
    case 1:
        if (schedule_is_on(SCHEDULE_OLD_RECORD))
            restore_old_record(set);
        break;
    default:
        if (schedule_is_on(SCHEDULE_OLD_PERMIT))
            leave_permit(set);
        break;
    }
}
