/* An etcd that should run and does not: when its data is read, and what is said about it. What follows is in
 * test_damage_decision.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/core/join/plan.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/util/text_file.h"

static struct fake_world fake;
static struct sidecar sidecar;
static enum data_health health;
static unsigned reads;

static enum data_health read_data(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err)
{
    (void)wal_dir;
    (void)deadline;
    assert_string_equal(data_dir, fake.settings.data_dir);
    reads++;
    usher_error_set(err, "page 7");
    return health;
}

/* Its WAL is of a cluster that nobody answers for: nobody can spare this data. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    scratch_lay_member(fake.settings.data_dir);
    fake.world.host.check_data = read_data;
    sidecar.usher.facts.wal.state = WAL_IDS;
    sidecar.iteration.plan = PLAN_START;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_NO};
    health = DATA_DAMAGED;
    reads = 0;
    return 0;
}

static void turns(int seconds)
{
    for (int i = 0; i < seconds; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_data);
}

static void damage_is_told_once(void **state)
{
    (void)state;
    turns(20); /* it may replay a long log */
    assert_int_equal(reads, 0);
    turns(60);
    assert_int_equal(reads, 1);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "EtcdDoesNotComeUp");
    assert_non_null(strstr(fake.last_event_text, ". Seen: page 7. Next: "));
    assert_int_equal(sidecar.last.reason, REASON_DATA_DAMAGED_WAIT);
}

static void the_next_silence_is_another_one(void **state)
{
    (void)state;
    turns(30);
    sidecar.iteration.own.answered = true;
    turns(1);
    sidecar.iteration.own.answered = false;
    turns(20);
    assert_int_equal(reads, 1);
    turns(10);
    assert_true(reads == 2 && fake.events == 2);
}

static void sound_data_and_a_pod_that_ends_are_no_news(void **state)
{
    (void)state;
    health = DATA_INTACT;
    turns(60);
    assert_int_equal(reads, 1);
    sidecar.iteration.is_stopping = true;
    turns(60);
    assert_true(reads == 1 && fake.events == 0);
}

static void leave(const char *name, const char *text)
{
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/%s", fake.settings.plan_dir, name);
    assert_true(text_file_write(path, text, strlen(text), 0644, false, NULL));
}

/* Its log may be in a container that is gone: what it said last is quoted, and again when that changes. */
static void its_last_words_are_told(void **state)
{
    (void)state;
    health = DATA_INTACT;
    leave(ETCD_END_FILE,
          "{\"level\":\"fatal\",\"msg\":\"failed to create WAL\",\"error\":\"no space left on device\"}");
    turns(60);
    assert_true(fake.events == 1 && sidecar.last.reason == REASON_ETCD_ENDS);
    assert_non_null(strstr(fake.last_event_text, ": failed to create WAL: no space left on device. Next: "));
    leave(ETCD_END_FILE, "2026-01-01 00:00:00.000000 C | etcdmain: open /x");
    turns(20);
    assert_true(fake.events == 2 && strstr(fake.last_event_text, ": etcdmain: open /x. Next: ") != NULL);
    leave(ETCD_STARTS_FILE, "");
    sidecar.iteration.own.answered = true;
    turns(1);
    sidecar.iteration.own.answered = false;
    turns(60);
    assert_int_equal(fake.events, 2); /* it served since */
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(damage_is_told_once),
        TEST(the_next_silence_is_another_one),
        TEST(sound_data_and_a_pod_that_ends_are_no_news),
        TEST(its_last_words_are_told),
    };
    return cmocka_run_group_tests_name("sidecar_data", tests, NULL, NULL);
}
