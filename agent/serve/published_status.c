#include "usher/serve/published_status.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "usher/core/cluster/known_bad.h"
#include "usher/util/deadline.h"

struct snapshot_board {
    pthread_mutex_t lock;
    _Atomic uint64_t version;
    _Atomic int64_t next_round_at_ms;
    atomic_bool is_prompted;
    int look_fd;
    struct snapshot value, round; /* protected by the lock */
};

void snapshot_init(struct snapshot *snapshot)
{
    memset(snapshot, 0, sizeof *snapshot);
    snapshot->published_at_ms = -1;
    snapshot->started_at_ms = -1;
    snapshot->health.loop_turned_at_ms = -1;
    snapshot->health.quorum_read_at_ms = -1;
    snapshot->health.port_accepted_at_ms = -1;
    snapshot->health.etcd_expected_since_ms = -1;
    snapshot->waiting_since_ms = -1;
    snapshot->list_read_at_ms = -1;
    snapshot->asked_at_ms = -1;
    snapshot->learner.left_ms = -1;
    snapshot->learner.learner_since_ms = -1;
}

void snapshot_add_warning(struct snapshot *snapshot, const char *format, ...)
{
    if (snapshot->warning_count >= SNAPSHOT_WARNINGS_MAX)
        return;
    va_list values;
    va_start(values, format);
    (void)vsnprintf(snapshot->warnings[snapshot->warning_count++], SNAPSHOT_TEXT_BYTES, format, values);
    va_end(values);
}

void snapshot_count_members(const struct snapshot *snapshot, size_t *out_voters, size_t *out_learners,
                            size_t *out_healthy_voters)
{
    size_t voters = 0, learners = 0, healthy_voters = 0;
    for (size_t i = 0; i < snapshot->member_count; i++) {
        const struct snapshot_member *member = &snapshot->members[i];
        learners += member->is_learner;
        voters += !member->is_learner;
        healthy_voters += !member->is_learner && member->is_healthy == TRI_YES;
    }
    *out_voters = voters;
    *out_learners = learners;
    *out_healthy_voters = healthy_voters;
}

const char *snapshot_membership_word(enum snapshot_membership membership)
{
    switch (membership) {
    case SNAPSHOT_NOT_LISTED:
        return "not-listed";
    case SNAPSHOT_LEARNER:
        return "learner";
    case SNAPSHOT_VOTER:
        return "voter";
    case SNAPSHOT_MEMBERSHIP_UNKNOWN:
        break;
    }
    return "unknown";
}

bool snapshot_board_new(struct snapshot_board **out_board, struct usher_error *err)
{
    struct snapshot_board *board = calloc(1, sizeof *board);
    if (!board)
        return usher_error_errno(err, ENOMEM, "cannot allocate the agent's status");
    int number = pthread_mutex_init(&board->lock, NULL);
    if (number != 0) {
        free(board);
        return usher_error_errno(err, number, "cannot create the mutex for the agent's status");
    }
    board->look_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (board->look_fd < 0) {
        number = errno;
        snapshot_board_free(board);
        return usher_error_errno(err, number, "cannot create an eventfd");
    }
    snapshot_init(&board->value);
    snapshot_init(&board->round);
    *out_board = board;
    return true;
}

void snapshot_board_free(struct snapshot_board *board)
{
    if (!board)
        return;
    (void)pthread_mutex_destroy(&board->lock);
    if (board->look_fd >= 0)
        close(board->look_fd);
    free(board);
}

void snapshot_board_publish(struct snapshot_board *board, const struct snapshot *snapshot)
{
    int64_t now_ms = monotonic_ms();
    (void)pthread_mutex_lock(&board->lock);
    board->value = *snapshot;
    board->value.published_at_ms = now_ms;
    if (board->value.health.loop_turned_at_ms < 0)
        board->value.health.loop_turned_at_ms = now_ms;
    atomic_fetch_add_explicit(&board->version, 1, memory_order_release);
    (void)pthread_mutex_unlock(&board->lock);
}

uint64_t snapshot_board_version(const struct snapshot_board *board)
{
    return atomic_load_explicit(&board->version, memory_order_acquire);
}

static size_t index_of(const struct snapshot *snapshot, struct member_id id)
{
    size_t i = 0;
    while (i < snapshot->member_count && !member_id_equals(snapshot->members[i].id, id))
        i++;
    return i;
}

/* Merges a member's data from a round. The loop's own data wins if it is newer. */
static void take_told(const struct snapshot_member *told, struct snapshot_member *row)
{
    if (told->heard_at_ms > row->heard_at_ms) {
        row->is_healthy = told->is_healthy;
        row->has_no_quorum = told->has_no_quorum;
        memcpy(row->version, told->version, sizeof row->version);
        row->db_size_bytes = told->db_size_bytes;
        row->db_in_use_bytes = told->db_in_use_bytes;
        row->raft_index = told->raft_index;
        row->raft_applied_index = told->raft_applied_index;
        row->heard_at_ms = told->heard_at_ms;
    }
    row->has_lag = told->has_lag;
    row->lag = told->lag;
    row->has_connections = told->has_connections;
    row->connections = told->connections;
    row->learner = told->learner;
    row->snapshot_failed = told->snapshot_failed;
}

/* Matches members by ID, because the list may have changed since the round. */
static void add_round(const struct snapshot *round, struct snapshot *out, int64_t now_ms)
{
    out->asked_at_ms = round->asked_at_ms;
    if (round->asked_at_ms < 0 || now_ms - round->asked_at_ms > ROUND_KEPT_MS)
        return;
    for (size_t i = 0; i < round->member_count; i++) {
        size_t at = index_of(out, round->members[i].id);
        if (at == out->member_count)
            continue;
        take_told(&round->members[i], &out->members[at]);
        for (size_t k = 0; k < round->member_count; k++) {
            size_t other = index_of(out, round->members[k].id);
            if (other < out->member_count)
                out->members[at].reaches[other] = round->members[i].reaches[k];
        }
    }
}

/* Warns once per version, for the first member that runs it. */
static void warn_of_version(struct snapshot *out, size_t first)
{
    const char *version = out->members[first].version, *fault = known_bad_etcd(version);
    char names[512] = "";
    size_t used = 0;

    for (size_t i = 0; i < out->member_count && fault != NULL; i++) {
        if (strcmp(out->members[i].version, version) != 0)
            continue;
        if (i < first)
            return;
        if (used < sizeof names)
            used +=
                (size_t)snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "", out->members[i].name);
    }
    if (fault != NULL)
        snapshot_add_warning(out, "etcd %s (%s): %s", version, names, fault);
}

uint64_t snapshot_board_read(struct snapshot_board *board, struct snapshot *out_snapshot)
{
    (void)pthread_mutex_lock(&board->lock);
    *out_snapshot = board->value;
    add_round(&board->round, out_snapshot, monotonic_ms());
    for (size_t i = 0; i < out_snapshot->member_count; i++) /* all versions are known only after the merge */
        warn_of_version(out_snapshot, i);
    uint64_t version = atomic_load_explicit(&board->version, memory_order_relaxed);
    (void)pthread_mutex_unlock(&board->lock);
    return version;
}

void snapshot_board_prompt(struct snapshot_board *board) { atomic_store(&board->is_prompted, true); }

bool snapshot_board_take_prompt(struct snapshot_board *board) { return atomic_exchange(&board->is_prompted, false); }

void snapshot_board_look(struct snapshot_board *board)
{
    const uint64_t one = 1;
    int64_t now_ms = monotonic_ms(), due_ms = atomic_load(&board->next_round_at_ms);
    if (now_ms < due_ms || !atomic_compare_exchange_strong(&board->next_round_at_ms, &due_ms, now_ms + ROUND_EVERY_MS))
        return;
    /* The counter fills up only if there is no reader, in which case there are no rounds. */
    if (write(board->look_fd, &one, sizeof one) != (ssize_t)sizeof one)
        return;
}

int snapshot_board_look_fd(const struct snapshot_board *board) { return board->look_fd; }

void snapshot_board_take_round(struct snapshot_board *board, const struct snapshot *round)
{
    (void)pthread_mutex_lock(&board->lock);
    board->round = *round;
    atomic_fetch_add_explicit(&board->version, 1, memory_order_release);
    (void)pthread_mutex_unlock(&board->lock);
}
