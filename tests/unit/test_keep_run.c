/* `etcd-usher snapshot` and `etcd-usher verify` as a whole, in a cluster that answers badly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "bolt_bench.h"
#include "fake_world.h"
#include "scratch.h"
#include "usher/operate/admin.h"

enum { VOTERS = 3, SUM_BYTES = 32 };

static const char SUM[] = "0123456789abcdef0123456789abcdef";
static uint8_t database[BOLT_BYTES];
static struct fake_world fake;
static struct admin_command *order;
static struct usher_error err;
static struct key_hash keys[VOTERS]; /* as each says */
static char said[8192], asked[64];   /* lines; who was asked for snapshots and hashes, in this order */
static const char *path;
static bool breaks_off;
static unsigned compactions; /* so many more come in between */

static void say(void *self, const char *line)
{
    size_t length = strlen(said);

    (void)self;
    snprintf(said + length, sizeof said - length, "%s\n", line);
}

static size_t note(const char *address)
{
    snprintf(asked + strlen(asked), sizeof asked - strlen(asked), "%s", address + strlen("http://"));
    return (size_t)(address[strlen("http://")] - '0');
}

static bool wait_for(void *self, struct deadline deadline)
{
    (void)self;
    fake_world_let_pass(deadline_left_ms(deadline));
    return false;
}

static bool snapshot(void *self, const char *address, const struct snapshot_sink *taker, struct deadline deadline,
                     struct usher_error *why)
{
    (void)self;
    (void)deadline;
    note(address);
    return taker->take(taker->self, database, sizeof database, 0, why) &&
           (!breaks_off || usher_error_set(why, "it broke off")) && taker->take(taker->self, SUM, SUM_BYTES, 0, why);
}

static void hash_keys(void *self, const char *address, uint64_t revision, struct deadline deadline,
                      struct key_hash *out)
{
    size_t at = note(address);

    (void)self;
    (void)deadline;
    assert_int_equal(revision, 70);
    *out = keys[at];
    if (compactions > 0 && at == 1) {
        compactions--;
        out->compacted++;
        out->hash++;
    }
}

/* Three voters with the IDs 1 to 3 at http://0 to http://2; the first one leads. */
static int begin(void **state)
{
    if (scratch_make(state) != 0)
        return 1;
    fake_world_init(&fake, *state, VOTERS);
    fake.silence_ms = 3000; /* a person waits */
    fake.world.clock.wait = wait_for;
    fake.world.maintenance.snapshot = snapshot;
    fake.world.maintenance.hash_keys = hash_keys;
    fake.has_own_list = true;
    fake.view.list_from.value = 1;
    for (size_t i = 0; i < VOTERS; i++) {
        fake.view.endpoints[i].revision = 70;
        keys[i] = (struct key_hash){KEYS_HASHED, 0x77, 5};
    }
    order = calloc(1, sizeof *order);
    admin_init(order, &fake.settings, &fake.world, &fake.store);
    order->print = say;
    bolt_give_text(database, "meta", "keys", "data");
    said[0] = asked[0] = '\0';
    breaks_off = false;
    compactions = 0;
    err = (struct usher_error){0};
    path = scratch_path("%s/backup.db", (char *)*state);
    return 0;
}

static int end(void **state)
{
    free(order);
    return scratch_remove(state);
}

static void run(const struct admin_ops *kind, enum usher_exit exit, const char *whom, const char *words)
{
    enum usher_exit result = admin_run(order, kind, &err);

    if (result != exit || strcmp(asked, whom) != 0 || strstr(exit == USHER_EXIT_DONE ? said : err.text, words) == NULL)
        fail_msg("%d, asked %s: %s%s", (int)result, asked, said, err.text);
}

static void name(const char *word) { fake.settings.words[fake.settings.word_count++] = word; }

static void check_file(const char *expected)
{
    char text[64];

    (void)scratch_read(path, text, sizeof text);
    assert_string_equal(text, expected);
}

static void check_snapshot(void)
{
    static char bytes[2 * BOLT_BYTES];

    assert_int_equal(scratch_read(path, bytes, sizeof bytes), sizeof database + SUM_BYTES);
    assert_memory_equal(bytes, database, sizeof database);
    assert_memory_equal(bytes + sizeof database, SUM, SUM_BYTES);
}

/* --- snapshot
 * ----------------------------------------------------------------------------------------------------------------------------
 */
static void a_follower_is_read(void **state)
{
    (void)state;
    scratch_write(path, "old", 3);
    name(path);
    run(&admin_snapshot_ops, USHER_EXIT_DONE, "1", "revision 70 or later");
    check_snapshot();
    assert_non_null(strstr(said, "SHA-256 3031323334353637383961626364656630"));
}

static void what_broke_off_replaces_nothing(void **state)
{
    (void)state;
    scratch_write(path, "old", 3);
    name(path);
    breaks_off = true;
    run(&admin_snapshot_ops, USHER_EXIT_FAILED, "1", "backup.db was not written. Seen: it broke off");
    check_file("old");
    assert_int_equal(scratch_count(*state, "backup"), 1);
}

static void a_word_is_missing_or_wrong(void **state)
{
    (void)state;
    run(&admin_snapshot_ops, USHER_EXIT_USAGE, "", "missing argument FILE");
    name(path);
    name("nobody");
    run(&admin_snapshot_ops, USHER_EXIT_USAGE, "", "no member \"nobody\"");
    fake.settings.words[1] = "1,2";
    run(&admin_snapshot_ops, USHER_EXIT_USAGE, "", "separate several members with spaces");
    fake.settings.words[0] = "save";
    fake.settings.words[1] = path;
    run(&admin_snapshot_ops, USHER_EXIT_USAGE, "", "run `etcd-usher snapshot /");
    assert_false(scratch_exists(path));
}

/* In a moment without a leader nobody is read; when it lasts, the one that a person named. */
static void without_a_quorum(void **state)
{
    int64_t began_ms = monotonic_ms();

    (void)state;
    fake.view.live = LIVE_NO_QUORUM;
    name(path);
    run(&admin_snapshot_ops, USHER_EXIT_TIMEOUT, "", reason_sentence(REASON_SNAPSHOT_NO_QUORUM));
    name("3");
    began_ms = monotonic_ms();
    run(&admin_snapshot_ops, USHER_EXIT_DONE, "2", "the latest writes may be missing");
    assert_true(monotonic_ms() - began_ms >= 10 * 1000);
}

/* A place has a name for each: time, revision and cluster. */
static void a_place_gets_one_more(void **state)
{
    const char *word = scratch_path("file:%s/", (char *)*state);

    for (size_t i = 0; i < VOTERS; i++)
        fake.view.endpoints[i].cluster.value = fake.view.cluster.value;
    name(word);
    run(&admin_snapshot_ops, USHER_EXIT_DONE, "1", "/etcd-20");
    assert_int_equal(scratch_count(*state, "etcd-20"), 1);
    path = scratch_only(*state, "etcd-20");
    check_snapshot();
    assert_non_null(strstr(path, "Z-70-"));
    breaks_off = true;
    fake.view.endpoints[1].revision = 71;
    asked[0] = '\0';
    run(&admin_snapshot_ops, USHER_EXIT_FAILED, "1", ".db was not written. Seen: it broke off");
    assert_int_equal(scratch_count(*state, "etcd-20"), 1);
}

static void one_line_of_json(void **state)
{
    const char *word = scratch_path("file:%s/x.db", (char *)*state);

    fake.settings.output = STATUS_OUTPUT_JSON;
    name(word);
    run(&admin_snapshot_ops, USHER_EXIT_DONE, "1", "/x.db\",\"time\":\"20");
    assert_int_equal(strlen(said), strcspn(said, "\n") + 1);
    assert_non_null(strstr(said, ",\"revision\":70,\"bytes\":24608,\"sha256\":\"3031323334353637383961626364656630"));
    assert_non_null(strstr(said, ",\"member\":\"2\""));
    asked[0] = '\0';
    run(&admin_snapshot_ops, USHER_EXIT_FAILED, "1", "x.db already exists");
    asked[0] = '\0';
    fake.settings.words[0] = "s3:/bucket";
    run(&admin_snapshot_ops, USHER_EXIT_USAGE, "", "must be followed by two slashes");
}

/* --- verify
 * ------------------------------------------------------------------------------------------------------------------------------
 */
/* A forgotten --endpoints looks like a lost quorum: who was asked tells them apart. */
static void who_was_asked_is_named(void **state)
{
    (void)state;
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoints[0].state = ENDPOINT_UNREACHABLE;
    snprintf(fake.view.endpoints[0].problem, sizeof fake.view.endpoints[0].problem, "nobody listens");
    run(&admin_verify_ops, USHER_EXIT_TIMEOUT, "", "nothing was changed. Seen: http://0: unreachable");
    assert_non_null(strstr(err.text, "(nobody listens)"));
    assert_non_null(strstr(said, "  http://0: unreachable"));
}

static void the_leader_reads_its_keys_last(void **state)
{
    (void)state;
    run(&admin_verify_ops, USHER_EXIT_DONE, "120", "all voters hold the same keys");
}

static void a_compaction_in_between_is_no_difference(void **state)
{
    (void)state;
    compactions = 2;
    run(&admin_verify_ops, USHER_EXIT_DONE, "120120120", "all voters hold the same keys");
    asked[0] = '\0';
    compactions = 1000;
    run(&admin_verify_ops, USHER_EXIT_FAILED, "120120120120120", "were not compared");
}

static void who_differs_is_named(void **state)
{
    (void)state;
    keys[2].hash = 0x99;
    run(&admin_verify_ops, USHER_EXIT_REFUSED, "120", reason_sentence(REASON_VERIFY_ONE_DIFFERS));
    assert_non_null(strstr(err.text, "(3, http://2)"));
    assert_non_null(strstr(said, "00000099 differs"));
}

/* The others are compared all the same: what differs among them is worse. */
static void one_is_silent(void **state)
{
    (void)state;
    fake.view.endpoints[1].state = ENDPOINT_UNREACHABLE;
    fake.view.endpoints[1].member.value = 0;
    run(&admin_verify_ops, USHER_EXIT_TIMEOUT, "20", reason_sentence(REASON_VERIFY_SILENT));
    assert_non_null(strstr(said, "waiting: "));
    assert_non_null(strstr(said, reason_sentence(REASON_VERIFY_SILENT)));
    asked[0] = '\0';
    keys[2].hash = 0x99;
    run(&admin_verify_ops, USHER_EXIT_REFUSED, "20", reason_sentence(REASON_VERIFY_KEYS_DIFFER));
}

static void an_old_etcd_cannot_be_asked(void **state)
{
    (void)state;
    for (size_t i = 0; i < VOTERS; i++)
        keys[i] = (struct key_hash){.answer = KEYS_NOT_OFFERED};
    run(&admin_verify_ops, USHER_EXIT_FAILED, "120", "the keys were not compared");
    assert_null(strstr(said, "the same keys"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_follower_is_read, begin, end),
        cmocka_unit_test_setup_teardown(what_broke_off_replaces_nothing, begin, end),
        cmocka_unit_test_setup_teardown(a_word_is_missing_or_wrong, begin, end),
        cmocka_unit_test_setup_teardown(without_a_quorum, begin, end),
        cmocka_unit_test_setup_teardown(a_place_gets_one_more, begin, end),
        cmocka_unit_test_setup_teardown(one_line_of_json, begin, end),
        cmocka_unit_test_setup_teardown(who_was_asked_is_named, begin, end),
        cmocka_unit_test_setup_teardown(the_leader_reads_its_keys_last, begin, end),
        cmocka_unit_test_setup_teardown(a_compaction_in_between_is_no_difference, begin, end),
        cmocka_unit_test_setup_teardown(who_differs_is_named, begin, end),
        cmocka_unit_test_setup_teardown(one_is_silent, begin, end),
        cmocka_unit_test_setup_teardown(an_old_etcd_cannot_be_asked, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
