#include "usher/member/tasks/own_disk.h"

#include <stdio.h>
#include <string.h>

#include "usher/member/survey.h"

enum { LATENCY_BYTES = 96 };

struct disk_counters disk_read_counters(const struct iteration *iteration, struct deadline deadline)
{
    const struct world *world = iteration->usher->world;
    struct disk_counters counters = {0};

    if (iteration->own.port_accepts != TRI_NO)
        world->etcd.read_disk_counters(world->self, iteration->usher->settings->local_endpoint, deadline, &counters);
    return member_id_equals(counters.member, iteration->id) ? counters : (struct disk_counters){0};
}

void disk_read_reports(const struct iteration *iteration, struct deadline deadline,
                       struct agent_report out[MEMBERS_MAX])
{
    const struct world *world = iteration->usher->world;
    const struct member_list *list = &iteration->usher->view.list;

    memset(out, 0, list->count * sizeof *out);
    if (iteration_has_member_list(iteration) && list->count > 1)
        survey_agents(world, list, deadline, out);
}

void disk_describe_slow(struct message *message, const struct disk_report *disk, int64_t others_us)
{
    char commit[LATENCY_BYTES] = "", others[LATENCY_BYTES] = "";

    if (disk->commit_us > 0)
        snprintf(commit, sizeof commit, ", and a database commit %.1f ms", (double)disk->commit_us / 1000);
    if (others_us > 0)
        snprintf(others, sizeof others, "; an fsync of the other voters takes at most %.1f ms",
                 (double)others_us / 1000);
    message_set_reason(message, REASON_DISK_SLOW);
    message_seen(message, "on average a WAL fsync takes %.1f ms%s%s", (double)disk->fsync_us / 1000, commit, others);
}

/* A learner is promoted before a window has passed, so it is judged by what its start has written. */
struct disk_report disk_warn_about_learner(const struct iteration *iteration, const char *consequence)
{
    const struct disk_counters counters = disk_read_counters(iteration, deadline_in_ms(DISK_READ_MS));
    struct disk_report disk = disk_judge_since_start(&counters, 0);
    struct agent_report reports[MEMBERS_MAX];
    struct message message;
    int64_t others_us;

    if (disk.state != DISK_SLOW && disk.fsync_us < DISK_NOTABLE_US)
        return (struct disk_report){0};
    disk_read_reports(iteration, deadline_in_ms(DISK_READ_MS), reports);
    others_us = disk_slowest_other(&iteration->usher->view.list, reports, iteration->id);
    disk = disk_judge_since_start(&counters, others_us);
    if (disk.state != DISK_SLOW)
        return (struct disk_report){0};
    disk_describe_slow(&message, &disk, others_us);
    message_prepend(&message, "%s: ", consequence);
    usher_warn(iteration->usher, REASON_DISK_SLOW, "DiskSlow", &message);
    return disk;
}
