/* Makes the plan of `etcd-usher undelete`, and writes it to etcd, one batch of keys at a time. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "undelete_parts.h"
#include "usher/util/atomic_file.h"
#include "usher/util/json_fields.h"
#include "usher/util/temporary_file.h"

enum { BATCH_BYTES = 512 * 1024 };

static struct byte_view key_of(const struct undelete *run, const struct undelete_key *key)
{
    return (struct byte_view){(const uint8_t *)bounded_text_c(&run->batch_bytes) + key->offset, key->key_bytes};
}

static struct byte_view value_of(const struct undelete *run, const struct undelete_key *key)
{
    return (struct byte_view){key_of(run, key).at + key->key_bytes, key->value_bytes};
}

static bool is_agent_key(struct byte_view key)
{
    return key.bytes >= strlen(UNDELETE_AGENT_PREFIX) &&
           memcmp(key.at, UNDELETE_AGENT_PREFIX, strlen(UNDELETE_AGENT_PREFIX)) == 0;
}

/* --- Comparing keys with the cluster --- */
static bool judge(struct undelete *run, struct undelete_key *key, const json_t *response, struct usher_error *err)
{
    const json_t *range = json_object_get(response, "response_range");
    const json_t *found = json_array_get(json_object_get(range, "kvs"), 0);
    struct bounded_text buffer USHER_CLEANUP(bounded_text_done) = {.max_bytes = UNDELETE_BUFFER_BYTES};
    struct byte_view value = undelete_read_bytes(found, "value", &buffer);
    struct undelete_facts facts = {
        .overwrites = run->admin->settings->history.overwrites,
        .is_agent_key = is_agent_key(key_of(run, key)) && !is_agent_key(run->selected),
        .exists = found != NULL ? TRI_YES : TRI_NO,
        .revision = (uint64_t)undelete_read_number(found, "mod_revision"),
        .is_identical = undelete_read_number(found, "lease") == key->lease && value.bytes == key->value_bytes &&
                        memcmp(value.at, value_of(run, key).at, value.bytes) == 0,
        .is_lease_live = key->lease == 0 ? TRI_YES : TRI_UNKNOWN,
        .is_planned = run->is_writing,
        .planned_revision = key->revision,
    };

    if (range == NULL || buffer.overflowed)
        return usher_error_set(err, "etcd's response to a transaction is incomplete");
    if (undelete_decide(&facts) == UNDELETE_UNKNOWN)
        facts.is_lease_live = undelete_is_lease_live(run, key->lease, err);
    key->verdict = undelete_decide(&facts);
    key->revision = facts.revision;
    return key->verdict != UNDELETE_UNKNOWN;
}

/* Reads the keys from the cluster, and decides those that are still open. */
static enum undelete_outcome examine(struct undelete *run, struct undelete_key *keys, size_t count,
                                     struct usher_error *err)
{
    struct bounded_text request = {.max_bytes = UNDELETE_BUFFER_BYTES};
    json_t *reply = NULL;
    enum undelete_outcome outcome;

    for (size_t i = 0; i < count; i++) {
        (void)bounded_text_add_c(&request, i == 0 ? "{\"success\":[" : "}},");
        undelete_add_bytes(&request, "{\"request_range\":{\"key\":", key_of(run, &keys[i]));
    }
    (void)bounded_text_add_c(&request, "}}]}");
    outcome = undelete_call(run, "/v3/kv/txn", &request, count > 1, &reply, err);
    for (size_t i = 0; i < count && outcome == OUTCOME_OK; i++)
        if ((!run->is_writing || undelete_is_write(keys[i].verdict)) &&
            !judge(run, &keys[i], json_array_get(json_object_get(reply, "responses"), i), err))
            outcome = OUTCOME_FAILED;
    json_decref(reply);
    return outcome;
}

/* --- Writing keys --- */
/* Returns the number of puts. Each requires that its key is unchanged since the plan. */
static size_t build_transaction(const struct undelete *run, const struct undelete_key *keys, size_t count,
                                struct bounded_text *out)
{
    size_t compares = 0, puts = 0;

    for (size_t i = 0; i < count; i++)
        if (undelete_is_write(keys[i].verdict)) {
            (void)bounded_text_add_c(out, compares++ == 0 ? "{\"compare\":[" : ",");
            undelete_add_bytes(out, "{\"target\":\"MOD\",\"key\":", key_of(run, &keys[i]));
            (void)bounded_text_printf(out, ",\"mod_revision\":\"%" PRIu64 "\"}", keys[i].revision);
        }
    for (size_t i = 0; i < count; i++)
        if (undelete_is_write(keys[i].verdict)) {
            (void)bounded_text_add_c(out, puts++ == 0 ? "],\"success\":[" : ",");
            undelete_add_bytes(out, "{\"request_put\":{\"key\":", key_of(run, &keys[i]));
            undelete_add_bytes(out, ",\"value\":", value_of(run, &keys[i]));
            (void)bounded_text_printf(out, ",\"lease\":\"%" PRId64 "\"}}", keys[i].lease);
        }
    if (puts > 0)
        (void)bounded_text_add_c(out, "]}");
    return puts;
}

/* A transaction fails if a client changed a key, a lease expired, or an earlier attempt succeeded without a response.
 * Examining the keys again tells these apart, and the next transaction has only the remaining keys. */
static enum undelete_outcome commit(struct undelete *run, struct undelete_key *keys, size_t count,
                                    struct usher_error *err)
{
    for (;;) {
        struct bounded_text request = {.max_bytes = UNDELETE_BUFFER_BYTES};
        json_t *reply = NULL;
        enum undelete_outcome outcome;
        bool has_succeeded;

        if (build_transaction(run, keys, count, &request) == 0)
            return OUTCOME_OK;
        outcome = undelete_call(run, "/v3/kv/txn", &request, false, &reply, err);
        has_succeeded = json_is_true(json_object_get(reply, "succeeded"));
        json_decref(reply);
        if (has_succeeded || (outcome != OUTCOME_OK && outcome != OUTCOME_NO_LEASE))
            return outcome;
        if (outcome == OUTCOME_NO_LEASE)
            memset(run->leases, 0, sizeof run->leases);
        outcome = examine(run, keys, count, err);
        if (outcome != OUTCOME_OK)
            return outcome;
    }
}

/* --- Batches --- */
static bool fail_with_file(const struct undelete *run, struct usher_error *err)
{
    usher_error_errno(err, errno, "cannot use a temporary file in %s", run->directory);
    return usher_error_next(err, "choose another directory with --data-dir");
}

static bool save(struct undelete *run, struct undelete_key key, struct usher_error *err)
{
    run->planned[key.verdict]++;
    if (key.verdict == UNDELETE_IDENTICAL)
        return true;
    if (undelete_is_write(key.verdict))
        run->growth_bytes += undelete_database_bytes(key.key_bytes + key.value_bytes);
    else
        key.value_bytes = 0;
    return (fwrite(&key, sizeof key, 1, run->plan) == 1 &&
            fwrite(key_of(run, &key).at, key.key_bytes + key.value_bytes, 1, run->plan) == 1) ||
           fail_with_file(run, err);
}

static bool finish(struct undelete *run, const struct undelete_key *key, struct usher_error *err)
{
    enum undelete_verdict verdict = key->verdict;

    if (!run->is_writing)
        return save(run, *key, err);
    if (verdict != UNDELETE_IDENTICAL && !undelete_is_write(verdict))
        undelete_list(run, verdict, key_of(run, key));
    run->results[verdict]++;
    return true;
}

/* etcd does not report its limits, so a batch is halved until etcd accepts it. */
static bool flush(struct undelete *run, struct usher_error *err)
{
    const struct atomic_file file = {.fd = fileno(run->plan), .path = run->directory};
    size_t step = run->operations_max, at = 0;

    if (!run->is_writing && !atomic_file_has_space(&file, run->batch_bytes.length_bytes, err))
        return usher_error_next(err, "%schoose another directory with --data-dir",
                                err->message.next_bytes ? ", or " : "");
    while (at < run->batch_count) {
        size_t count = step < run->batch_count - at ? step : run->batch_count - at;
        struct undelete_key *keys = &run->batch[at];
        enum undelete_outcome outcome =
            run->is_writing ? commit(run, keys, count, err) : examine(run, keys, count, err);

        if (outcome == OUTCOME_TOO_LARGE && count == 1) {
            run->batch[at].verdict = UNDELETE_TOO_LARGE;
        } else if (outcome != OUTCOME_OK) {
            if (outcome == OUTCOME_FAILED || count == 1)
                return false;
            step = count / 2;
            run->operations_max = outcome == OUTCOME_TOO_MANY ? step : run->operations_max;
            continue;
        }
        for (; count > 0; count--)
            if (!finish(run, &run->batch[at++], err))
                return false;
        undelete_note_progress(run);
    }
    run->batch_count = 0;
    bounded_text_reset(&run->batch_bytes);
    return true;
}

static bool add(struct undelete *run, struct undelete_key key, const void *name, const void *value,
                struct usher_error *err)
{
    if ((run->batch_count == UNDELETE_BATCH_KEYS ||
         run->batch_bytes.length_bytes + key.key_bytes + key.value_bytes > BATCH_BYTES) &&
        !flush(run, err))
        return false;
    key.offset = run->batch_bytes.length_bytes;
    run->batch[run->batch_count++] = key;
    return (bounded_text_add(&run->batch_bytes, name, key.key_bytes) &&
            (key.value_bytes == 0 || bounded_text_add(&run->batch_bytes, value, key.value_bytes))) ||
           usher_error_set(err, "not enough memory for a value of %zu bytes", key.value_bytes);
}

/* --- The plan --- */
bool undelete_plan_begin(struct undelete *run, struct usher_error *err)
{
    int fd;

    memset(run->planned, 0, sizeof run->planned);
    run->growth_bytes = run->deleted_count = run->batch_count = 0;
    run->operations_max = UNDELETE_BATCH_KEYS;
    bounded_text_done(&run->batch_bytes);
    bounded_text_init(&run->batch_bytes, UNDELETE_BUFFER_BYTES);
    if (run->plan != NULL)
        (void)fclose(run->plan);
    fd = temporary_file_open(run->directory);
    run->plan = fd >= 0 ? fdopen(fd, "w+") : NULL;
    if (run->plan != NULL)
        return true;
    fail_with_file(run, err);
    if (fd >= 0)
        close(fd);
    return false;
}

bool undelete_plan_skip(struct undelete *run, struct byte_view key, struct usher_error *err)
{
    const struct undelete_key skipped = {.verdict = UNDELETE_TOO_LARGE, .key_bytes = key.bytes};

    run->planned[UNDELETE_TOO_LARGE]++;
    return (fwrite(&skipped, sizeof skipped, 1, run->plan) == 1 && fwrite(key.at, key.bytes, 1, run->plan) == 1) ||
           fail_with_file(run, err);
}

bool undelete_plan_add(struct undelete *run, const struct change *put, struct usher_error *err)
{
    struct undelete_key key = {.lease = put->lease, .key_bytes = put->key.bytes, .value_bytes = put->value.bytes};

    if (key.key_bytes + key.value_bytes > UNDELETE_BUFFER_BYTES / 4 * 3) /* a request has them in base64 */
        return undelete_plan_skip(run, put->key, err);
    return add(run, key, put->key.at, put->value.at, err);
}

bool undelete_plan_end(struct undelete *run, struct usher_error *err)
{
    return flush(run, err) && (fflush(run->plan) == 0 || fail_with_file(run, err));
}

static bool read_plan(struct undelete *run, struct usher_error *err)
{
    struct undelete_key key;
    bool is_read = fseek(run->plan, 0, SEEK_SET) == 0 || fail_with_file(run, err);

    while (is_read && fread(&key, sizeof key, 1, run->plan) == 1) {
        size_t bytes = key.key_bytes + key.value_bytes;
        uint8_t *data = bytes <= UNDELETE_BUFFER_BYTES ? malloc(bytes) : NULL;

        if (data == NULL || fread(data, bytes, 1, run->plan) != 1)
            is_read = fail_with_file(run, err);
        else if (!run->is_writing)
            undelete_list(run, key.verdict, (struct byte_view){data, key.key_bytes});
        else if (undelete_is_write(key.verdict))
            is_read = add(run, key, data, data + key.key_bytes, err);
        free(data);
    }
    return is_read && (ferror(run->plan) == 0 || fail_with_file(run, err));
}

bool undelete_plan_show(struct undelete *run, struct usher_error *err) { return read_plan(run, err); }

bool undelete_plan_write(struct undelete *run, struct usher_error *err)
{
    run->is_writing = true;
    undelete_note_progress(run);
    return read_plan(run, err) && flush(run, err);
}
