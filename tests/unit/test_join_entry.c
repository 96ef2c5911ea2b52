/* Which entry of the member list is that of an empty volume: by its peer URL, by the set record, or by what was added
 * for it. A wrong one would be taken out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"

static void nobodys(struct bench *b) { (void)b; }
static void by_url(struct bench *b) { bench_listed(b); }
static void at_another_url(struct bench *b)
{
    by_url(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://other:2380");
}

/* Added for this very volume; its URL is another one since. */
static void outgrown(struct bench *b)
{
    at_another_url(b), b->view.list.members[3].client_urls.count = 0;
    b->facts.volume.join_record.cluster.value = BENCH_CLUSTER, b->facts.volume.join_record.member.value = BENCH_OURS;
}
static void outgrown_elsewhere(struct bench *b)
{
    outgrown(b), b->facts.volume.join_record.cluster.value = BENCH_OTHER_CLUSTER;
}
static void outgrown_and_started(struct bench *b) { outgrown(b), b->view.list.members[3].client_urls.count = 1; }

/* The name in the list leads here, too. */
static void by_another_name(struct bench *b)
{
    at_another_url(b), b->facts.here.count = 1, b->facts.here.ids[0].value = BENCH_OURS;
}
static void by_another_name_of_who_lives(struct bench *b)
{
    by_another_name(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
}
static void by_another_name_of_a_slot(struct bench *b)
{
    by_another_name(b), bench_recorded(b), bench_set(b->record.slots[0].name, NAME_BYTES, "pod-9");
}
static void by_another_name_beside_slots(struct bench *b)
{
    by_another_name_of_a_slot(b), b->record.slots[0].id.value = BENCH_OURS + 1;
}

static void by_record(struct bench *b) { at_another_url(b), bench_recorded(b); }
static void by_a_record_of_many(struct bench *b)
{
    by_record(b), bench_set(b->view.list.members[0].name, NAME_BYTES, "pod-0");
}
static void by_another_clusters_record(struct bench *b) { by_record(b), b->record.cluster.value = BENCH_OTHER_CLUSTER; }
static void by_both(struct bench *b) { by_url(b), bench_recorded(b); }

static const struct {
    const char *name;
    void (*bend)(struct bench *bench);
    enum our_entry_state state;
    bool is_in_record;
} rows[] = {
    {"none is", nobodys, OUR_ENTRY_ABSENT, false},
    {"by its URL", by_url, OUR_ENTRY_STARTED, false},
    {"it has another URL", at_another_url, OUR_ENTRY_ABSENT, false},
    {"added for this volume, whose URL has changed", outgrown, OUR_ENTRY_NOT_STARTED, false},
    {"added for it in another cluster", outgrown_elsewhere, OUR_ENTRY_ABSENT, false},
    {"added for it, and somebody has run as it", outgrown_and_started, OUR_ENTRY_ABSENT, false},
    {"its name leads here", by_another_name, OUR_ENTRY_STARTED, false},
    {"its name leads here, and it lives elsewhere", by_another_name_of_who_lives, OUR_ENTRY_ABSENT, false},
    {"its name leads here, and another slot has it", by_another_name_of_a_slot, OUR_ENTRY_ABSENT, false},
    {"its name leads here, and other slots have others", by_another_name_beside_slots, OUR_ENTRY_STARTED, false},
    {"by the record alone", by_record, OUR_ENTRY_STARTED, true},
    {"by the record, and another member has our name", by_a_record_of_many, OUR_ENTRY_ABSENT, false},
    {"by the record of another cluster", by_another_clusters_record, OUR_ENTRY_ABSENT, false},
    {"by both", by_both, OUR_ENTRY_STARTED, true},
};

static void each_row(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct our_entry entry;
        rows[i].bend(bench);
        entry = our_entry_find(&bench->facts);
        if (entry.state != rows[i].state || entry.is_in_record != rows[i].is_in_record || entry.is_in_join_record ||
            (entry.member != NULL && entry.member->id.value != BENCH_OURS))
            fail_msg("%s: state %d, member %llx", rows[i].name, entry.state,
                     entry.member == NULL ? 0ULL : (unsigned long long)entry.member->id.value);
        free(bench);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_row)};
    return cmocka_run_group_tests_name("join_entry", tests, NULL, NULL);
}
