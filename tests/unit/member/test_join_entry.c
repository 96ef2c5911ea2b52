/* How an empty volume finds its entry in the member list: by peer URL, by the set record, or by the member ID that was
 * added for it. A wrong match would remove another member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"

static void unlisted(struct bench *b) { (void)b; }
static void by_url(struct bench *b) { bench_listed(b); }
static void at_another_url(struct bench *b)
{
    by_url(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://other:2380");
}

/* The member was added for this volume, and the peer URL has changed since. */
static void added_with_an_old_url(struct bench *b)
{
    at_another_url(b), b->view.list.members[3].client_urls.count = 0;
    b->facts.volume.join_record.cluster.value = BENCH_CLUSTER, b->facts.volume.join_record.member.value = BENCH_OURS;
}
static void added_in_another_cluster(struct bench *b)
{
    added_with_an_old_url(b), b->facts.volume.join_record.cluster.value = BENCH_OTHER_CLUSTER;
}
static void added_and_started(struct bench *b)
{
    added_with_an_old_url(b), b->view.list.members[3].client_urls.count = 1;
}

/* The listed host name also resolves to our address. */
static void by_another_name(struct bench *b)
{
    at_another_url(b), b->facts.here.count = 1, b->facts.here.ids[0].value = BENCH_OURS;
}
static void by_another_name_of_a_running_member(struct bench *b)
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
static void by_record_with_a_shared_name(struct bench *b)
{
    by_record(b), bench_set(b->view.list.members[0].name, NAME_BYTES, "pod-0");
}
static void by_another_clusters_record(struct bench *b) { by_record(b), b->record.cluster.value = BENCH_OTHER_CLUSTER; }
static void by_both(struct bench *b) { by_url(b), bench_recorded(b); }

static const struct {
    const char *name;
    void (*arrange)(struct bench *bench);
    enum our_entry_state state;
    bool is_in_record;
} rows[] = {
    {"no entry matches", unlisted, OUR_ENTRY_ABSENT, false},
    {"by its URL", by_url, OUR_ENTRY_STARTED, false},
    {"it has another URL", at_another_url, OUR_ENTRY_ABSENT, false},
    {"added for this volume, whose URL has changed", added_with_an_old_url, OUR_ENTRY_NOT_STARTED, false},
    {"added for this volume in another cluster", added_in_another_cluster, OUR_ENTRY_ABSENT, false},
    {"added for this volume, but the member has started", added_and_started, OUR_ENTRY_ABSENT, false},
    {"its name resolves here", by_another_name, OUR_ENTRY_STARTED, false},
    {"its name resolves here, but it runs elsewhere", by_another_name_of_a_running_member, OUR_ENTRY_ABSENT, false},
    {"its name resolves here, but it is of another slot", by_another_name_of_a_slot, OUR_ENTRY_ABSENT, false},
    {"its name resolves here, and no other slot has it", by_another_name_beside_slots, OUR_ENTRY_STARTED, false},
    {"by the record alone", by_record, OUR_ENTRY_STARTED, true},
    {"by the record, and another member has our name", by_record_with_a_shared_name, OUR_ENTRY_ABSENT, false},
    {"by the record of another cluster", by_another_clusters_record, OUR_ENTRY_ABSENT, false},
    {"by both", by_both, OUR_ENTRY_STARTED, true},
};

static void each_row_finds_its_entry(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct our_entry entry;
        rows[i].arrange(bench);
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
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_row_finds_its_entry)};
    return cmocka_run_group_tests_name("join_entry", tests, NULL, NULL);
}
