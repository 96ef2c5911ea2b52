/* The fixture and the table runner for the tests of the preflight checks. Each test starts with a new pod next to a
 * healthy cluster of three members. */
#pragma once

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "migrate/preflight.h"
#include "migrate/rules/preflight_rows.h"

enum { MB = 1000 * 1000, SECOND = 1 /* the index of the member that most cases change */, FOUND_MAX = 3 };

static struct bench *bench;
static struct preflight_facts facts;
static struct join_facts *join;
static struct cluster_view *view;
static struct member *second;
static struct preflight_member *second_facts;
static struct finding findings[FINDINGS_MAX];

static inline int scene_set_up(void **state)
{
    static const struct url_list client_urls = {1, {"http://pod-0:2379"}};

    (void)state;
    bench = bench_new();
    join = &bench->facts;
    view = &bench->view;
    second = &view->list.members[SECOND];
    second_facts = &facts.members[SECOND];
    facts = (struct preflight_facts){.join = join,
                                     .client_urls = &client_urls,
                                     .flags.is_whole = true,
                                     .own_port = OWN_PORT_LEADS_HERE,
                                     .caller_count = 1,
                                     .decision = {.action = JOIN_ADD, .reason = REASON_ADD_LEARNER}};
    bench_set(join->etcd_version, VERSION_BYTES, "3.7.5");
    join->free_bytes = INT64_C(8000) * MB;
    join->reachability.ours[0] = REACH_REFUSED; /* nothing listens there yet */
    for (size_t i = 0; i < view->list.count; i++) {
        bench_set(view->list.members[i].version, VERSION_BYTES, "3.7.5");
        view->endpoints[i].db_size_bytes = 100 * MB;
        view->endpoints[i].leader.value = BENCH_OURS + 1;
        join->reachability.members[i][0] = REACH_ACCEPTS;
        facts.health.is_healthy[i] = true;
        facts.members[i] = (struct preflight_member){.peer = PORT_ETCD,
                                                     .round_trip_ms = 2,
                                                     .has_agent = true,
                                                     .settings = {.quota_bytes = 2147483648, .flags.is_whole = true}};
    }
    return 0;
}

static inline int scene_tear_down(void **state)
{
    (void)state;
    free(bench);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, scene_set_up, scene_tear_down)

/* Runs all checks. Returns the finding with this name, or NULL. */
static inline const struct finding *reported(const char *name)
{
    size_t count = preflight_judge(&facts, findings);

    for (size_t i = 0; i < count; i++)
        if (strcmp(findings[i].name, name) == 0)
            return &findings[i];
    return NULL;
}

/* As reported(), but returns the severity; SEVERITY_UNKNOWN = not reported. */
static inline enum severity severity_of(const char *name)
{
    const struct finding *finding = reported(name);

    return finding != NULL ? finding->severity : SEVERITY_UNKNOWN;
}

struct check_case {
    const char *name;
    void (*change)(void);
    const char *found[FOUND_MAX]; /* all findings except confirmations, in order */
    enum severity severity;       /* of the first */
};

/* A healthy cluster has these findings too. */
static inline bool is_confirmation(const char *name)
{
    return strcmp(name, "way-back") == 0 || strcmp(name, "timing-fits") == 0;
}

/* The fix for "other-chart" runs on the source, which is in Kubernetes even if we are not. */
static inline void assert_fix_suits_platform(const struct finding *finding)
{
    char fix[2048];

    snprintf(fix, sizeof fix, "%s\n%s", finding->fix != NULL ? finding->fix : "",
             finding->paste != NULL ? finding->paste : "");
    bool needs_kubernetes = strstr(fix, "kubectl") != NULL || strstr(fix, "\n--set ") != NULL ||
                            strstr(fix, "charts/") != NULL || strstr(fix, "container") != NULL;
    bool needs_machine = strstr(fix, "systemctl") != NULL || strstr(fix, "\nss ") != NULL;

    if (strcmp(finding->name, "other-chart") != 0 && (facts.in_kubernetes ? needs_machine : needs_kubernetes))
        fail_msg("%s, %s Kubernetes: %s", finding->name, facts.in_kubernetes ? "in" : "without", fix);
}

static inline void assert_findings(const struct check_case *expected)
{
    size_t count = preflight_judge(&facts, findings), found = 0;

    for (size_t i = 0; i < count; i++) {
        assert_fix_suits_platform(&findings[i]);
        if (is_confirmation(findings[i].name))
            continue;
        if (found == FOUND_MAX || expected->found[found] == NULL)
            fail_msg("unexpected finding %s", findings[i].name);
        assert_string_equal(findings[i].name, expected->found[found]);
        if (found++ == 0)
            assert_int_equal(findings[i].severity, expected->severity);
        assert_true(findings[i].sentence[0] != '\0');
    }
    assert_true(found == FOUND_MAX || expected->found[found] == NULL);
}

/* Returns the JSON report of the scene. */
static inline json_t *json_report(void)
{
    static struct settings settings;
    static struct preflight preflight;
    struct bounded_text text = {.max_bytes = REPORT_BYTES};
    json_t *report;

    settings.join = join->settings;
    settings.client_urls = *facts.client_urls;
    preflight.admin.settings = preflight.admin.usher.settings = &settings;
    preflight.admin.usher.view = *view;
    preflight.admin.usher.facts = *join;
    preflight.facts = facts;
    preflight.finding_count = preflight_judge(&facts, preflight.findings);
    assert_true(preflight_report_json(&preflight, &text));
    report = json_loads(bounded_text_c(&text), 0, NULL);
    bounded_text_done(&text);
    assert_non_null(report);
    return report;
}

/* Compares what scripts read with tests/unit/golden/preflight.txt, which has a line for each distinct finding. To
 * write that file again, delete it, run these tests with USHER_UPDATE_GOLDEN=1, and sort it with `sort -u`. */
static inline void assert_report_is_golden(const char *case_name)
{
    static char golden[64 * 1024] = "\n";
    bool updates = getenv("USHER_UPDATE_GOLDEN") != NULL;
    FILE *file = fopen("tests/unit/golden/preflight.txt", updates ? "a+e" : "re");
    json_t *report = json_report(), *finding;
    size_t i;

    assert_non_null(file);
    golden[1 + fread(golden + 1, 1, sizeof golden - 2, file)] = '\0';
    json_array_foreach (report, i, finding) {
        const char *name, *severity, *sentence, *seen, *fix, *paste;
        char line[2048], *ids;
        json_t *members;
        int is_ignored;
        assert_int_equal(json_unpack(finding, "{s:s, s:s, s:s, s:s, s:s, s:s, s:o, s:b !}", "name", &name, "severity",
                                     &severity, "sentence", &sentence, "seen", &seen, "fix", &fix, "paste", &paste,
                                     "members", &members, "ignored", &is_ignored),
                         0);
        ids = json_dumps(members, JSON_COMPACT);
        snprintf(line, sizeof line, "\n%s %s %s `%s`\n", name, severity, ids, paste);
        free(ids);
        if (updates)
            fputs(line + 1, file);
        else if (strstr(golden, line) == NULL)
            fail_msg("%s: not in the golden file:%s", case_name, line);
    }
    json_decref(report);
    fclose(file);
}

static inline void run_case(void **state)
{
    const struct check_case *expected = *state;

    expected->change();
    assert_findings(expected);
    assert_report_is_golden(expected->name);
    facts.in_kubernetes = true;
    assert_findings(expected);
    assert_report_is_golden(expected->name);
}

/* Fills `out` with one test for each case. */
static inline void tests_of_cases(const struct check_case *cases, size_t count, struct CMUnitTest *out)
{
    for (size_t i = 0; i < count; i++)
        out[i] =
            (struct CMUnitTest){cases[i].name, run_case, scene_set_up, scene_tear_down, (void *)(uintptr_t)&cases[i]};
}

/* A check without a sentence takes its name and texts from a reason, so no case can name it. */
static inline void assert_each_check_has_a_case(const struct preflight_table *table, const struct check_case *cases,
                                                size_t count)
{
    for (const struct preflight_row *row = table->rows; row < table->rows + table->count; row++) {
        const char *name = row->name != NULL ? row->name : reason_name(row->reason);
        bool has_case = is_confirmation(name) || (row->sentence == NULL && row->reason == REASON_UNKNOWN);
        assert_true(row->sentence == NULL || strlen(row->sentence) < REASON_SENTENCE_BYTES);
        for (unsigned i = 0; row->name != NULL && reason_at(i) != REASON_UNKNOWN; i++)
            assert_string_not_equal(row->name, reason_name(reason_at(i))); /* it would be a second wording */
        for (size_t i = 0; i < count; i++)
            for (size_t k = 0; k < FOUND_MAX && cases[i].found[k] != NULL; k++)
                has_case |= strcmp(cases[i].found[k], name) == 0;
        if (!has_case)
            fail_msg("%s", name);
    }
}
