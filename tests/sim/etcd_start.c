/* Starts the simulated etcd from a start plan. The WAL header and the database lock, which the agent inspects, are
 * real files. The rest of the data is not modelled. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "defects.h"
#include "usher/member/join/plan.h"
#include "usher/util/text_file.h"

enum { PLAN_BYTES = 64 * 1024, RESTORED_INDEX = 5 };

static uint32_t crc32c(const uint8_t *bytes, size_t length)
{
    uint32_t crc = ~0u;

    for (size_t i = 0; i < length; i++) {
        crc ^= bytes[i];
        for (int bit = 0; bit < 8; bit++)
            crc = (crc & 1) != 0 ? crc >> 1 ^ 0x82f63b78u : crc >> 1;
    }
    return ~crc;
}

static size_t put_varint(uint8_t *out, uint64_t value)
{
    size_t length = 0;

    for (; value >= 0x80; value >>= 7)
        out[length++] = (uint8_t)(value | 0x80);
    out[length++] = (uint8_t)value;
    return length;
}

static size_t put_record(uint8_t *out, uint8_t type, uint32_t crc, const uint8_t *data, size_t data_bytes)
{
    uint8_t body[64];
    size_t length = 0, pad;
    uint64_t word;

    body[length++] = 0x08;
    body[length++] = type;
    body[length++] = 0x10;
    length += put_varint(body + length, crc);
    if (data_bytes > 0) {
        body[length++] = 0x1a;
        length += put_varint(body + length, data_bytes);
        memcpy(body + length, data, data_bytes);
        length += data_bytes;
    }
    pad = (8 - length % 8) % 8;
    word = length | (pad > 0 ? (0x80ULL | pad) << 56 : 0);
    for (int i = 0; i < 8; i++)
        out[i] = (uint8_t)(word >> (8 * i));
    memcpy(out + 8, body, length);
    memset(out + 8 + length, 0, pad);
    return 8 + length + pad;
}

static bool write_file(const char *path, const uint8_t *bytes, size_t length)
{
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool is_written = file >= 0 && write(file, bytes, length) == (ssize_t)length;

    if (file >= 0)
        close(file);
    return is_written;
}

static bool make_data(const char *data_dir, struct sim_cluster *cluster, struct member_id id)
{
    static const char *const folders[] = {"", "/member", "/member/snap", "/member/wal"};
    char path[PATH_BYTES + 64];
    uint8_t metadata[24], wal[256], database[DATABASE_BYTES] = "db";
    size_t length = 0, wal_bytes;

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        snprintf(path, sizeof path, "%s%s", data_dir, folders[i]);
        mkdir(path, 0700);
    }
    metadata[length++] = 0x08;
    length += put_varint(metadata + length, id.value);
    metadata[length++] = 0x10;
    length += put_varint(metadata + length, cluster->id.value);
    wal_bytes = put_record(wal, 4, 0, NULL, 0);
    wal_bytes += put_record(wal + wal_bytes, 1, crc32c(metadata, length), metadata, length);
    snprintf(path, sizeof path, "%s/member/snap/db", data_dir);
    if (sim_has_restores)
        database_build((struct sim_data){cluster, *etcd_applied(id)}, database);
    if (!write_file(path, database, sim_has_restores ? sizeof database : 2))
        return false;
    snprintf(path, sizeof path, "%s/member/wal/0000000000000000-0000000000000000.wal", data_dir);
    return write_file(path, wal, wal_bytes);
}

bool etcd_plan_value(int slot, const char *key, char *out, size_t out_bytes)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    const char *at = NULL;
    size_t length = out_bytes;

    snprintf(path, sizeof path, "%s/launch", sim_pods.of[slot].settings.plan_dir);
    bounded_text_init(&text, PLAN_BYTES);
    if (text_file_read(path, PLAN_BYTES, &text, NULL) == TEXT_FILE_READ)
        at = strstr(bounded_text_c(&text), key);
    if (at != NULL)
        length = strcspn(at += strlen(key), "\n");
    if (length < out_bytes)
        snprintf(out, out_bytes, "%.*s", (int)length, at);
    bounded_text_done(&text);
    return length < out_bytes;
}

/* A peer's member list must match the plan in size and URLs, and the local member must be unstarted in it. Returns
 * the cluster of the first peer that responds, or NULL if etcd would exit. */
static struct sim_cluster *cluster_to_join(int slot, const char *initial_cluster)
{
    char text[INITIAL_CLUSTER_BYTES], *rest = text, *item;
    size_t matched = 0, entries = 0;
    bool is_named[SLOTS] = {false};
    struct sim_cluster *cluster = NULL;
    const struct sim_member *own;

    snprintf(text, sizeof text, "%s", initial_cluster);
    while ((item = strsep(&rest, ",")) != NULL) {
        const char *url = strchr(item, '=');
        int of = url == NULL ? -1 : sim_slot_of_url(url + 1);
        if (of >= 0 && is_named[of]) /* another URL of the same member */
            continue;
        if (of >= 0)
            is_named[of] = true;
        entries++;
        if (cluster == NULL && of >= 0 && of != slot && etcd_answers(of) && pods_are_linked(slot, of))
            cluster = sim_etcd.processes[of].cluster;
    }
    if (cluster == NULL || (sim_has_restores && sim_pods.of[slot].minor < cluster->minor))
        return NULL;
    for (int of = 0; of < SLOTS; of++)
        matched += is_named[of] && etcd_member_at(cluster, of) != NULL ? 1 : 0;
    own = etcd_member_at(cluster, slot);
    return matched == entries && entries == cluster->count && own != NULL && !own->is_started ? cluster : NULL;
}

struct sim_cluster *etcd_create_cluster(int slot, const char *data_dir, struct sim_data origin, uint64_t revision)
{
    struct sim_cluster *cluster = &sim_etcd.clusters[sim_etcd.bootstrapped];
    struct member_id id;

    if (++sim_etcd.bootstrapped == CLUSTERS_MAX)
        rules_broken("%d clusters were created", CLUSTERS_MAX);
    cluster->id.value = rng_next() | 1;
    id.value = rng_next() | 1;
    cluster->origin = origin;
    cluster->minor = sim_pods.of[slot].minor;
    cluster->count = 1;
    cluster->members[0] = (struct sim_member){.id = id, .slot = slot, .is_started = true};
    cluster->voter_slots = 1u << slot;
    *etcd_logged(id) = *etcd_applied(id) = cluster->commit = revision == 0 ? rng_between(100, 20000) : RESTORED_INDEX;
    cluster->base_revision = revision == 0 ? 0 : (int64_t)revision - RESTORED_INDEX;
    if (!make_data(data_dir, cluster, id))
        rules_broken("the simulator cannot write to %s", data_dir);
    return cluster;
}

static bool first_start(int slot, struct sim_process *out)
{
    const struct settings *settings = &sim_pods.of[slot].settings;
    char peers[INITIAL_CLUSTER_BYTES], state[32];

    if (!etcd_plan_value(slot, "\ninitial-cluster=", peers, sizeof peers) ||
        !etcd_plan_value(slot, "\ninitial-cluster-state=", state, sizeof state))
        return false;
    if (strcmp(state, "new") == 0) {
        out->cluster = etcd_create_cluster(slot, settings->data_dir, (struct sim_data){0}, 0);
        out->id = out->cluster->members[0].id;
        rules_bootstrapped(slot);
        return true;
    }
    out->cluster = cluster_to_join(slot, peers);
    if (out->cluster == NULL)
        return false;
    out->id = etcd_member_at(out->cluster, slot)->id;
    return make_data(settings->data_dir, out->cluster, out->id);
}

bool etcd_start(int slot)
{
    struct sim_process *process = &sim_etcd.processes[slot];
    struct sim_process fresh = {
        .lock = -1, .stop_socket = -1, .minor = sim_pods.of[slot].minor, .is_mute = sim_pods.starts_mute};
    struct wal_facts wal = {0};
    char path[PATH_BYTES + 64];

    if (!defects_let_etcd_start(slot, NULL))
        return false;
    if (!pod_reads_wal(slot, &wal)) {
        rules_broken("etcd of slot %d was to start on data that is not whole", slot);
        return false;
    }
    if (wal.state == WAL_IDS && fresh.minor > sim_pods.of[slot].data_minor + 1)
        return false; /* etcd cannot skip a minor version */
    if (wal.state == WAL_IDS) {
        fresh.cluster = etcd_cluster(wal.cluster);
        fresh.id = wal.member;
    } else if (!first_start(slot, &fresh)) {
        return false;
    }
    rules_started(slot, fresh.cluster, fresh.id);
    snprintf(path, sizeof path, "%s/member/snap/db", sim_pods.of[slot].settings.data_dir);
    fresh.lock = open(path, O_RDWR | O_CLOEXEC);
    if (fresh.lock < 0 || flock(fresh.lock, LOCK_EX | LOCK_NB) != 0)
        rules_broken("etcd of slot %d cannot lock its data", slot);
    fresh.is_running = true;
    fresh.started_at_ms = sim_now_ms();
    fresh.ports_at_ms = sim_now_ms() + rng_between(50, 1500);
    *process = fresh;
    sim_pods.of[slot].data_minor = fresh.minor;
    sim_counts.starts++;
    sim_trace("etcd: slot %d runs as %llx", slot, (unsigned long long)fresh.id.value);
    return true;
}

void etcd_stop(int slot)
{
    struct sim_process *process = &sim_etcd.processes[slot];

    if (!process->is_running)
        return;
    if (sim_has_restores)
        database_flush(slot);
    if (process->lock >= 0)
        close(process->lock);
    if (process->stop_socket >= 0)
        close(process->stop_socket);
    *process = (struct sim_process){.lock = -1, .stop_socket = -1};
    sim_trace("etcd: slot %d has ended", slot);
}
