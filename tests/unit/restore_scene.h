/* A set of three members for the tests of the restore decisions. The local pod is pod-0, and a valid snapshot is staged
 * on its volume. */
#pragma once

#include "join_bench.h"
#include "usher/cluster/record_restore.h"

#define SCENE_ID "0123456789abcdef0123456789abcdef"
#define SCENE_SHA "5ca1ab1e"

enum { SCENE_REVISION = 50, SCENE_BYTES = 1000 * 1000, SCENE_BUMP = 1000 };

/* The recorded cluster does not answer, and our volume has its data. Release it with free(). */
static inline struct bench *scene_new(void)
{
    struct bench *bench = bench_new();

    bench_unreachable(bench);
    bench_with_data(bench);
    bench_recorded(bench);
    bench->record.slot_count = bench->record.endpoint_count = 3;
    for (unsigned n = 0; n < 3; n++) {
        snprintf(bench->record.slots[n].name, NAME_BYTES, "pod-%u", n);
        bench->record.slots[n].id.value = BENCH_OURS + n;
        snprintf(bench->record.endpoints[n], URL_BYTES, "http://pod-%u:2379", n);
    }
    bench->facts.snapshot = (struct snapshot_file){.bytes = SCENE_BYTES,
                                                   .revision = SCENE_REVISION,
                                                   .key_revision = SCENE_REVISION,
                                                   .version = "3.6.0",
                                                   .sha256 = SCENE_SHA};
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.17");
    return bench;
}

/* A new request that `slot` bootstraps ("" = it joins another site). */
static inline void scene_trial(struct bench *bench, const char *slot)
{
    static struct restore_request request;

    request = (struct restore_request){.id = SCENE_ID,
                                       .replaces.value = BENCH_CLUSTER,
                                       .location = "s3://backups/west/one.db",
                                       .sha256 = SCENE_SHA,
                                       .revision = SCENE_REVISION,
                                       .min_revision = SCENE_REVISION + SCENE_BUMP};
    bench_set(request.slot, NAME_BYTES, slot);
    for (size_t i = 0; i < bench->record.slot_count; i++)
        (void)restore_request_add(&request, bench->record.slots[i].name);
    if (!set_record_request_restore(&bench->record, &request))
        abort();
}

/* The same after its trial. No member has confirmed its stop. */
static inline void scene_request(struct bench *bench, const char *slot)
{
    scene_trial(bench, slot);
    bench->record.restore.state = REQUEST_PENDING;
}

static inline void scene_stop_all(struct bench *bench)
{
    for (size_t i = 0; i < bench->record.slot_count; i++)
        (void)set_record_note_stopped(&bench->record, bench->record.slots[i].name, SCENE_REVISION);
}

/* The request of `slot` has begun, and the old cluster is abandoned. */
static inline void scene_begin(struct bench *bench, const char *slot)
{
    scene_request(bench, slot);
    scene_stop_all(bench);
    if (!set_record_begin_restore(&bench->record, SCENE_BUMP))
        abort();
}

/* Like scene_begin(), and the new cluster is recorded, with the first `voters` pods as its members 0xb0 and up. */
static inline void scene_restored(struct bench *bench, unsigned voters)
{
    scene_begin(bench, "pod-0");
    bench->view = (struct cluster_view){.live = LIVE_REACHABLE, .cluster.value = BENCH_OTHER_CLUSTER};
    for (unsigned n = 0; n < voters; n++) {
        const struct member *member = bench_member(bench, 0xb0 + n, n);
        struct endpoint_view *endpoint = bench_endpoint(bench, 0xb0 + n, BENCH_OTHER_CLUSTER, ENDPOINT_SERVING);
        endpoint->revision = SCENE_REVISION + SCENE_BUMP;
        bench_set(endpoint->version, VERSION_BYTES, "3.6.17");
        (void)set_record_adopt(&bench->record, bench->view.cluster, member->name, member->id, NULL);
    }
    bench->facts.wal = (struct wal_facts){.state = WAL_IDS, .cluster = bench->view.cluster, .member.value = 0xb0};
}
