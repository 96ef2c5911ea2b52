/* Reads single facts from the buckets of etcd's database: members, alarms, version, revision, authentication. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bolt_format.h"
#include "usher/core/cluster/version.h"
#include "usher/disk/data_health.h"

enum { FIRST_PAGES = 4 }; /* the size of a database that was never written to */

struct database {
    int fd;
    uint64_t page_bytes;
};

static bool read_at(const struct database *database, uint64_t offset, uint8_t *out, size_t bytes)
{
    return pread(database->fd, out, bytes, (off_t)offset) == (ssize_t)bytes;
}

/* The number of entries in each bucket of a fresh database, which lists only its own member. Users, leases and alarms
 * count as cluster data, like keys. */
enum { BUCKET_NAME_BYTES = 16 };
static const struct {
    char name[BUCKET_NAME_BYTES];
    uint64_t initial_count;
} data_buckets[] = {{"key", 0},   {"lease", 0},   {"authUsers", 0},      {"authRoles", 0},
                    {"alarm", 0}, {"members", 1}, {"members_removed", 0}};

static bool exceeds_initial_count(const char *name, uint64_t count)
{
    for (size_t i = 0; i < sizeof data_buckets / sizeof data_buckets[0]; i++)
        if (strcmp(data_buckets[i].name, name) == 0)
            return count > data_buckets[i].initial_count;
    return false;
}

struct bucket {
    char name[BUCKET_NAME_BYTES]; /* "" if too long; no bucket of interest has such a name */
    uint64_t page_at, count;      /* offset and element count of its first page */
    bool is_leaf;                 /* that page holds all its elements */
};

/* The root bucket lists etcd's buckets by name. A small bucket is stored inline, after a page number of 0. */
static bool read_bucket(const struct database *database, uint64_t element_at, struct bucket *out)
{
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES], bucket[16];
    uint64_t name_at, name_bytes;

    *out = (struct bucket){.name = ""};
    if (!read_at(database, element_at, element, sizeof element))
        return false;
    name_at = element_at + bolt_number(element + 4, 4);
    name_bytes = bolt_number(element + 8, 4);
    if (name_bytes >= sizeof out->name)
        return true;
    if (!read_at(database, name_at, (uint8_t *)out->name, name_bytes) ||
        !read_at(database, name_at + name_bytes, bucket, sizeof bucket))
        return false;
    out->page_at = bolt_number(bucket, 8) == 0 ? name_at + name_bytes + sizeof bucket
                                               : bolt_number(bucket, 8) * database->page_bytes;
    if (!read_at(database, out->page_at, header, sizeof header))
        return false;
    out->is_leaf = bolt_number(header + 8, 2) == PAGE_LEAF;
    out->count = bolt_number(header + 10, 2);
    return out->is_leaf || bolt_number(header + 8, 2) == PAGE_BRANCH;
}

static enum tri visit_leaf(const struct database *database, uint64_t page,
                           bool (*visit)(void *self, const struct database *, const struct bucket *), void *self)
{
    uint8_t header[HEADER_BYTES];
    uint64_t at = page * database->page_bytes;
    struct bucket bucket;

    if (!read_at(database, at, header, sizeof header) || bolt_number(header + 8, 2) != PAGE_LEAF)
        return TRI_UNKNOWN;
    for (uint64_t i = 0; i < bolt_number(header + 10, 2); i++) {
        if (!read_bucket(database, at + HEADER_BYTES + i * ELEMENT_BYTES, &bucket))
            return TRI_UNKNOWN;
        if (visit(self, database, &bucket))
            return TRI_YES;
    }
    return TRI_NO;
}

/* Calls `visit` for each bucket until it returns true (TRI_YES). Returns TRI_NO if it visited all of them. Inline
 * buckets can outgrow one page, so the root may be a branch; etcd has too few buckets for a third level. */
static enum tri visit_buckets(const struct database *database, uint64_t root,
                              bool (*visit)(void *self, const struct database *, const struct bucket *), void *self)
{
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES];
    uint64_t at = root * database->page_bytes;
    enum tri result = TRI_NO;

    if (!read_at(database, at, header, sizeof header) || bolt_number(header + 8, 2) != PAGE_BRANCH ||
        bolt_number(header + 10, 2) == 0)
        return visit_leaf(database, root, visit, self);
    for (uint64_t i = 0; i < bolt_number(header + 10, 2) && result == TRI_NO; i++)
        result = read_at(database, at + HEADER_BYTES + i * ELEMENT_BYTES, element, sizeof element)
                     ? visit_leaf(database, bolt_number(element + 8, 8), visit, self)
                     : TRI_UNKNOWN;
    return result;
}

static enum tri visit_file(const char *path, bool (*visit)(void *self, const struct database *, const struct bucket *),
                           void *self)
{
    struct database database = {.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    enum tri result = TRI_UNKNOWN;
    struct bolt_meta meta;

    if (database.fd < 0)
        return result;
    if (bolt_meta_of_file(database.fd, &meta)) {
        database.page_bytes = meta.page_bytes;
        result = visit_buckets(&database, meta.root, visit, self);
    }
    close(database.fd);
    return result;
}

static bool has_cluster_data(void *self, const struct database *database, const struct bucket *bucket)
{
    (void)self;
    (void)database;
    return exceeds_initial_count(bucket->name, bucket->count);
}

/* Returns -1 and sets errno on failure. */
static int open_database(const char *data_dir)
{
    char path[4096];

    snprintf(path, sizeof path, "%s/member/snap/db", data_dir);
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
}

enum tri data_holds_keys(const char *data_dir)
{
    struct database database = {.fd = open_database(data_dir)};
    struct bolt_meta meta;
    struct stat file;
    enum tri has_keys = TRI_UNKNOWN;

    if (database.fd < 0)
        return errno == ENOENT ? TRI_NO : TRI_UNKNOWN;
    if (fstat(database.fd, &file) == 0 && S_ISREG(file.st_mode)) {
        if (bolt_meta_of_file(database.fd, &meta)) {
            database.page_bytes = meta.page_bytes;
            has_keys = visit_buckets(&database, meta.root, has_cluster_data, NULL);
        } else if (file.st_size <= FIRST_PAGES * (off_t)sysconf(_SC_PAGESIZE)) {
            has_keys = TRI_NO;
        }
    }
    close(database.fd);
    return has_keys;
}

/* Reads the key of element `i` as text, and the offset of its value. */
static bool read_key(const struct database *database, const struct bucket *bucket, uint64_t i, char out_key[32],
                     uint64_t *out_value_at)
{
    uint64_t element_at = bucket->page_at + HEADER_BYTES + i * ELEMENT_BYTES, key_at, key_bytes;
    uint8_t element[ELEMENT_BYTES];

    if (!read_at(database, element_at, element, sizeof element))
        return false;
    key_at = element_at + bolt_number(element + 4, 4);
    key_bytes = bolt_number(element + 8, 4);
    if (key_bytes >= 32 || !read_at(database, key_at, (uint8_t *)out_key, key_bytes))
        return false;
    out_key[key_bytes] = '\0';
    *out_value_at = key_at + key_bytes;
    return true;
}

/* An alarm's key is its protobuf encoding: field 1 is the member ID, field 2 the alarm type. */
static struct member_id parse_corrupt_alarm(const char *key)
{
    struct member_id id = {0};
    unsigned shift = 0;

    if (*key++ != 1 << 3)
        return id;
    for (; (*key & 0x80) != 0 && shift < 63; shift += 7)
        id.value |= (uint64_t)(*key++ & 0x7f) << shift;
    id.value |= (uint64_t)(*key++ & 0x7f) << shift;
    return strcmp(key, "\x10\x02") == 0 ? id : (struct member_id){0};
}

/* "members" and "members_removed" have the IDs as keys, and "meta" has the index of the last entry that was applied. */
static bool read_element(struct database_facts *facts, const struct database *database, const struct bucket *leaf,
                         uint64_t i)
{
    bool is_member = strcmp(leaf->name, "members") == 0;
    uint64_t value_at;
    uint8_t index[8];
    char key[32];

    if (!read_key(database, leaf, i, key, &value_at))
        return false;
    if (strcmp(leaf->name, "alarm") == 0) {
        struct member_id corrupt = parse_corrupt_alarm(key);
        facts->corrupt = member_id_is_known(corrupt) ? corrupt : facts->corrupt;
    } else if (strcmp(leaf->name, "meta") != 0) {
        if (facts->known_count == KNOWN_MEMBERS_MAX) /* etcd never forgets a removed member */
            return !is_member;
        if (!id_from_hex(key, &facts->known[facts->known_count].value))
            return false;
        facts->known_count++;
        facts->member_count += is_member ? 1 : 0;
    } else if (strcmp(key, "consistent_index") == 0) {
        if (!read_at(database, value_at, index, sizeof index))
            return false;
        for (size_t k = 0; k < sizeof index; k++)
            facts->applied_index = facts->applied_index << 8 | index[k];
    }
    return true;
}

static bool read_leaf(struct database_facts *facts, const struct database *database, const struct bucket *leaf)
{
    for (uint64_t i = 0; i < leaf->count; i++)
        if (!read_element(facts, database, leaf, i))
            return false;
    return true;
}

/* About a dozen members fill a page. Two levels hold more than etcd can run. */
static bool read_branch(struct database_facts *facts, const struct database *database, const struct bucket *branch)
{
    struct bucket leaf = *branch;
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES];

    for (uint64_t i = 0; i < branch->count; i++) {
        if (!read_at(database, branch->page_at + HEADER_BYTES + i * ELEMENT_BYTES, element, sizeof element))
            return false;
        leaf.page_at = bolt_number(element + 8, 8) * database->page_bytes;
        if (!read_at(database, leaf.page_at, header, sizeof header) || bolt_number(header + 8, 2) != PAGE_LEAF)
            return false;
        leaf.count = bolt_number(header + 10, 2);
        if (!read_leaf(facts, database, &leaf))
            return false;
    }
    return true;
}

/* Stops at a read error. Removed members are read only if they fit one page, since few of a longer list would be
 * kept. */
static bool visit_facts(void *self, const struct database *database, const struct bucket *bucket)
{
    if (strcmp(bucket->name, "members_removed") == 0)
        return bucket->is_leaf && !read_leaf(self, database, bucket);
    if (strcmp(bucket->name, "members") != 0 && strcmp(bucket->name, "meta") != 0 && strcmp(bucket->name, "alarm") != 0)
        return false;
    return !(bucket->is_leaf ? read_leaf(self, database, bucket) : read_branch(self, database, bucket));
}

void data_read_facts(const char *data_dir, struct database_facts *out)
{
    struct database database = {.fd = open_database(data_dir)};
    struct database_facts facts = {0};
    struct bolt_meta meta;

    *out = facts;
    if (database.fd < 0)
        return;
    if (bolt_meta_of_file(database.fd, &meta)) {
        database.page_bytes = meta.page_bytes;
        if (visit_buckets(&database, meta.root, visit_facts, &facts) == TRI_NO)
            *out = facts;
    }
    close(database.fd);
}

/* The version is the value of "clusterVersion" in the bucket "cluster", without a terminator. */
static bool visit_version(void *self, const struct database *database, const struct bucket *bucket)
{
    char key[32], *out = self;
    uint8_t element[ELEMENT_BYTES];
    uint64_t value_at, length;

    if (strcmp(bucket->name, "cluster") != 0 || !bucket->is_leaf)
        return false;
    for (uint64_t i = 0; i < bucket->count; i++) {
        if (!read_key(database, bucket, i, key, &value_at))
            return true;
        if (strcmp(key, "clusterVersion") != 0 ||
            !read_at(database, bucket->page_at + HEADER_BYTES + i * ELEMENT_BYTES, element, sizeof element))
            continue;
        length = bolt_number(element + 12, 4);
        if (length >= VERSION_BYTES || !read_at(database, value_at, (uint8_t *)out, length))
            length = 0;
        out[length] = '\0';
    }
    return true;
}

void data_cluster_version(const char *path, char out[VERSION_BYTES])
{
    char stored[VERSION_BYTES] = "";

    (void)visit_file(path, visit_version, stored);
    version_text(version_parse(stored), out, VERSION_BYTES);
}

static uint64_t big_endian(const uint8_t bytes[8])
{
    uint64_t value = 0;

    for (size_t i = 0; i < 8; i++)
        value = value << 8 | bytes[i];
    return value;
}

/* Reads the first `bytes` of the value of `name` in a bucket of one page. TRI_NO: there is no such key. */
static enum tri read_value(const struct database *database, const struct bucket *bucket, const char *name, uint8_t *out,
                           size_t bytes)
{
    uint64_t value_at;
    char key[32];

    if (!bucket->is_leaf)
        return TRI_UNKNOWN;
    for (uint64_t i = 0; i < bucket->count; i++) {
        if (!read_key(database, bucket, i, key, &value_at))
            return TRI_UNKNOWN;
        if (strcmp(key, name) == 0)
            return read_at(database, value_at, out, bytes) ? TRI_YES : TRI_UNKNOWN;
    }
    return TRI_NO;
}

/* The keys of the bucket "key" are revisions, so its last key is the newest. TRI_NO: the bucket is empty. */
static enum tri read_last_revision(const struct database *database, const struct bucket *bucket, uint8_t out[8])
{
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES];
    uint64_t at = bucket->page_at;

    if (bucket->is_leaf && bucket->count == 0)
        return TRI_NO;
    for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
        uint64_t last;
        if (!read_at(database, at, header, sizeof header) || bolt_number(header + 10, 2) == 0)
            break;
        last = at + HEADER_BYTES + (bolt_number(header + 10, 2) - 1) * ELEMENT_BYTES;
        if (!read_at(database, last, element, sizeof element))
            break;
        if (bolt_number(header + 8, 2) == PAGE_LEAF)
            return read_at(database, last + bolt_number(element + 4, 4), out, 8) ? TRI_YES : TRI_UNKNOWN;
        if (bolt_number(header + 8, 2) != PAGE_BRANCH)
            break;
        at = bolt_number(element + 8, 8) * database->page_bytes;
    }
    return TRI_UNKNOWN;
}

static bool raise_revision(uint64_t *revision, enum tri found, const uint8_t bytes[8])
{
    if (found == TRI_YES && big_endian(bytes) > *revision)
        *revision = big_endian(bytes);
    return found != TRI_UNKNOWN;
}

/* Follows etcd's mvcc store.restore(): a compaction can remove the newest keys, but not their revision. Stops at what
 * it cannot read. */
static bool visit_revision(void *self, const struct database *database, const struct bucket *bucket)
{
    uint8_t bytes[8] = {0};

    if (strcmp(bucket->name, "key") == 0)
        return !raise_revision(self, read_last_revision(database, bucket, bytes), bytes);
    return strcmp(bucket->name, "meta") == 0 &&
           !(raise_revision(self, read_value(database, bucket, "finishedCompactRev", bytes, sizeof bytes), bytes) &&
             raise_revision(self, read_value(database, bucket, "scheduledCompactRev", bytes, sizeof bytes), bytes));
}

static bool visit_auth(void *self, const struct database *database, const struct bucket *bucket)
{
    enum tri *is_enabled = self;
    uint8_t value = 0;

    if (strcmp(bucket->name, "auth") != 0)
        return false;
    *is_enabled = read_value(database, bucket, "authEnabled", &value, 1);
    if (*is_enabled == TRI_YES && value != 1)
        *is_enabled = TRI_NO;
    return true;
}

uint64_t data_file_revision(const char *path)
{
    uint64_t revision = 1;

    return visit_file(path, visit_revision, &revision) == TRI_NO ? revision : 0;
}

static bool visit_key_revision(void *self, const struct database *database, const struct bucket *bucket)
{
    return strcmp(bucket->name, "key") == 0 && visit_revision(self, database, bucket);
}

uint64_t data_file_key_revision(const char *path)
{
    uint64_t revision = 0;

    return visit_file(path, visit_key_revision, &revision) == TRI_NO ? revision : 0;
}

struct user_search {
    const char *name;
    char *hash;
    enum tri is_found;
};

/* The value is the protobuf message authpb.User: field 1 is the name, field 2 the bcrypt hash. */
static bool visit_password_hash(void *self, const struct database *database, const struct bucket *bucket)
{
    enum { NAME_TAG = 0x0a, HASH_TAG = 0x12, NAME_MAX_BYTES = 30, HASH_BYTES = PASSWORD_HASH_BYTES - 1 };
    struct user_search *search = self;
    size_t length = strlen(search->name);
    uint8_t value[2 + NAME_MAX_BYTES + 2 + HASH_BYTES];

    if (strcmp(bucket->name, "authUsers") != 0 || length > NAME_MAX_BYTES)
        return false;
    search->is_found = read_value(database, bucket, search->name, value, 2 + length + 2 + HASH_BYTES);
    if (search->is_found != TRI_YES)
        return true;
    if (value[0] != NAME_TAG || value[1] != length || value[2 + length] != HASH_TAG || value[3 + length] != HASH_BYTES)
        search->is_found = TRI_UNKNOWN;
    memcpy(search->hash, value + 4 + length, HASH_BYTES);
    search->hash[HASH_BYTES] = '\0';
    return true;
}

enum tri data_file_password_hash(const char *path, const char *user, char out[PASSWORD_HASH_BYTES])
{
    struct user_search search = {.name = user, .hash = out};

    out[0] = '\0';
    return visit_file(path, visit_password_hash, &search) == TRI_YES ? search.is_found : TRI_UNKNOWN;
}

enum tri data_file_has_auth(const char *path)
{
    enum tri is_enabled = TRI_NO;

    return visit_file(path, visit_auth, &is_enabled) == TRI_UNKNOWN ? TRI_UNKNOWN : is_enabled;
}

uint64_t data_newest_revision(const char *data_dir)
{
    char path[4096];

    snprintf(path, sizeof path, "%s/member/snap/db", data_dir);
    return data_file_revision(path);
}
