/* A certificate that expires soon is reported once, with its expiry date and the URL that serves it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/maintain/entry_points.h"

enum { DAY_S = 24 * 3600, HOUR_MS = 3600 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static int64_t peer_left_s;

static struct certificate_times certificate(void *self, const char *url, const char *authority_or_null,
                                            struct deadline deadline)
{
    int64_t now_s = (int64_t)time(NULL), left_s = strstr(url, "peers") != NULL ? peer_left_s : 265 * DAY_S;

    (void)self, (void)deadline;
    assert_null(authority_or_null); /* the launcher has left no copy */
    return left_s == 0 ? (struct certificate_times){0}
                       : (struct certificate_times){
                             .from_s = now_s - 100 * DAY_S, .until_s = now_s + left_s, .is_untrusted = true};
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake.world.network.read_certificate = certificate;
    fake.settings.join.peer_urls.count = 1;
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "https://etcd-0.peers:2380");
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.own.answered = true;
    return 0;
}

static void run_hours(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        fake_world_take(&sidecar, &task_certificates);
        fake.jumped_ms += HOUR_MS;
    }
}

static void an_expiring_certificate_is_reported_once(void **state)
{
    (void)state;
    peer_left_s = 100 * DAY_S;
    run_hours(20);
    assert_int_equal(fake.events, 0);
    assert_string_equal(sidecar.report.certificate_warning->text, "");
    assert_in_range(sidecar.report.status.certificate_until_s - time(NULL), 99 * DAY_S, 100 * DAY_S);
    assert_int_equal(sidecar.report.status.peer_certificate_is_untrusted, TRI_UNKNOWN); /* there is no CA to check */
    peer_left_s = 3 * DAY_S;
    run_hours(30);
    /* The fake expiry is relative to now, and a second may pass between two checks. */
    assert_in_range(fake.events, 1, 2);
    assert_string_equal(fake.last_event, "CertificateEnds");
    assert_non_null(strstr(fake.last_event_text, "peer certificate (https://etcd-0.peers:2380) expires on 2"));
    peer_left_s = 0; /* no response */
    run_hours(1);
    assert_non_null(strstr(sidecar.report.certificate_warning->text, "expires on"));
    peer_left_s = 365 * DAY_S; /* renewed */
    run_hours(20);
    assert_string_equal(sidecar.report.certificate_warning->text, "");
}

static void an_expired_certificate_is_reported(void **state)
{
    (void)state;
    peer_left_s = -DAY_S;
    run_hours(1);
    assert_non_null(strstr(fake.last_event_text, " expired on 2"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(an_expiring_certificate_is_reported_once),
        TEST(an_expired_certificate_is_reported),
    };
    return cmocka_run_group_tests_name("sidecar_certificates", tests, NULL, NULL);
}
