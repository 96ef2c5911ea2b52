/* After some time without a quorum, publishes in /status what our volume holds, so that `etcd-usher rescue` can choose
 * among the remaining volumes. etcd itself does not report that until it has had a quorum once. */
#include <string.h>

#include "usher/disk/data_health.h"
#include "usher/sidecar/task.h"
#include "voters.h"

enum { READ_EVERY_MS = 5000, READ_PAGES_MS = 10 * 1000 };

struct memory {
    int64_t read_at_ms; /* 0 = not yet read during this outage */
    bool is_intact;     /* the database's pages were found intact during this outage */
    struct voters voters;
    struct database_facts database;
    struct last_data data;
};

static bool has_lost_its_quorum(const struct iteration *iteration, int64_t now_ms)
{
    int64_t since_ms = iteration->quorum_read_at_ms < 0 ? iteration->started_at_ms : iteration->quorum_read_at_ms;

    return iteration->usher->facts.wal.state == WAL_IDS && !iteration->own.has_quorum &&
           now_ms - since_ms >= LAST_DATA_AFTER_MS;
}

static bool is_voter(const struct voters *voters, struct member_id id)
{
    for (size_t i = 0; i < voters->count; i++)
        if (member_id_equals(voters->ids[i], id))
            return true;
    return false;
}

/* Without the local etcd's list, the database shows which other members exist. It is the second choice: up to etcd 3.5
 * it marks promoted members as learners, and after a restore by etcd 3.4 it still has the old cluster's members. */
static void take_members(const struct memory *memory, struct last_data *out)
{
    const struct voters *voters = &memory->voters;
    const struct member_id *others = voters->is_from_etcd ? voters->learners : memory->database.known;
    size_t other_count = voters->is_from_etcd ? voters->learner_count : memory->database.member_count;

    for (size_t i = 0; i < memory->voters.count; i++) {
        struct last_member *member = &out->members[out->member_count++];
        member->id = memory->voters.ids[i];
        memcpy(member->peer_url, memory->voters.peer_urls[i], URL_BYTES);
    }
    for (size_t i = 0; i < other_count && out->member_count < MEMBERS_MAX; i++)
        if (!is_voter(&memory->voters, others[i]))
            out->members[out->member_count++] = (struct last_member){.id = others[i], .is_learner = true};
}

/* A database that cannot be copied must not be chosen, nor count as a surviving volume. All pages are read on each call
 * until they pass once. */
static bool has_intact_database(struct memory *memory, const char *data_dir)
{
    struct usher_error err = {0};

    if (!memory->is_intact)
        memory->is_intact = data_pages_read(data_dir, deadline_in_ms(READ_PAGES_MS), &err) != DATA_DAMAGED;
    return memory->is_intact;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct usher *usher = iteration->usher;
    int64_t now_ms = world_now_ms(usher->world);

    if (!has_lost_its_quorum(iteration, now_ms)) {
        memory->read_at_ms = 0;
        memory->is_intact = false;
        memory->data = (struct last_data){0};
        return;
    }
    if (memory->read_at_ms != 0 && now_ms - memory->read_at_ms < READ_EVERY_MS)
        return;
    memory->read_at_ms = now_ms;
    memory->data = (struct last_data){0};
    if (!has_intact_database(memory, usher->settings->data_dir))
        return;
    /* In this order, so that the member list is at least as new as the applied index. */
    data_read_facts(usher->settings->data_dir, &memory->database);
    voters_read(iteration, &memory->voters);
    if (memory->voters.count == 0 || memory->database.applied_index == 0 ||
        member_id_equals(memory->database.corrupt, iteration->id))
        return;
    memory->data.revision = data_newest_revision(usher->settings->data_dir);
    take_members(memory, &memory->data);
    memory->data.applied_index = memory->database.applied_index;
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;
    out->last_data = &memory->data;
}

const struct sidecar_task task_last_data = {run_iteration, report, sizeof(struct memory)};
