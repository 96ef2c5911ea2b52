/* A minimal bbolt file: two meta pages, and one leaf with inline buckets. The only key has the revision of the data,
 * and a value that identifies the data. */
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "restore.h"
#include "usher/cluster/fnv1a.h"
#include "usher/volume/bolt_format.h"

#define DATA_MARK "sim-data "

enum { ENTRIES_MAX = 16, KEY_BYTES = 24, REVISION_BYTES = 17, ROOT_PAGE = 2, PAGE_META_KIND = 4, NEWER_MINOR = 9 };

struct entry {
    const void *key, *value;
    size_t key_bytes, value_bytes;
};

static void put_little(uint8_t *at, uint64_t value, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        at[i] = (uint8_t)(value >> 8 * i);
}

static void put_big(uint8_t *at, uint64_t value)
{
    for (size_t i = 0; i < 8; i++)
        at[i] = (uint8_t)(value >> (56 - 8 * i));
}

/* `entries` are sorted by key. Returns the size of the leaf. */
static size_t put_leaf(uint8_t *page, const struct entry *entries, size_t count, bool are_buckets)
{
    size_t end = HEADER_BYTES + count * ELEMENT_BYTES;

    put_little(page + 8, PAGE_LEAF, 2);
    put_little(page + 10, count, 2);
    for (size_t i = 0; i < count; i++) {
        uint8_t *element = page + HEADER_BYTES + i * ELEMENT_BYTES;
        put_little(element, are_buckets ? 1 : 0, 4);
        put_little(element + 4, (uint64_t)(page + end - element), 4);
        put_little(element + 8, entries[i].key_bytes, 4);
        put_little(element + 12, entries[i].value_bytes, 4);
        memcpy(page + end, entries[i].key, entries[i].key_bytes);
        memcpy(page + end + entries[i].key_bytes, entries[i].value, entries[i].value_bytes);
        end += entries[i].key_bytes + entries[i].value_bytes;
    }
    return end;
}

/* Writes the bucket at *space, which must be zeroed, and advances *space. */
static struct entry inline_bucket(uint8_t **space, const char *name, const struct entry *entries, size_t count)
{
    struct entry bucket = {name, *space, strlen(name),
                           BUCKET_HEADER_BYTES + put_leaf(*space + BUCKET_HEADER_BYTES, entries, count, false)};

    *space += bucket.value_bytes;
    return bucket;
}

static int compare_keys(const void *a, const void *b) { return strcmp(a, b); }

static struct entry id_bucket(uint8_t **space, const char *name, const struct member_id *ids, size_t count)
{
    char keys[ENTRIES_MAX][KEY_BYTES];
    struct entry entries[ENTRIES_MAX];

    for (size_t i = 0; i < count; i++)
        snprintf(keys[i], KEY_BYTES, "%" PRIx64, ids[i].value);
    qsort(keys, count, KEY_BYTES, compare_keys);
    for (size_t i = 0; i < count; i++)
        entries[i] = (struct entry){keys[i], "{}", strlen(keys[i]), 2};
    return inline_bucket(space, name, entries, count);
}

static struct entry key_bucket(uint8_t **space, struct sim_data data, enum snapshot_flaw flaw)
{
    uint8_t revision[REVISION_BYTES] = {[8] = '_'};
    char value[64] = "\x0a"; /* field 1 of mvccpb.KeyValue */
    int length = snprintf(value + 2, sizeof value - 2, DATA_MARK "%d %" PRId64 "%s",
                          flaw == FLAW_NONE || flaw == FLAW_CRASHES_ETCD ? (int)(data.cluster - first_cluster) : -1,
                          data.index, flaw == FLAW_CRASHES_ETCD ? "!" : ".");

    value[1] = (char)length;
    put_big(revision, etcd_revision(data));
    return inline_bucket(space, "key", &(struct entry){revision, value, sizeof revision, (size_t)length + 2}, 1);
}

static void put_meta(uint8_t *page, uint64_t number, uint64_t transaction)
{
    uint8_t *meta = page + HEADER_BYTES;

    put_little(page, number, 8);
    put_little(page + 8, PAGE_META_KIND, 2);
    put_little(meta, 0xED0CDAED, 4);
    put_little(meta + 4, 2, 4);
    put_little(meta + 8, DATABASE_PAGE_BYTES, 4);
    put_little(meta + 16, ROOT_PAGE, 8);
    put_little(meta + 32, UINT64_MAX, 8);
    put_little(meta + 40, DATABASE_BYTES / DATABASE_PAGE_BYTES, 8);
    put_little(meta + 48, transaction, 8);
    put_little(meta + 56, fnv1a(FNV1A_INITIAL, meta, META_BYTES - 8), 8);
}

static void build(struct sim_data data, enum snapshot_flaw flaw, uint8_t out[DATABASE_BYTES])
{
    const struct sim_cluster *cluster = data.cluster;
    size_t removed_count = cluster->removed_count < ENTRIES_MAX ? cluster->removed_count : ENTRIES_MAX;
    uint8_t values[DATABASE_PAGE_BYTES] = {0}, *space = values, *root = out + (size_t)ROOT_PAGE * DATABASE_PAGE_BYTES,
            index[8];
    struct member_id ids[LIST_MAX];
    struct entry buckets[5];
    char version[16];

    snprintf(version, sizeof version, "3.%u.0", flaw == FLAW_TOO_NEW ? NEWER_MINOR : cluster->minor);
    put_big(index, (uint64_t)data.index);
    for (size_t i = 0; i < cluster->count; i++)
        ids[i] = cluster->members[i].id;
    buckets[0] = inline_bucket(
        &space, "cluster", &(struct entry){"clusterVersion", version, strlen("clusterVersion"), strlen(version)}, 1);
    buckets[1] = key_bucket(&space, data, flaw);
    buckets[2] = id_bucket(&space, "members", ids, cluster->count);
    buckets[3] =
        id_bucket(&space, "members_removed", cluster->removed + cluster->removed_count - removed_count, removed_count);
    buckets[4] = inline_bucket(&space, "meta",
                               &(struct entry){"consistent_index", index, strlen("consistent_index"), sizeof index}, 1);
    memset(out, 0, DATABASE_BYTES);
    put_meta(out, 0, (uint64_t)data.index);
    put_meta(out + DATABASE_PAGE_BYTES, 1, (uint64_t)data.index + 1);
    put_little(root, flaw == FLAW_PAGE ? 0 : ROOT_PAGE, 8);
    put_leaf(root, buckets, sizeof buckets / sizeof buckets[0], true);
}

bool data_is_newer(struct sim_data data, struct sim_data than)
{
    return data.cluster > than.cluster || (data.cluster == than.cluster && data.index > than.index);
}

void database_build(struct sim_data data, uint8_t out[DATABASE_BYTES]) { build(data, FLAW_NONE, out); }

void database_build_snapshot(struct sim_data data, enum snapshot_flaw flaw, uint8_t out[SNAPSHOT_BYTES])
{
    build(data, flaw, out);
    if (EVP_Digest(out, DATABASE_BYTES, out + DATABASE_BYTES, NULL, EVP_sha256(), NULL) != 1)
        rules_broken("the simulator cannot compute a checksum");
    out[DATABASE_BYTES] ^= flaw == FLAW_CHECKSUM ? 1 : 0;
}

static struct sim_data read_mark(const char *path, bool *out_crashes_etcd)
{
    struct sim_data data = {0};
    char bytes[DATABASE_BYTES + 1] = "", *mark = NULL;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    long number = -1;

    if (fd < 0)
        return (struct sim_data){0};
    if (read(fd, bytes, DATABASE_BYTES) == DATABASE_BYTES)
        mark = memmem(bytes, DATABASE_BYTES, DATA_MARK, strlen(DATA_MARK));
    close(fd);
    if (mark != NULL)
        number = strtol(mark + strlen(DATA_MARK), &mark, 10);
    if (number >= 0)
        data = (struct sim_data){&sim_etcd.clusters[number], strtoll(mark, &mark, 10)};
    *out_crashes_etcd = number >= 0 && *mark == '!';
    return data;
}

struct sim_data database_read(const char *path)
{
    bool crashes_etcd;

    return read_mark(path, &crashes_etcd);
}

bool database_crashes_etcd(const char *path)
{
    bool crashes_etcd = false;

    (void)read_mark(path, &crashes_etcd);
    return crashes_etcd;
}

void database_flush(int slot)
{
    struct sim_process *process = &sim_etcd.processes[slot];
    struct sim_data data = etcd_data(slot);
    uint8_t database[DATABASE_BYTES];

    process->flushed_at_ms = sim_now_ms();
    if (process->flushed == data.index)
        return;
    process->flushed = data.index;
    database_build(data, database);
    if (pwrite(process->lock, database, sizeof database, 0) != (ssize_t)sizeof database)
        rules_broken("the simulator cannot write the database of slot %d", slot);
}
