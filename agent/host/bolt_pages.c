/* etcd's database is a bbolt file of pages. A page begins with its own number (8 bytes), its kind (2), how many elements follow (2) and how many
 * further pages it takes (4). Pages 0 and 1 are metas: the newest whole one names the root. At its start etcd walks all pages from there. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/core/cluster/version.h"
#include "usher/host/data_health.h"

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, ELEMENT_IS_BUCKET = 1 };
enum { HEADER_BYTES = 16, ELEMENT_BYTES = 16, META_BYTES = 64, DEPTH_MAX = 40, LOOK_AT_CLOCK_EVERY = 1024 };
enum { FIRST_PAGES = 4 }; /* a database that was never written to has no more */
static const uint32_t META_MAGIC = 0xED0CDAED;

struct level { /* a page on the way from the root to where we are: what is left of its elements */
    uint64_t next_at, end_at;
    bool is_branch, is_in_root_bucket;
};

struct walk {
    int fd;
    unsigned depth;
    struct level levels[DEPTH_MAX];
    uint64_t page_bytes, page_count, file_bytes, seen;
    struct deadline deadline;
    struct usher_error *err;
};

struct meta {
    uint64_t page_bytes, root, page_count, transaction;
};

static uint64_t number(const uint8_t *at, size_t bytes)
{
    uint64_t value = 0;

    while (bytes-- > 0)
        value = value << 8 | at[bytes];
    return value;
}

/* What lies beyond the end of the file is damage; what the disk does not give is unknown. */
static enum data_health take(const struct walk *walk, uint64_t offset, uint8_t *out, size_t bytes)
{
    ssize_t count = pread(walk->fd, out, bytes, (off_t)offset);

    if (count == (ssize_t)bytes)
        return DATA_SOUND;
    if (count < 0) {
        usher_error_set(walk->err, "the disk does not give its bytes at %" PRIu64, offset);
        return DATA_HEALTH_UNKNOWN;
    }
    usher_error_set(walk->err, "it ends before byte %" PRIu64 ", which belongs to it", offset + bytes);
    return DATA_DAMAGED;
}

static bool read_meta(int fd, uint64_t offset, struct meta *out)
{
    uint8_t bytes[HEADER_BYTES + META_BYTES];
    const uint8_t *meta = bytes + HEADER_BYTES;
    uint64_t sum = 0xcbf29ce484222325ULL; /* FNV-1a of all before it */

    if (pread(fd, bytes, sizeof bytes, (off_t)offset) != (ssize_t)sizeof bytes || number(meta, 4) != META_MAGIC)
        return false;
    for (size_t i = 0; i < META_BYTES - 8; i++)
        sum = (sum ^ meta[i]) * 0x100000001b3ULL;
    if (number(meta + 56, 8) != sum)
        return false;
    *out = (struct meta){.page_bytes = number(meta + 8, 4),
                         .root = number(meta + 16, 8),
                         .page_count = number(meta + 40, 8),
                         .transaction = number(meta + 48, 8)};
    return out->page_bytes >= 512 && out->page_bytes <= 65536;
}

/* The second meta lies one page on; when the first is gone, each size that a page can have is tried. */
static bool find_meta(int fd, struct meta *out)
{
    struct meta first, second;
    bool has_first = read_meta(fd, 0, &first), has_second = false;

    for (uint64_t size = has_first ? first.page_bytes : 512; !has_second && size <= (has_first ? first.page_bytes : 65536); size *= 2)
        has_second = read_meta(fd, size, &second) && second.page_bytes == size;
    if (has_first || has_second)
        *out = has_second && (!has_first || second.transaction > first.transaction) ? second : first;
    return has_first || has_second;
}

/* Looks at the page and makes it the next level of the walk. Leaves hold keys and values; only those of the root bucket lead on, to etcd's buckets. */
static enum data_health enter(struct walk *walk, uint64_t page, bool is_in_root_bucket)
{
    uint64_t at = page * walk->page_bytes, kind;
    uint8_t header[HEADER_BYTES];
    enum data_health health;

    if (walk->seen++ % LOOK_AT_CLOCK_EVERY == 0 && deadline_is_over(walk->deadline)) {
        usher_error_set(walk->err, "there was no time to read all of it");
        return DATA_HEALTH_UNKNOWN;
    }
    if (page < 2 || page >= walk->page_count || walk->depth == DEPTH_MAX || walk->seen > walk->page_count) {
        usher_error_set(walk->err, "its pages lead to page %" PRIu64 ", which cannot be", page);
        return DATA_DAMAGED;
    }
    health = take(walk, at, header, sizeof header);
    if (health != DATA_SOUND)
        return health;
    kind = number(header + 8, 2);
    if (number(header, 8) != page || (kind != PAGE_BRANCH && kind != PAGE_LEAF) ||
        at + (number(header + 12, 4) + 1) * walk->page_bytes > walk->file_bytes) {
        usher_error_set(walk->err, "its page %" PRIu64 " is not what it should be", page);
        return DATA_DAMAGED;
    }
    if (kind == PAGE_BRANCH || is_in_root_bucket)
        walk->levels[walk->depth++] = (struct level){.next_at = at + HEADER_BYTES,
                                                     .end_at = at + HEADER_BYTES + number(header + 10, 2) * ELEMENT_BYTES,
                                                     .is_branch = kind == PAGE_BRANCH,
                                                     .is_in_root_bucket = is_in_root_bucket};
    return DATA_SOUND;
}

/* The next element of the deepest level: a branch's page, or the root of a bucket that a leaf holds (0 = so small that it lies in this very page). */
static enum data_health step(struct walk *walk)
{
    struct level *level = &walk->levels[walk->depth - 1];
    uint8_t element[ELEMENT_BYTES], root[8];
    uint64_t at = level->next_at;
    enum data_health health;

    if (at == level->end_at) {
        walk->depth--;
        return DATA_SOUND;
    }
    level->next_at += ELEMENT_BYTES;
    health = take(walk, at, element, sizeof element);
    if (health != DATA_SOUND)
        return health;
    if (level->is_branch)
        return enter(walk, number(element + 8, 8), level->is_in_root_bucket);
    if ((number(element, 4) & ELEMENT_IS_BUCKET) == 0)
        return DATA_SOUND;
    health = take(walk, at + number(element + 4, 4) + number(element + 8, 4), root, sizeof root);
    return health != DATA_SOUND || number(root, 8) == 0 ? health : enter(walk, number(root, 8), false);
}

enum data_health bolt_pages_read(int fd, struct deadline deadline, struct usher_error *err)
{
    struct walk walk = {.fd = fd, .deadline = deadline, .err = err};
    enum data_health health;
    struct stat file;
    struct meta meta;

    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) {
        usher_error_set(err, "the database is no file that can be read");
        return DATA_HEALTH_UNKNOWN;
    }
    if (file.st_size == 0) /* etcd was cut short as it made it, and makes it anew */
        return DATA_SOUND;
    if (!find_meta(fd, &meta)) {
        usher_error_set(err, "neither of its two first pages is whole");
        return DATA_DAMAGED;
    }
    walk.page_bytes = meta.page_bytes;
    walk.page_count = meta.page_count;
    walk.file_bytes = (uint64_t)file.st_size;
    health = enter(&walk, meta.root, true);
    while (health == DATA_SOUND && walk.depth > 0)
        health = step(&walk);
    return health;
}

/* What an etcd writes before anybody asked it for anything: itself as the one member. Users, leases and alarms are a cluster's as much as its keys. */
enum { BUCKET_NAME_BYTES = 16 };
static const struct {
    char name[BUCKET_NAME_BYTES];
    uint64_t at_first;
} buckets_of_clients[] = {{"key", 0},   {"lease", 0},   {"authUsers", 0},      {"authRoles", 0},
                          {"alarm", 0}, {"members", 1}, {"members_removed", 0}};

static bool is_more_than_at_first(const char *name, uint64_t count)
{
    for (size_t i = 0; i < sizeof buckets_of_clients / sizeof buckets_of_clients[0]; i++)
        if (strcmp(buckets_of_clients[i].name, name) == 0)
            return count > buckets_of_clients[i].at_first;
    return false;
}

struct bucket {
    char name[BUCKET_NAME_BYTES]; /* "" for a longer one, which none of those has that are looked for */
    uint64_t page_at, count;      /* its first page, and how many elements that has */
    bool is_leaf;                 /* these are all that it has */
};

/* The root bucket's page holds etcd's buckets by name; a small one lies in there whole, behind the number 0 for its page. */
static bool read_bucket(const struct walk *walk, uint64_t element_at, struct bucket *out)
{
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES], bucket[16];
    uint64_t name_at, name_bytes;

    *out = (struct bucket){.name = ""};
    if (take(walk, element_at, element, sizeof element) != DATA_SOUND)
        return false;
    name_at = element_at + number(element + 4, 4);
    name_bytes = number(element + 8, 4);
    if (name_bytes >= sizeof out->name)
        return true;
    if (take(walk, name_at, (uint8_t *)out->name, name_bytes) != DATA_SOUND ||
        take(walk, name_at + name_bytes, bucket, sizeof bucket) != DATA_SOUND)
        return false;
    out->page_at = number(bucket, 8) == 0 ? name_at + name_bytes + sizeof bucket : number(bucket, 8) * walk->page_bytes;
    if (take(walk, out->page_at, header, sizeof header) != DATA_SOUND)
        return false;
    out->is_leaf = number(header + 8, 2) == PAGE_LEAF;
    out->count = number(header + 10, 2);
    return out->is_leaf || number(header + 8, 2) == PAGE_BRANCH;
}

/* Each bucket is shown to `look` until it has seen enough (TRI_YES). TRI_NO: it saw all of them. */
static enum tri look_into_buckets(const struct walk *walk, uint64_t root,
                                  bool (*look)(void *self, const struct walk *, const struct bucket *), void *self)
{
    uint8_t header[HEADER_BYTES];
    uint64_t at = root * walk->page_bytes;
    struct bucket bucket;

    if (take(walk, at, header, sizeof header) != DATA_SOUND)
        return TRI_UNKNOWN;
    if (number(header + 8, 2) != PAGE_LEAF) /* so many buckets no etcd has */
        return TRI_UNKNOWN;
    for (uint64_t i = 0; i < number(header + 10, 2); i++) {
        if (!read_bucket(walk, at + HEADER_BYTES + i * ELEMENT_BYTES, &bucket))
            return TRI_UNKNOWN;
        if (look(self, walk, &bucket))
            return TRI_YES;
    }
    return TRI_NO;
}

static enum tri look_into_file(const char *path, bool (*look)(void *self, const struct walk *, const struct bucket *), void *self)
{
    struct usher_error err = {0};
    struct walk walk = {.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), .err = &err};
    enum tri result = TRI_UNKNOWN;
    struct meta meta;

    if (walk.fd < 0)
        return result;
    if (find_meta(walk.fd, &meta)) {
        walk.page_bytes = meta.page_bytes;
        result = look_into_buckets(&walk, meta.root, look, self);
    }
    close(walk.fd);
    return result;
}

static bool holds_more_than_at_first(void *self, const struct walk *walk, const struct bucket *bucket)
{
    (void)self;
    (void)walk;
    return is_more_than_at_first(bucket->name, bucket->count);
}

/* -1 with errno: there is none that can be read. */
static int open_database(const char *data_dir)
{
    char path[4096];

    snprintf(path, sizeof path, "%s/member/snap/db", data_dir);
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
}

enum data_health data_pages_read(const char *data_dir, struct deadline deadline, struct usher_error *err)
{
    int fd = open_database(data_dir);
    enum data_health health = DATA_HEALTH_UNKNOWN;

    if (fd < 0) {
        usher_error_errno(err, errno, "the database cannot be opened");
        return health;
    }
    health = bolt_pages_read(fd, deadline, err);
    close(fd);
    return health;
}

enum tri data_holds_keys(const char *data_dir)
{
    struct usher_error err = {0};
    struct walk walk = {.fd = open_database(data_dir), .err = &err};
    struct meta meta;
    struct stat file;
    enum tri has_keys = TRI_UNKNOWN;

    if (walk.fd < 0)
        return errno == ENOENT ? TRI_NO : TRI_UNKNOWN;
    if (fstat(walk.fd, &file) == 0 && S_ISREG(file.st_mode)) {
        if (find_meta(walk.fd, &meta)) {
            walk.page_bytes = meta.page_bytes;
            has_keys = look_into_buckets(&walk, meta.root, holds_more_than_at_first, NULL);
        } else if (file.st_size <= FIRST_PAGES * (off_t)sysconf(_SC_PAGESIZE)) {
            has_keys = TRI_NO;
        }
    }
    close(walk.fd);
    return has_keys;
}

/* The key of element `i`, as text, and where its value begins. */
static bool read_key(const struct walk *walk, const struct bucket *bucket, uint64_t i, char out_key[32], uint64_t *out_value_at)
{
    uint64_t element_at = bucket->page_at + HEADER_BYTES + i * ELEMENT_BYTES, key_at, key_bytes;
    uint8_t element[ELEMENT_BYTES];

    if (take(walk, element_at, element, sizeof element) != DATA_SOUND)
        return false;
    key_at = element_at + number(element + 4, 4);
    key_bytes = number(element + 8, 4);
    if (key_bytes >= 32 || take(walk, key_at, (uint8_t *)out_key, key_bytes) != DATA_SOUND)
        return false;
    out_key[key_bytes] = '\0';
    *out_value_at = key_at + key_bytes;
    return true;
}

/* An alarm has itself for a key, as protobuf: field 1 is the member, field 2 the kind. */
static struct member_id take_corrupt(const char *key)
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

/* "members" and "members_removed" have the IDs for keys, "meta" the index of the last entry that was applied. Stops at what it cannot read. */
static bool take_the_past(void *self, const struct walk *walk, const struct bucket *bucket)
{
    struct database_facts *past = self;
    bool has_members = strcmp(bucket->name, "members") == 0, has_index = strcmp(bucket->name, "meta") == 0;
    bool has_alarms = strcmp(bucket->name, "alarm") == 0;
    uint64_t value_at;
    uint8_t index[8];
    char key[32];

    if (!has_members && !has_index && !has_alarms && strcmp(bucket->name, "members_removed") != 0)
        return false;
    for (uint64_t i = 0; i < bucket->count; i++) {
        if (!bucket->is_leaf || !read_key(walk, bucket, i, key, &value_at))
            return true;
        if (has_index && strcmp(key, "consistent_index") == 0) {
            if (take(walk, value_at, index, sizeof index) != DATA_SOUND)
                return true;
            for (size_t k = 0; k < sizeof index; k++)
                past->applied_index = past->applied_index << 8 | index[k];
        } else if (has_alarms) {
            struct member_id corrupt = take_corrupt(key);
            past->corrupt = member_id_is_known(corrupt) ? corrupt : past->corrupt;
        } else if (!has_index) {
            if (past->known_count == KNOWN_MEMBERS_MAX || !id_from_hex(key, &past->known[past->known_count].value))
                return true;
            past->known_count++;
            past->member_count += has_members ? 1 : 0;
        }
    }
    return false;
}

void data_read_past(const char *data_dir, struct database_facts *out)
{
    struct usher_error err = {0};
    struct walk walk = {.fd = open_database(data_dir), .err = &err};
    struct database_facts past = {0};
    struct meta meta;

    *out = past;
    if (walk.fd < 0)
        return;
    if (find_meta(walk.fd, &meta)) {
        walk.page_bytes = meta.page_bytes;
        if (look_into_buckets(&walk, meta.root, take_the_past, &past) == TRI_NO)
            *out = past;
    }
    close(walk.fd);
}

/* The bucket "cluster" has it under "clusterVersion", as text that ends with the element. */
static bool take_version(void *self, const struct walk *walk, const struct bucket *bucket)
{
    char key[32], *out = self;
    uint8_t element[ELEMENT_BYTES];
    uint64_t value_at, length;

    if (strcmp(bucket->name, "cluster") != 0 || !bucket->is_leaf)
        return false;
    for (uint64_t i = 0; i < bucket->count; i++) {
        if (!read_key(walk, bucket, i, key, &value_at))
            return true;
        if (strcmp(key, "clusterVersion") != 0 ||
            take(walk, bucket->page_at + HEADER_BYTES + i * ELEMENT_BYTES, element, sizeof element) != DATA_SOUND)
            continue;
        length = number(element + 12, 4);
        if (length >= VERSION_BYTES || take(walk, value_at, (uint8_t *)out, length) != DATA_SOUND)
            length = 0;
        out[length] = '\0';
    }
    return true;
}

void data_cluster_version(const char *path, char out[VERSION_BYTES])
{
    char said[VERSION_BYTES] = "";

    (void)look_into_file(path, take_version, said);
    version_text(version_parse(said), out, VERSION_BYTES);
}

static uint64_t big_endian(const uint8_t bytes[8])
{
    uint64_t value = 0;

    for (size_t i = 0; i < 8; i++)
        value = value << 8 | bytes[i];
    return value;
}

/* Reads the first `bytes` of the value of `name` in a bucket of one page. TRI_NO: there is no such key. */
static enum tri read_value(const struct walk *walk, const struct bucket *bucket, const char *name, uint8_t *out, size_t bytes)
{
    uint64_t value_at;
    char key[32];

    if (!bucket->is_leaf)
        return TRI_UNKNOWN;
    for (uint64_t i = 0; i < bucket->count; i++) {
        if (!read_key(walk, bucket, i, key, &value_at))
            return TRI_UNKNOWN;
        if (strcmp(key, name) == 0)
            return take(walk, value_at, out, bytes) == DATA_SOUND ? TRI_YES : TRI_UNKNOWN;
    }
    return TRI_NO;
}

/* The keys of the bucket "key" are revisions, so its last key is the newest. TRI_NO: the bucket is empty. */
static enum tri read_last_revision(const struct walk *walk, const struct bucket *bucket, uint8_t out[8])
{
    uint8_t header[HEADER_BYTES], element[ELEMENT_BYTES];
    uint64_t at = bucket->page_at;

    if (bucket->is_leaf && bucket->count == 0)
        return TRI_NO;
    for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
        uint64_t last;
        if (take(walk, at, header, sizeof header) != DATA_SOUND || number(header + 10, 2) == 0)
            break;
        last = at + HEADER_BYTES + (number(header + 10, 2) - 1) * ELEMENT_BYTES;
        if (take(walk, last, element, sizeof element) != DATA_SOUND)
            break;
        if (number(header + 8, 2) == PAGE_LEAF)
            return take(walk, last + number(element + 4, 4), out, 8) == DATA_SOUND ? TRI_YES : TRI_UNKNOWN;
        if (number(header + 8, 2) != PAGE_BRANCH)
            break;
        at = number(element + 8, 8) * walk->page_bytes;
    }
    return TRI_UNKNOWN;
}

static bool raise_revision(uint64_t *revision, enum tri found, const uint8_t bytes[8])
{
    if (found == TRI_YES && big_endian(bytes) > *revision)
        *revision = big_endian(bytes);
    return found != TRI_UNKNOWN;
}

/* Follows etcd's mvcc store.restore(): a compaction can remove the newest keys, but not their revision. Stops at what it cannot read. */
static bool take_revision(void *self, const struct walk *walk, const struct bucket *bucket)
{
    uint8_t bytes[8] = {0};

    if (strcmp(bucket->name, "key") == 0)
        return !raise_revision(self, read_last_revision(walk, bucket, bytes), bytes);
    return strcmp(bucket->name, "meta") == 0 &&
           !(raise_revision(self, read_value(walk, bucket, "finishedCompactRev", bytes, sizeof bytes), bytes) &&
             raise_revision(self, read_value(walk, bucket, "scheduledCompactRev", bytes, sizeof bytes), bytes));
}

static bool take_auth(void *self, const struct walk *walk, const struct bucket *bucket)
{
    enum tri *is_enabled = self;
    uint8_t value = 0;

    if (strcmp(bucket->name, "auth") != 0)
        return false;
    *is_enabled = read_value(walk, bucket, "authEnabled", &value, 1);
    if (*is_enabled == TRI_YES && value != 1)
        *is_enabled = TRI_NO;
    return true;
}

uint64_t data_file_revision(const char *path)
{
    uint64_t revision = 1;

    return look_into_file(path, take_revision, &revision) == TRI_NO ? revision : 0;
}

enum tri data_file_has_auth(const char *path)
{
    enum tri is_enabled = TRI_NO;

    return look_into_file(path, take_auth, &is_enabled) == TRI_UNKNOWN ? TRI_UNKNOWN : is_enabled;
}

uint64_t data_newest_revision(const char *data_dir)
{
    char path[4096];

    snprintf(path, sizeof path, "%s/member/snap/db", data_dir);
    return data_file_revision(path);
}

bool bolt_extent_read(int fd, struct bolt_extent *out)
{
    struct meta meta;

    if (!find_meta(fd, &meta))
        return false;
    *out = (struct bolt_extent){.transaction = meta.transaction, .bytes = meta.page_count * meta.page_bytes};
    return true;
}
