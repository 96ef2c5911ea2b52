/* Builds published statuses for the tests of output formats. */
#include "cluster_scene.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct published_status *scene_nothing(void)
{
    struct published_status *snapshot = calloc(1, sizeof *snapshot);

    if (snapshot == NULL)
        abort();
    published_status_init(snapshot);
    snapshot->health.last_iteration_at_ms = SCENE_NOW_MS;
    return snapshot;
}

struct published_member *scene_add(struct published_status *snapshot, const char *name, enum tri is_healthy)
{
    struct published_member *member = &snapshot->members[snapshot->member_count];

    *member = (struct published_member){.id = {SCENE_OURS + snapshot->member_count * 0x1000000000000000},
                                        .is_started = true,
                                        .is_leader = snapshot->member_count == 0,
                                        .signs.response = is_healthy == TRI_YES  ? RESPONSE_SERVES
                                                          : is_healthy == TRI_NO ? RESPONSE_NONE
                                                                                 : RESPONSE_UNKNOWN,
                                        .db_size_bytes = is_healthy == TRI_YES ? 12345678 : -1,
                                        .db_in_use_bytes = is_healthy == TRI_YES ? 7654321 : 0,
                                        .has_lag = is_healthy == TRI_YES,
                                        .lag = snapshot->member_count,
                                        .received_at_ms = is_healthy == TRI_UNKNOWN ? -1 : SCENE_NOW_MS};
    snprintf(member->name, sizeof member->name, "%s", name);
    snprintf(member->slot, sizeof member->slot, "%s", name);
    snprintf(member->version, sizeof member->version, "%s", is_healthy == TRI_YES ? "3.6.17" : "");
    snapshot->member_count++;
    return member;
}

struct published_status *scene_well(void)
{
    struct published_status *snapshot = scene_nothing();

    snprintf(snapshot->name, sizeof snapshot->name, "etcd-0");
    snapshot->member.value = SCENE_OURS;
    snapshot->cluster.value = 0xc1;
    snapshot->plan = PLAN_START;
    snapshot->list_read_at_ms = snapshot->asked_at_ms = SCENE_NOW_MS;
    snapshot->health = (struct health_facts){.last_iteration_at_ms = SCENE_NOW_MS,
                                             .quorum_read_at_ms = SCENE_NOW_MS,
                                             .port_accepted_at_ms = SCENE_NOW_MS,
                                             .etcd_expected_since_ms = SCENE_NOW_MS,
                                             .is_voter = true,
                                             .is_reached = true,
                                             .bootstrap_is_recorded = true,
                                             .plan_was_written = true};
    for (int i = 0; i < 3; i++)
        scene_add(snapshot, (const char *const[]){"etcd-0", "etcd-1", "etcd-2"}[i], TRI_YES);
    return snapshot;
}

void scene_connect(struct published_status *snapshot)
{
    for (size_t from = 0; from < snapshot->member_count; from++)
        for (size_t to = 0; to < snapshot->member_count; to++)
            if (from != to && snapshot->members[from].signs.response == RESPONSE_SERVES &&
                snapshot->members[to].is_started)
                snapshot->members[from].reaches[to] =
                    snapshot->members[to].signs.response == RESPONSE_SERVES ? TRI_YES : TRI_NO;
}
