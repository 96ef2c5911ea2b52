/* Tests which agents observe_volumes() queries, and which responses it keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/member/restore/restore.h"

enum { OURS = 0xc1 };

static struct settings settings;
static struct usher usher;
static struct asked_volumes asked;

/* Every agent has an empty volume and the name of our first pod. The one at `north` has replaced our cluster. */
static void answer(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                   struct volume_report *out)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct volume_report){.has_agent = true, .is_empty = true, .slot = "etcd-0"};
        if (strstr(client_urls[i], "north") != NULL)
            out[i].replaced[out[i].replaced_count++].value = OURS;
    }
}

static int set_up(void **state)
{
    static const struct world world = {.agents.read_volumes = answer};
    static const char *const old[] = {"http://west:2379", "http://east:2379", "http://north:2379"};
    struct set_record *record = &usher.record;

    (void)state;
    memset(&usher, 0, sizeof usher);
    usher.world = &world;
    usher.settings = &settings;
    record->cluster.value = OURS;
    snprintf(record->endpoints[record->endpoint_count++], URL_BYTES, "%s", old[0]);
    for (size_t i = 0; i < sizeof old / sizeof old[0]; i++)
        snprintf(record->restore.old_endpoints[record->restore.old_endpoint_count++], URL_BYTES, "%s", old[i]);
    return 0;
}

static void an_old_endpoint_counts_only_if_it_replaced_our_cluster(void **state)
{
    (void)state;
    observe_volumes(&usher, &asked);
    assert_int_equal(asked.count, 2);
    assert_string_equal(asked.urls[0], "http://west:2379");
    assert_string_equal(asked.urls[1], "http://north:2379");
    assert_string_equal(asked.volumes[1].url, "http://north:2379");
    assert_true(volume_report_replaced(&asked.volumes[1], usher.record.cluster));
}

static void old_endpoints_are_ignored_once_other_sites_are_recorded(void **state)
{
    (void)state;
    usher.record.has_others = true;
    observe_volumes(&usher, &asked);
    assert_int_equal(asked.count, 1);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_old_endpoint_counts_only_if_it_replaced_our_cluster, set_up),
        cmocka_unit_test_setup(old_endpoints_are_ignored_once_other_sites_are_recorded, set_up),
    };

    return cmocka_run_group_tests_name("observe_volumes", tests, NULL, NULL);
}
