/* Simulates the snapshot schedule of three members over weeks, with failures and clock jumps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/schedule_decision.h"

enum { CLUSTER = 0xc1, MEMBERS = 3, HOUR_S = 3600, EVERY_MS = 8 * HOUR_S * 1000 };

static struct cluster_view *view;
static struct set_record *record;
static struct cluster_facts cluster;

/* Members 1, 2 and 3, all fit and of our set; 1 leads. */
static int set_up(void **state)
{
    (void)state;
    view = calloc(1, sizeof *view);
    record = calloc(1, sizeof *record);
    *view = (struct cluster_view){.live = LIVE_REACHABLE, .cluster = {CLUSTER}, .endpoint_count = MEMBERS};
    view->list.count = record->slot_count = MEMBERS;
    record->state = RECORD_CLUSTER;
    cluster = (struct cluster_facts){.view = view, .record = record, .cluster = {CLUSTER}, .leader = {1}};
    for (size_t i = 0; i < MEMBERS; i++) {
        view->list.members[i] = (struct member){.id = {i + 1}, .client_urls.count = 1};
        view->endpoints[i] = (struct endpoint_view){.state = ENDPOINT_SERVING,
                                                    .cluster = {CLUSTER},
                                                    .member = {i + 1},
                                                    .raft_index = 5000,
                                                    .raft_applied_index = 5000};
        record->slots[i].id.value = i + 1;
        cluster.health.is_healthy[i] = true;
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(view);
    free(record);
    return 0;
}

enum { STEP_S = 60, DAYS = 30, SEEDS = 200, TAKES_S = 90 * STEP_S /* longer than a part of the schedule */ };

struct sidecar {
    struct taken_snapshot last;
    int64_t due_since_s, again_s, taking_until_s, clock_off_s;
    bool is_due, is_up;
};

struct story {
    uint64_t chance;
    int64_t now_s;
    bool has_record; /* all can read and write it */
    struct sidecar sidecars[MEMBERS];
    int64_t begun_s[1024]; /* each snapshot */
    size_t taken;
};

static uint64_t draw(struct story *story, uint64_t below)
{
    story->chance ^= story->chance << 13;
    story->chance ^= story->chance >> 7;
    story->chance ^= story->chance << 17;
    return story->chance % below;
}

/* What agent/sidecar/snapshot.c does in a turn, without the work. */
static void run_iteration(struct story *story, size_t at)
{
    struct sidecar *own = &story->sidecars[at];
    int64_t clock_s = story->now_s + own->clock_off_s;
    struct schedule_facts facts = {.cluster = &cluster, .every_ms = EVERY_MS};
    struct schedule_decision decision;
    bool was_due = own->is_due;

    if (own->taking_until_s != 0) {
        if (story->now_s < own->taking_until_s)
            return;
        own->taking_until_s = 0;
        own->last.at_s = clock_s - TAKES_S;
        record->snapshot = own->last;
    }
    for (size_t i = 0; i < MEMBERS; i++) {
        const struct taken_snapshot *told = story->has_record ? &record->snapshot : &story->sidecars[i].last;
        facts.another_in_progress |= i != at && story->sidecars[i].is_up && story->sidecars[i].taking_until_s != 0;
        if ((story->has_record || story->sidecars[i].is_up) &&
            schedule_is_newer(told, &own->last, (struct cluster_id){CLUSTER}, EVERY_MS, clock_s))
            own->last = *told;
    }
    own->is_due = schedule_is_due(&own->last, EVERY_MS, clock_s);
    if (own->is_due && !was_due)
        own->due_since_s = own->again_s = story->now_s;
    if (!own->is_due || story->now_s < own->again_s)
        return;
    cluster.ours.value = at + 1;
    facts.due_for_ms = (story->now_s - own->due_since_s) * 1000;
    decision = schedule_decide(&facts);
    own->again_s = story->now_s + decision.again_in_ms / 1000;
    if (decision.action != SCHEDULE_TAKE)
        return;
    own->taking_until_s = story->now_s + TAKES_S;
    assert_true(story->taken < sizeof story->begun_s / sizeof story->begun_s[0]);
    story->begun_s[story->taken++] = story->now_s;
}

static void go_on(struct story *story, int64_t for_s)
{
    for (int64_t end_s = story->now_s + for_s; story->now_s < end_s; story->now_s += STEP_S)
        for (size_t i = 0; i < MEMBERS; i++)
            if (story->sidecars[i].is_up)
                run_iteration(story, i);
}

static struct story begin(uint64_t seed, bool has_record)
{
    struct story story = {
        .chance = seed * 0x9e3779b97f4a7c15U + 1, .now_s = 1000000 * (int64_t)STEP_S, .has_record = has_record};

    for (size_t i = 0; i < MEMBERS; i++)
        story.sidecars[i].is_up = true;
    record->snapshot = (struct taken_snapshot){0};
    return story;
}

static void set_up_or_down(struct story *story, size_t at, bool is_up)
{
    int64_t clock_off_s = story->sidecars[at].clock_off_s;

    if (is_up != story->sidecars[at].is_up)
        story->sidecars[at] = (struct sidecar){.is_up = is_up, .clock_off_s = clock_off_s};
    cluster.health.is_healthy[at] = is_up;
}

static void a_healthy_set_takes_one_a_schedule(void **state)
{
    (void)state;
    for (int has_record = 0; has_record < 2; has_record++) {
        struct story story = begin(1, has_record);
        go_on(&story, DAYS * 24 * HOUR_S);
        assert_in_range(story.taken, DAYS * 3 - 2, DAYS * 3 + 1);
    }
}

/* All were away for days, and come back within minutes: one is made up for, and one alone. */
static void a_gap_is_made_up_for_once(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct story story = begin(seed, true);
        size_t before;
        go_on(&story, 24 * HOUR_S);
        for (size_t i = 0; i < MEMBERS; i++)
            set_up_or_down(&story, i, false);
        go_on(&story, 100 * HOUR_S);
        before = story.taken;
        for (size_t i = 0; i < MEMBERS; i++) {
            set_up_or_down(&story, (i + seed) % MEMBERS, true);
            go_on(&story, STEP_S * (int64_t)(1 + draw(&story, 2)));
        }
        go_on(&story, 7 * HOUR_S);
        assert_in_range(story.taken - before, 1,
                        2); /* two where who came first finds itself alone, and its snapshot is not there yet */
    }
}

/* Members die and come back, clocks jump by days, the record goes and comes: one that serves is enough. */
static void whatever_happens_snapshots_go_on(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct story story = begin(seed, true);
        for (int i = 0; i < DAYS * 4; i++) {
            size_t at = draw(&story, MEMBERS);
            switch (draw(&story, 5)) {
            case 0:
                if (at != 0)
                    set_up_or_down(&story, at, !story.sidecars[at].is_up);
                break;
            case 1: /* one that jumped back again and again would never get there */
                if (i % 12 == 0)
                    story.sidecars[at].clock_off_s = (int64_t)draw(&story, 20 * 24 * HOUR_S) - 10 * 24 * HOUR_S;
                break;
            case 2: story.has_record = !story.has_record; break;
            default: break;
            }
            go_on(&story, 6 * HOUR_S);
        }
        for (size_t i = 1; i < story.taken; i++)
            if (story.begun_s[i] - story.begun_s[i - 1] > 3 * EVERY_MS / 1000)
                fail_msg("seed %llu: none for %lld h", (unsigned long long)seed,
                         (long long)(story.begun_s[i] - story.begun_s[i - 1]) / HOUR_S);
        assert_true(story.now_s - story.begun_s[story.taken - 1] <= 3 * EVERY_MS / 1000);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(a_healthy_set_takes_one_a_schedule),
        TEST(a_gap_is_made_up_for_once),
        TEST(whatever_happens_snapshots_go_on),
    };
    return cmocka_run_group_tests_name("schedule_simulation", tests, NULL, NULL);
}
