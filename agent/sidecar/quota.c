/* Warns before our member reaches its quota, at which it raises NOSPACE and the whole cluster rejects writes. The quota
 * applies to the file size, including free pages. */
#include "usher/core/sidecar/defrag_schedule_decision.h"
#include "usher/sidecar/task.h"

enum { ASK_EVERY_MS = 10 * 60 * 1000, ASK_MS = 1000, OVER_PERCENT = 80 };

#define MB(bytes) ((double)(bytes) / 1e6)

struct memory {
    int64_t quota_bytes; /* 0 = unknown */
    int64_t ask_at_ms;
    struct message warning;
};

static void ask(struct memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    const char *address = iteration->usher->settings->local_endpoint;
    struct member_settings how = {0};

    world->etcd.read_flags(world->self, &address, 1, deadline_in_ms(ASK_MS), &how);
    memory->quota_bytes = how.quota_bytes;
    memory->ask_at_ms = now_ms + ASK_EVERY_MS;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct usher *usher = iteration->usher;
    const struct endpoint_view *endpoint = &usher->view.endpoints[0];
    int64_t now_ms = iteration_now_ms(iteration);
    bool was_near = memory->warning.text[0] != '\0';

    if (!iteration->own.answered)
        memory->ask_at_ms = 0; /* etcd may restart with another quota */
    if (!iteration->own.answered)
        return;
    /* Also read the quota right before warning: etcd may have restarted with a larger one. */
    if (now_ms >= memory->ask_at_ms ||
        (!was_near && quota_usage_reaches(endpoint->db_size_bytes, memory->quota_bytes, NEARLY_FULL_PERCENT)))
        ask(memory, iteration, now_ms);
    if (!quota_usage_reaches(endpoint->db_size_bytes, memory->quota_bytes,
                             was_near ? OVER_PERCENT : NEARLY_FULL_PERCENT)) {
        message_clear(&memory->warning);
        return;
    }
    message_set_reason(&memory->warning, REASON_ROOM_NEAR_QUOTA);
    message_seen(&memory->warning, "%.1f MB on disk, %.1f MB of them in use, and a quota of %.1f MB",
                 MB(endpoint->db_size_bytes), MB(endpoint->db_in_use_bytes), MB(memory->quota_bytes));
    if (!was_near)
        usher_warn(usher, REASON_ROOM_NEAR_QUOTA, "DatabaseNearQuota", memory->warning.text);
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;
    out->quota_is_near = &memory->warning;
}

const struct sidecar_task task_quota = {run_iteration, report, sizeof(struct memory)};
