/* The HTML status page: its content in each phase of a cluster's life, and the escaping of external text.
 * `test_page_html FOLDER` instead writes the pages to FOLDER/PHASE.html for inspection. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster_scene.h"
#include "usher/status/status_formats.h"

enum { PAGE_BYTES = 256 * 1024 };

static void add_details(struct published_status *published)
{
    static const uint64_t connections[] = {15, 4, 1, 0, 2, 0};

    scene_connect(published);
    for (size_t i = 0; i < published->member_count; i++) {
        struct published_member *member = &published->members[i];
        member->has_connections = member->signs.response == RESPONSE_SERVES;
        member->connections = connections[i];
        member->lag = i == 2 ? 17 : 0;
        snprintf(member->peer_url, URL_BYTES, "http://etcd-%zu.etcd.%s.example:2380", i % 3, i < 3 ? "west" : "east");
    }
    published->clients = (struct tcp_clients){.was_read = true, .connections = 15};
}

static struct published_status *bootstrap(void)
{
    struct published_status *published = scene_nothing();

    snprintf(published->name, NAME_BYTES, "etcd-1");
    published->plan = PLAN_HOLD;
    published->waiting_for = published->last_reason = REASON_CLAIMED_BY_OTHER;
    published->waiting_since_ms = SCENE_NOW_MS - 7000;
    snprintf(published->last_text, sizeof published->last_text, "%s. Next: %s",
             reason_sentence(REASON_CLAIMED_BY_OTHER), reason_remedy(REASON_CLAIMED_BY_OTHER));
    return published;
}

static struct published_status *healthy(void)
{
    struct published_status *published = scene_well();

    add_details(published);
    return published;
}

static struct published_status *learner(void)
{
    struct published_status *published = scene_well();
    struct published_member *joiner = scene_add(published, "etcd-0", TRI_YES);

    joiner->is_learner = true;
    joiner->slot[0] = '\0';
    add_details(published);
    joiner->lag = 60000;
    joiner->learner = (struct learner_report){.is_known = true,
                                              .is_measured = true,
                                              .is_by_bytes = TRI_NO,
                                              .fraction = 0.4,
                                              .entries_to_go = 60000,
                                              .left_ms = 12000};
    return published;
}

static struct published_status *two_sites(void)
{
    struct published_status *published = scene_well();

    for (int i = 0; i < 3; i++)
        scene_add(published, (const char *const[]){"etcd-0", "etcd-1", "etcd-2"}[i], TRI_YES)->slot[0] = '\0';
    add_details(published);
    return published;
}

static struct published_status *one_down(void)
{
    struct published_status *published = scene_well();

    published->members[2].signs.response = RESPONSE_NONE;
    published->members[2].has_lag = false;
    add_details(published);
    return published;
}

static struct published_status *cut_off(void)
{
    struct published_status *published = two_sites();

    for (size_t i = 0; i < 3; i++)
        published->members[i].reaches[5] = TRI_NO;
    return published;
}

static struct published_status *no_space(void)
{
    struct published_status *published = healthy();

    published->members[1].has_no_space = true;
    published_status_add_warning(
        published,
        &(struct message){
            .text =
                "alarm NOSPACE: etcd takes no writes. Next: make room (docs/operations.md, EtcdDatabaseNearQuota)"});
    return published;
}

static struct published_status *refused(void)
{
    struct published_status *published = scene_nothing();

    snprintf(published->name, NAME_BYTES, "etcd-2");
    published->plan = PLAN_REFUSED;
    published->last_reason = REASON_COPY_LIVES;
    snprintf(published->last_text, sizeof published->last_text, "%s. Next: %s", reason_sentence(REASON_COPY_LIVES),
             reason_remedy(REASON_COPY_LIVES));
    return published;
}

static const struct phase {
    const char *name;
    struct published_status *(*make)(void);
    const char *expected[4];
} phases[] = {
    {"founding",
     bootstrap,
     {"member list has not been read", "etcd-1 is not ready", "<dt class=\"\">since</dt><dd>7 s</dd>"}},
    {"healthy",
     healthy,
     {"3 voters, 3 healthy: 1 may fail", "<b>etcd-0</b> <small>this pod</small> <span class=\"strong\">leader</span>",
      ">15 clients<", ">17 entries behind<"}},
    {"learner",
     learner,
     {"etcd-0 (east): 40 % of the leader's log applied, 60000 entries to go, about 12 s",
      "<progress max=\"100\" value=\"40\"></progress> 40 %", "<h2>east</h2>", "<h2>west</h2>"}},
    {"two-sides",
     two_sites,
     {"east has 3 voters, west has 3 voters: quorum survives the loss of neither site",
      "6 voters, 6 healthy: 2 may fail"}},
    {"one-down", one_down, {"no member can reach etcd-2", "none may fail", "<span class=\"bad\">no answer</span>"}},
    {"cut-off", cut_off, {"etcd-0 (west), etcd-1 (west) and etcd-2 (west) cannot reach etcd-2 (east)"}},
    {"no-space", no_space, {"<span class=\"bad\">NOSPACE</span>", "<dt class=\"strong\">next</dt><dd>make room"}},
    {"refused", refused, {"<dt class=\"bad\">on hold</dt>", "<dt class=\"strong\">next</dt>"}},
};
enum { PHASES = sizeof phases / sizeof phases[0] };

/* Frees `published`. The caller frees `out`. */
static void write_page(struct published_status *published, struct bounded_text *out)
{
    json_t *status = status_json_new(published, "1.2.3", SCENE_NOW_MS);

    bounded_text_init(out, PAGE_BYTES);
    if (status == NULL || !page_html_write(status, out))
        abort();
    json_decref(status);
    free(published);
}

static void each_phase_is_shown(void **state)
{
    (void)state;
    for (size_t i = 0; i < PHASES; i++) {
        struct bounded_text page;
        write_page(phases[i].make(), &page);
        for (size_t k = 0; k < 4 && phases[i].expected[k] != NULL; k++)
            if (strstr(bounded_text_c(&page), phases[i].expected[k]) == NULL)
                fail_msg("%s: \"%s\" is missing:\n%s", phases[i].name, phases[i].expected[k], bounded_text_c(&page));
        if (strstr(bounded_text_c(&page), "://") != NULL)
            fail_msg("%s: the page has an external URL", phases[i].name);
        bounded_text_done(&page);
    }
}

static void names_are_escaped(void **state)
{
    static const char odd[] = "<script>&\"</main>";
    struct published_status *published = healthy();
    struct bounded_text page;
    const char *at;
    size_t scripts = 0;

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        snprintf(published->members[i].name, NAME_BYTES, "%s", odd);
        snprintf(published->members[i].version, VERSION_BYTES, "%s", odd);
    }
    snprintf(published->members[1].peer_url, URL_BYTES, "http://%s-1:2380", odd);
    published->members[1].slot[0] = '\0';
    snprintf(published->name, NAME_BYTES, "%s", odd);
    snprintf(published->warnings[published->warning_count++], PUBLISHED_TEXT_BYTES, "%s", odd);
    write_page(published, &page);
    for (at = bounded_text_c(&page); (at = strstr(at, "<script")) != NULL; at++)
        scripts++;
    assert_int_equal(scripts, 1); /* the page's own script */
    assert_non_null(strstr(bounded_text_c(&page), "&#60;script&#62;&#38;&#34;"));
    bounded_text_done(&page);
}

static void a_small_buffer_fails(void **state)
{
    struct published_status *published = healthy();
    json_t *status = status_json_new(published, "1.2.3", SCENE_NOW_MS);
    struct bounded_text small;

    (void)state;
    bounded_text_init(&small, 1000);
    assert_false(page_html_write(status, &small));
    bounded_text_done(&small);
    json_decref(status);
    free(published);
}

static int write_pages(const char *folder)
{
    for (size_t i = 0; i < PHASES; i++) {
        struct bounded_text page;
        char path[4096];
        FILE *file;
        snprintf(path, sizeof path, "%s/%s.html", folder, phases[i].name);
        write_page(phases[i].make(), &page);
        file = fopen(path, "w");
        if (file == NULL || fputs(bounded_text_c(&page), file) < 0 || fclose(file) != 0) {
            perror(path);
            return 1;
        }
        bounded_text_done(&page);
    }
    return 0;
}

int main(int argc, char *argv[])
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_phase_is_shown),
                                              cmocka_unit_test(names_are_escaped),
                                              cmocka_unit_test(a_small_buffer_fails)};

    return argc > 1 ? write_pages(argv[1]) : cmocka_run_group_tests_name("page_html", tests, NULL, NULL);
}
