/* `etcd-usher import-v2` end to end, against a small fake etcd. The import is killed at each call, and the response to
 * each call is lost once. */
#include <inttypes.h>
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/admin/admin.h"
#include "usher/import/entry_points.h"
#include "usher/util/base64.h"

enum { VOTERS = 3, KEYS_MAX = 512, TEXT_BYTES = 96, V2_KEY_COUNT = 130 /* three batches */ };

struct pair {
    char key[TEXT_BYTES], value[TEXT_BYTES];
    uint64_t revision;
};

struct store { /* sorted by key */
    struct pair pairs[KEYS_MAX];
    size_t count;
    uint64_t revision;
};

static struct fake_world fake;
static struct store v2, v3;
static unsigned calls, fails_at; /* the number of the call that fails, from 1; 0 = none */
static bool takes_over;          /* another run starts right after this one */
static bool kills;               /* the run is killed at that call; otherwise only the response is lost */
static bool was_killed;
static void (*on_wait)(void); /* called each time the import waits */
static unsigned waits;
static struct usher_error err;
static char output[8192];

/* -- The v2 and v3 stores -- */
static struct pair *find(struct store *store, const char *key)
{
    for (size_t i = 0; i < store->count; i++)
        if (strcmp(store->pairs[i].key, key) == 0)
            return &store->pairs[i];
    return NULL;
}

static int compare(const void *a, const void *b)
{
    return strcmp(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

static void put(struct store *store, const char *key, const char *value)
{
    struct pair *pair = find(store, key);

    if (pair == NULL) {
        assert_true(store->count < KEYS_MAX);
        pair = &store->pairs[store->count++];
    }
    snprintf(pair->key, TEXT_BYTES, "%s", key);
    snprintf(pair->value, TEXT_BYTES, "%s", value);
    pair->revision = store->revision;
    qsort(store->pairs, store->count, sizeof store->pairs[0], compare);
}

/* An empty `end` deletes only `key`. */
static void drop(struct store *store, const char *key, const char *end)
{
    size_t kept = 0;

    for (size_t i = 0; i < store->count; i++) {
        const char *at = store->pairs[i].key;
        if (end[0] == '\0' ? strcmp(at, key) != 0 : strcmp(at, key) < 0 || strcmp(at, end) >= 0)
            store->pairs[kept++] = store->pairs[i];
    }
    store->count = kept;
}

static void write_v2(const char *key, const char *value)
{
    v2.revision++;
    put(&v2, key, value);
}

static void write_v3(const char *key, const char *value)
{
    v3.revision++;
    put(&v3, key, value);
}

/* -- The fake etcd API -- */
static const char *decoded(const json_t *object, const char *name, char out[TEXT_BYTES])
{
    const json_t *value = json_object_get(object, name);
    int count = json_is_string(value)
                    ? base64_read(json_string_value(value), json_string_length(value), (unsigned char *)out)
                    : 0;

    assert_true(count >= 0 && count < TEXT_BYTES);
    out[count] = '\0';
    return out;
}

static json_t *encoded(const char *text)
{
    struct bounded_text out;
    json_t *value;

    bounded_text_init(&out, (size_t)2 * TEXT_BYTES);
    assert_true(base64_add(&out, text, strlen(text)));
    value = json_string(bounded_text_c(&out));
    bounded_text_done(&out);
    return value;
}

static json_t *pair_to_json(const struct pair *pair)
{
    return json_pack("{s:o, s:o, s:o}", "key", encoded(pair->key), "value", encoded(pair->value), "mod_revision",
                     json_sprintf("%" PRIu64, pair->revision));
}

static json_t *range(const json_t *request)
{
    char key[TEXT_BYTES], end[TEXT_BYTES];
    const char *limit = json_string_value(json_object_get(request, "limit"));
    size_t most = limit != NULL ? strtoul(limit, NULL, 10) : KEYS_MAX;
    json_t *found = json_array();

    (void)decoded(request, "key", key);
    (void)decoded(request, "range_end", end);
    for (size_t i = 0; i < v3.count; i++) {
        const char *at = v3.pairs[i].key;
        if ((end[0] == '\0' ? strcmp(at, key) == 0 : strcmp(at, key) >= 0 && strcmp(at, end) < 0) &&
            json_array_size(found) < most)
            json_array_append_new(found, pair_to_json(&v3.pairs[i]));
    }
    return json_pack("{s:o}", "kvs", found);
}

static bool holds(const json_t *condition)
{
    char key[TEXT_BYTES], value[TEXT_BYTES];
    const struct pair *pair = find(&v3, decoded(condition, "key", key));
    const char *revision = json_string_value(json_object_get(condition, "mod_revision"));

    if (strcmp(json_string_value(json_object_get(condition, "target")), "VALUE") == 0)
        return pair != NULL && strcmp(pair->value, decoded(condition, "value", value)) == 0;
    return (pair != NULL ? pair->revision : 0) == strtoull(revision, NULL, 10);
}

static json_t *take_step(const json_t *step)
{
    const json_t *request = json_object_get(step, "request_put");
    char key[TEXT_BYTES], other[TEXT_BYTES];

    if (request != NULL)
        put(&v3, decoded(request, "key", key), decoded(request, "value", other));
    else if ((request = json_object_get(step, "request_delete_range")) != NULL)
        drop(&v3, decoded(request, "key", key), decoded(request, "range_end", other));
    else
        return json_pack("{s:o}", "response_range", range(json_object_get(step, "request_range")));
    return json_object();
}

static json_t *transaction(const json_t *request)
{
    const json_t *part, *steps = json_object_get(request, "success");
    json_t *responses = json_array();
    bool is_done = true;
    size_t i;

    json_array_foreach (json_object_get(request, "compare"), i, part)
        is_done &= holds(part);
    assert_true(i <= 128 && json_array_size(steps) <= 128); /* etcd's --max-txn-ops */
    v3.revision += is_done && json_array_size(steps) > 0 ? 1 : 0;
    if (is_done)
        json_array_foreach (steps, i, part)
            json_array_append_new(responses, take_step(part));
    return json_pack("{s:{s:o}, s:b, s:o}", "header", "revision", json_sprintf("%" PRIu64, v3.revision), "succeeded",
                     is_done, "responses", responses);
}

static json_t *tree(void)
{
    json_t *nodes = json_array();

    for (size_t i = 0; i < v2.count; i++)
        json_array_append_new(nodes, json_pack("{s:s, s:s, s:I}", "key", v2.pairs[i].key, "value", v2.pairs[i].value,
                                               "modifiedIndex", (json_int_t)v2.pairs[i].revision));
    return json_pack("{s:{s:b, s:o}}", "node", "dir", true, "nodes", nodes);
}

static json_t *answer_to(const char *path, const char *body, long *status)
{
    json_t *request = body == NULL ? NULL : json_loads(body, 0, NULL), *answer = NULL;

    *status = 200;
    if (strncmp(path, "/v2/keys/_", 10) == 0) {
        *status = 404;
        answer = json_pack("{s:i, s:s, s:I}", "errorCode", 100, "message", "Key not found", "index",
                           (json_int_t)v2.revision);
    } else if (strncmp(path, "/v2/keys/?", 10) == 0) {
        answer = tree();
    } else if (strcmp(path, "/v3/kv/range") == 0) {
        answer = range(request);
    } else if (strcmp(path, "/v3/kv/txn") == 0) {
        answer = transaction(request);
    }
    json_decref(request);
    assert_non_null(answer);
    return answer;
}

static void handle_request(void *self, const char *address, const char *path, const char *body,
                           struct deadline deadline, struct plain_response *out)
{
    bool is_lost = ++calls == fails_at;
    json_t *answer;
    char *text;

    (void)self;
    (void)address;
    (void)deadline;
    bounded_text_init(&out->text, 1024 * 1024);
    out->status = 0;
    if (was_killed)
        return;
    if (takes_over && find(&v3, "etcd-usher/import-v2") != NULL) {
        takes_over = false;
        write_v3("etcd-usher/import-v2", "");
    }
    answer = answer_to(path, body, &out->status);
    text = json_dumps(answer, JSON_COMPACT);
    if (is_lost) {
        was_killed = kills;
        out->status = 0;
        if (out->take_piece != NULL) /* the connection breaks in the middle of the keys */
            assert_true(out->take_piece(out->self, text, strlen(text) / 2));
    } else if (out->take_piece != NULL && out->status == 200) {
        assert_true(out->take_piece(out->self, text, strlen(text)));
    } else {
        assert_true(bounded_text_add_c(&out->text, text));
    }
    free(text);
    json_decref(answer);
}

/* -- Running the import -- */
static void print_line(void *self, const char *line)
{
    size_t length = strlen(output);

    (void)self;
    snprintf(output + length, sizeof output - length, "%s\n", line);
}

static bool wait_for(void *self, struct deadline deadline)
{
    (void)self;
    waits++;
    fake_clock_advance(deadline_left_ms(deadline));
    if (on_wait != NULL)
        on_wait();
    return false;
}

static bool is_stopping(void *self)
{
    (void)self;
    return was_killed;
}

static enum usher_exit run(bool writers_moved)
{
    struct admin_command *command = calloc(1, sizeof *command);
    enum usher_exit result;

    assert_non_null(command);
    output[0] = '\0';
    calls = waits = 0;
    was_killed = false;
    err = (struct usher_error){0};
    fake.settings.writers_moved = writers_moved;
    admin_init(command, &fake.settings, &fake.world, &fake.store);
    command->print = print_line;
    result = admin_run(command, &admin_import_v2_ops, &err);
    free(command);
    return result;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return 1;
    fake_world_init(&fake, *state, VOTERS);
    fake.world.clock.wait = wait_for;
    fake.world.clock.is_stopping = is_stopping;
    fake.world.maintenance.raw_request = handle_request;
    for (size_t i = 0; i < VOTERS; i++)
        fake.view.endpoints[i].raft_index = 70;
    fails_at = 0;
    kills = takes_over = false;
    on_wait = NULL;
    return 0;
}

/* Fills v2 with many keys, and v3 with two. */
static void fill(void)
{
    v2 = v3 = (struct store){.revision = 1};
    for (int i = 0; i < V2_KEY_COUNT; i++) {
        char key[TEXT_BYTES];
        snprintf(key, sizeof key, "/%03d", i);
        write_v2(key, key + 1);
    }
    write_v3("/005", "005");
    write_v3("of v3", "stays");
}

static void assert_imported(const char *when)
{
    size_t records = 0;

    for (size_t i = 0; i < v3.count; i++)
        records += strncmp(v3.pairs[i].key, "etcd-usher/imported-v2/", 23) == 0 ? 1 : 0;
    if (v3.count - records != v2.count + 1 || find(&v3, "of v3") == NULL)
        fail_msg("%s: v3 has %zu keys, v2 %zu: %s%s", when, v3.count, v2.count, output, err.text);
    for (size_t i = 0; i < v2.count; i++) {
        const struct pair *pair = find(&v3, v2.pairs[i].key);
        if (pair == NULL || strcmp(pair->value, v2.pairs[i].value) != 0)
            fail_msg("%s: %s is %s: %s%s", when, v2.pairs[i].key, pair == NULL ? "missing" : pair->value, output,
                     err.text);
    }
}

static void a_run_killed_at_any_call_can_be_resumed(void **state)
{
    unsigned last;

    (void)state;
    fill();
    assert_int_equal(run(true), USHER_EXIT_DONE);
    assert_imported("undisturbed");
    assert_non_null(strstr(output, "130 are identical in v3"));
    last = calls;
    assert_true(last > 10);
    for (unsigned at = 1; at < last; at++) {
        char when[32];
        snprintf(when, sizeof when, "killed at call %u", at);
        fill();
        fails_at = at;
        kills = true;
        (void)run(at % 2 == 0);
        fails_at = 0;
        write_v2("/001", "changed meanwhile");
        write_v2("/new", "new");
        drop(&v2, "/002", "");
        if (run(true) != USHER_EXIT_DONE)
            fail_msg("%s: %s", when, err.text);
        assert_imported(when);
    }
}

static void any_response_may_be_lost_once(void **state)
{
    (void)state;
    for (unsigned at = 1; at < 40; at++) {
        char when[32];
        snprintf(when, sizeof when, "answer %u is lost", at);
        fill();
        fails_at = at;
        if (run(true) != USHER_EXIT_DONE)
            fail_msg("%s: %s", when, err.text);
        assert_imported(when);
    }
}

/* Makes another change in v2 or v3 every second. */
static void change(void)
{
    switch (waits) {
    case 1:
        write_v2("/001", "changed");
        drop(&v2, "/002", "");
        break;
    case 2: write_v3("/003", "v3 has it now"); break;
    case 3:
        drop(&v2, "/003", "");
        v2.revision++;
        break;
    case 4:
        assert_null(find(&v3, "/002"));
        assert_string_equal(find(&v3, "/001")->value, "changed");
        assert_string_equal(find(&v3, "/003")->value, "v3 has it now");
        drop(&v2, "/0", "/1"); /* a client deletes most keys */
        v2.revision++;
        break;
    default: break;
    }
}

static void changes_are_followed(void **state)
{
    (void)state;
    fill();
    on_wait = change;
    assert_int_equal(run(false), USHER_EXIT_REFUSED);
    assert_non_null(strstr(err.text, reason_sentence(REASON_IMPORT_MOST_GONE)));
    assert_non_null(find(&v3, "/050"));
    on_wait = NULL;
    assert_int_equal(run(true), USHER_EXIT_DONE);
    assert_non_null(find(&v3, "/050"));
    assert_null(find(&v3, "etcd-usher/import-v2"));
}

/* Deletes few enough keys at a time to look like a client's ordinary deletions. */
static void clean_up_slowly(void)
{
    for (int i = 0; i < 5 && v2.count > 0; i++)
        drop(&v2, v2.pairs[0].key, "");
    v2.revision++;
    was_killed = v2.count == 0 && waits > 2 * V2_KEY_COUNT / 5;
}

static void a_completed_import_is_not_repeated(void **state)
{
    uint64_t revision;

    (void)state;
    fill();
    assert_int_equal(run(true), USHER_EXIT_DONE);
    drop(&v3, "/007", "");
    drop(&v2, "/008", "");
    v2.revision++;
    revision = v3.revision;
    for (int writers_moved = 0; writers_moved < 2; writers_moved++) {
        assert_int_equal(run(writers_moved), USHER_EXIT_DONE);
        assert_non_null(strstr(output, "already complete"));
    }
    write_v2("/late", "write");
    assert_int_equal(run(true), USHER_EXIT_REFUSED);
    assert_non_null(strstr(err.text, "a client has written through the v2 API since"));
    assert_int_equal(v3.revision, revision);
}

/* Older releases left no record of completion. The import is started again, and then the keys in v2 are deleted. */
static void a_restarted_import_keeps_keys_that_v3_clients_own(void **state)
{
    size_t before;

    (void)state;
    fill();
    assert_int_equal(run(true), USHER_EXIT_DONE);
    drop(&v3, "etcd-usher/imported-v2/", "etcd-usher/imported-v20");
    before = v3.count;
    on_wait = clean_up_slowly;
    assert_int_equal(run(false), USHER_EXIT_TIMEOUT);
    assert_int_equal(v2.count, 0);
    assert_non_null(strstr(output, "keys that v3 clients wrote were kept"));
    drop(&v3, "etcd-usher/import-v2", "etcd-usher/import-v20");
    assert_int_equal(v3.count, before);
}

static void nothing_is_written_if_one_key_conflicts(void **state)
{
    size_t before;

    (void)state;
    fill();
    write_v3("/100", "another");
    before = v3.count;
    assert_int_equal(run(true), USHER_EXIT_REFUSED);
    assert_non_null(strstr(err.text, "/100"));
    assert_int_equal(v3.count, before);
}

/* Another run starts after this one has read the keys. */
static void take_over(void)
{
    if (waits == 1)
        write_v3("etcd-usher/import-v2", "");
    write_v2("/001", "later");
}

static void a_superseded_run_stops_writing(void **state)
{
    (void)state;
    fill();
    on_wait = take_over;
    assert_int_equal(run(false), USHER_EXIT_DONE);
    assert_non_null(strstr(output, "has taken over this import"));
    assert_string_equal(find(&v3, "/001")->value, "001");
}

static void a_run_can_be_superseded_before_its_first_write(void **state)
{
    (void)state;
    fill();
    takes_over = true;
    assert_int_equal(run(false), USHER_EXIT_DONE);
    assert_non_null(strstr(output, "has taken over this import"));
    assert_non_null(strstr(output, "found 130 v2 keys"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_run_killed_at_any_call_can_be_resumed, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(any_response_may_be_lost_once, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(changes_are_followed, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_completed_import_is_not_repeated, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_restarted_import_keeps_keys_that_v3_clients_own, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(nothing_is_written_if_one_key_conflicts, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_superseded_run_stops_writing, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_run_can_be_superseded_before_its_first_write, set_up, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
