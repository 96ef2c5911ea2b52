/* The Kubernetes API client against a real TLS server that behaves well, misbehaves, or has the wrong identity. */
#include <openssl/pem.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cmocka.h>

#include "kube_bench.h"
#include "usher/client/kube/kube_objects.h"

static void a_get_sends_the_token(void **state)
{
    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    struct asked asked = get();
    assert_true(asked.is_good);
    assert_string_equal(asked.kind, "Pod");
    assert_memory_equal(tls.requests[0], "GET " PATH " HTTP/1.1\r\n", strlen("GET " PATH " HTTP/1.1\r\n"));
    assert_non_null(strstr(tls.requests[0], "\r\nAuthorization: Bearer " TOKEN "\r\n"));
    assert_non_null(strstr(tls.requests[0], "\r\nUser-Agent: etcd-usher"));
    end();
}

/* The kubelet renews the token by replacing the directory behind a symbolic link. */
static void the_token_is_read_for_every_request(void **state)
{
    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    assert_true(get().is_good);
    write_token("eyJ-second.token\n");
    assert_true(get().is_good);
    assert_non_null(strstr(tls.requests[1], "\r\nAuthorization: Bearer eyJ-second.token\r\n"));
    end();
}

static void renew(void *self)
{
    (void)self;
    write_token("eyJ-renewed.token");
}

static void a_401_is_retried_once(void **state)
{
    BEGIN(SAY_AND(401, "{}", .first = renew), SAY(200, "{\"kind\":\"Pod\"}"));
    assert_true(get().is_good);
    assert_int_equal(requests(), 2);
    assert_non_null(strstr(tls.requests[1], "eyJ-renewed.token"));
    end();
}

static void a_second_401_is_not_retried(void **state)
{
    BEGIN(SAY(401, "{\"kind\":\"Status\",\"message\":\"Unauthorized\"}"));
    assert_int_equal(get().status, 401);
    assert_int_equal(requests(), 2);
    end();
}

static void delete_token(void *self)
{
    (void)self;
    unlink(scratch_path("%s/token", folder));
}

static void there_is_no_retry_if_the_token_is_gone(void **state)
{
    BEGIN(SAY_AND(401, "{}", .first = delete_token));
    struct asked asked = get();
    assert_true(!asked.is_good && asked.status == 0 && requests() == 1);
    end();
}

static void error_statuses_are_reported(void **state)
{
    static const int statuses[] = {400, 403, 404, 409, 410, 422, 429, 500, 503};

    (void)state;
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        const struct fake_tls_reply reply =
            SAY_AND(statuses[i], STATUS_OF("Some", "pods", "etcd-0"), .header = "Retry-After: 1\r\n");
        struct asked asked;
        begin_as("127.0.0.1", &reply, 1);
        asked = get();
        assert_true(!asked.is_good && !asked.is_missing);
        assert_int_equal(asked.status, statuses[i]);
        assert_non_null(strstr(asked.problem, "in the server's words"));
        assert_int_equal(requests(), 1);
        end();
    }
}

/* An object counts as deleted only if the API server's own Status names exactly this object. */
static void only_a_404_about_the_object_means_missing(void **state)
{
    static const struct {
        const char *body;
        bool is_missing;
    } rows[] = {
        {STATUS_OF("NotFound", "pods", "etcd-0"), true},
        {STATUS_OF("NotFound", "pods", "etcd-1"), false},
        {STATUS_OF("NotFound", "pods", "d-0"), false},
        {STATUS_OF("NotFound", "namespaces", "ns"), false},
        {STATUS_OF("Gone", "pods", "etcd-0"), false},
        {"{\"kind\":\"Status\",\"reason\":\"NotFound\",\"details\":{},\"message\":\"the server could not find the "
         "requested resource\"}",
         false},
        {"{\"kind\":\"Status\",\"reason\":\"NotFound\"}", false},
        {"404 page not found", false},
        {"<html>404</html>", false},
        {"", false},
        {"[]", false},
        {"null", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct fake_tls_reply reply = SAY(404, rows[i].body);
        struct pod_facts facts;
        struct usher_error err = {0};
        begin_as("127.0.0.1", &reply, 1);
        if (get().is_missing != rows[i].is_missing)
            fail_msg("%s", rows[i].body);
        kube_read_pod(&client, &settings, NULL, deadline_in_ms(LONG_MS), &facts, &err);
        assert_int_equal(facts.answer, rows[i].is_missing ? API_NOT_FOUND : API_UNKNOWN);
        end();
    }
}

static void a_body_that_is_not_an_object_fails(void **state)
{
    static const char *const bodies[] = {"",
                                         "<html>Log in</html>",
                                         "[]",
                                         "3",
                                         "null",
                                         "{\"kind\":\"Pod\"",
                                         "{\"kind\":\"Pod\"}x",
                                         "{\"kind\":\"Pod\",\"kind\":\"Pod\"}",
                                         "\xff\xfe"};

    (void)state;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        const struct fake_tls_reply reply = SAY(200, bodies[i]);
        begin_as("127.0.0.1", &reply, 1);
        if (get().is_good)
            fail_msg("%s", bodies[i]);
        end();
    }
}

static void an_oversized_body_fails(void **state)
{
    static char kilobyte[1025];

    memset(kilobyte, ' ', 1024);
    BEGIN(SAY_AND(200, kilobyte, .repeats = KUBE_REPLY_BYTES / 1024 + 1));
    struct asked asked = get();
    assert_true(!asked.is_good && asked.status == 0);
    end();
}

static void a_truncated_body_fails(void **state)
{
    BEGIN(SAY_AND(200, "{\"kind\":\"Pod\"}", .claims = 1000));
    struct asked asked = get();
    assert_true(!asked.is_good && asked.status == 0);
    end();
}

static void a_call_times_out_at_the_deadline(void **state)
{
    BEGIN(SAY(0, ""));
    fake_clock_allow_after(&tls.server.requests, 1, 300);
    struct asked asked = ask("GET", PATH, NULL, 300);
    assert_true(!asked.is_good && asked.status == 0);
    assert_int_equal(asked.took_ms, 300);
    end();
}

static void a_call_times_out_after_three_seconds_at_most(void **state)
{
    BEGIN(SAY(0, ""));
    fake_clock_allow_after(&tls.server.requests, 1, KUBE_CALL_MS);
    struct asked asked = get();
    assert_true(!asked.is_good && asked.status == 0);
    assert_int_equal(asked.took_ms, KUBE_CALL_MS);
    end();
}

/* When a leave request arrives, an interruptible call returns at once, and any other call runs to its deadline. */
static void only_an_interruptible_call_is_interrupted(void **state)
{
    int ends[2];
    struct asked asked;
    BEGIN(SAY(0, ""));

    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], "x", 1), 1);
    kube_client_done(&client);
    assert_true(kube_client_init(&client, &settings, ends[0], NULL));
    fake_clock_allow_after(&tls.server.requests, 1, 300);
    asked = ask("GET", PATH, NULL, 300);
    assert_true(!asked.is_good && asked.took_ms == 300);
    client.is_interruptible = true;
    asked = ask("PUT", PATH, "{}", LONG_MS);
    assert_true(!asked.is_good && asked.status == 0);
    assert_non_null(strstr(asked.problem, "interrupted"));
    close(ends[0]);
    close(ends[1]);
    end();
}

static void hold(struct fake_server *server, int connection) { fake_stay_silent(server, connection); }

static void a_stalled_handshake_times_out(void **state)
{
    struct fake_server silent;
    BEGIN(SAY(0, ""));
    fake_server_start(&silent, hold, NULL);
    snprintf(client.base, sizeof client.base, "https%.60s", silent.url + strlen("http"));
    fake_clock_allow_after(&silent.silences, 1, 300);
    assert_false(ask("GET", PATH, NULL, 300).is_good);
    fake_server_stop(&silent);
    end();
}

static void answer_plainly(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];
    (void)fake_read(server, connection, request);
    (void)fake_reply(connection, 200, "{\"kind\":\"Pod\"}");
}

static void a_server_without_tls_gets_no_token(void **state)
{
    struct fake_server plain;
    BEGIN(SAY(0, ""));
    fake_server_start(&plain, answer_plainly, NULL);
    snprintf(client.base, sizeof client.base, "https%.60s", plain.url + strlen("http"));
    fake_clock_allow_after(&plain.connections, 1, 1000);
    assert_false(ask("GET", PATH, NULL, 1000).is_good);
    fake_clock_allow(0);
    fake_server_stop(&plain);
    assert_null(strstr(plain.last_request, "eyJ"));
    end();
}

static void redirects_are_not_followed(void **state)
{
    struct fake_server other;
    char header[128];
    struct asked asked;

    fake_server_start(&other, answer_plainly, NULL);
    snprintf(header, sizeof header, "Location: %s/api\r\n", other.url);
    BEGIN(SAY_AND(307, "{}", .header = header));
    asked = get();
    assert_true(!asked.is_good && asked.status == 307);
    assert_int_equal(atomic_load(&other.requests), 0);
    fake_server_stop(&other);
    end();
}

static void another_ca_is_refused(void **state)
{
    struct fake_tls other;
    const struct fake_tls_reply reply = SAY(200, "{\"kind\":\"Pod\"}");

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    fake_tls_start(&other, scratch_path("%s/other.crt", folder), "127.0.0.1", &reply, 1);
    snprintf(client.base, sizeof client.base, "https://127.0.0.1:%u", fake_tls_port(&other));
    assert_false(get().is_good);
    assert_int_equal(atomic_load(&other.server.requests), 0);
    fake_tls_stop(&other);
    end();
}

enum { MOUNT_NOT_PERMITTED = 2 };

/* Runs in a thread whose /etc/ssl/certs contains the server's CA, as if it were a public CA. */
static void *request_with_a_system_ca(void *ca_file)
{
    const char *certificates = scratch_path("%s/certs", folder);
    FILE *file = fopen(ca_file, "re");
    X509 *ca = file == NULL ? NULL : PEM_read_X509(file, NULL, NULL, NULL);
    struct kube_reply reply = {0};
    char pem[4096];
    size_t length = scratch_read(ca_file, pem, sizeof pem);
    intptr_t result = MOUNT_NOT_PERMITTED;

    scratch_write(scratch_path("%s/%08lx.0", certificates, X509_subject_name_hash(ca)), pem, length);
    if (unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", "none", MS_REC | MS_PRIVATE, NULL) == 0 &&
        mount(certificates, "/etc/ssl/certs", "none", MS_BIND, NULL) == 0)
        result = kube_call(&client, "GET", PATH, NULL, deadline_in_ms(LONG_MS), &reply, NULL) ? 1 : 0;
    json_decref(reply.body);
    X509_free(ca);
    fclose(file);
    return (void *)result;
}

static void system_cas_are_not_trusted(void **state)
{
    struct fake_tls other;
    const struct fake_tls_reply reply = SAY(200, "{\"kind\":\"Pod\"}");
    char ca_file[PATH_BYTES];
    pthread_t thread;
    void *result = NULL;

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    snprintf(ca_file, sizeof ca_file, "%s/other.crt", folder);
    fake_tls_start(&other, ca_file, "127.0.0.1", &reply, 1);
    snprintf(client.base, sizeof client.base, "https://127.0.0.1:%u", fake_tls_port(&other));
    assert_int_equal(pthread_create(&thread, NULL, request_with_a_system_ca, ca_file), 0);
    pthread_join(thread, &result);
    fake_tls_stop(&other);
    end();
    if ((intptr_t)result == MOUNT_NOT_PERMITTED)
        skip();
    assert_int_equal((intptr_t)result, 0);
}

static void another_host_is_refused(void **state)
{
    const struct fake_tls_reply reply = SAY(200, "{\"kind\":\"Pod\"}");

    (void)state;
    begin_as("127.0.0.2", &reply, 1);
    assert_false(get().is_good);
    assert_int_equal(requests(), 0);
    end();
}

static void a_replaced_ca_file_is_reloaded(void **state)
{
    struct fake_tls other;
    const struct fake_tls_reply reply = SAY(200, "{\"kind\":\"Pod\"}");

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    assert_true(get().is_good);
    fake_tls_start(&other, scratch_path("%s/ca.crt", folder), "127.0.0.1", &reply, 1); /* overwrites the file */
    assert_false(get().is_good);
    snprintf(client.base, sizeof client.base, "https://127.0.0.1:%u", fake_tls_port(&other));
    assert_true(get().is_good);
    fake_tls_stop(&other);
    end();
}

static void without_a_token_nothing_is_sent(void **state)
{
    static char long_token[16 * 1024];

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    write_token("");
    assert_false(get().is_good);
    memset(long_token, 'a', sizeof long_token - 1);
    write_token(long_token);
    assert_false(get().is_good);
    delete_token(NULL);
    assert_non_null(strstr(get().problem, "automountServiceAccountToken"));
    assert_int_equal(requests(), 0);
    write_token("eyJ-a\r\nX-Injected: yes");
    assert_true(get().is_good);
    assert_null(strstr(tls.requests[0], "X-Injected"));
    end();
}

static void a_7_kib_token_is_sent(void **state)
{
    static char token[7 * 1024];

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    memset(token, 'a', sizeof token - 1);
    write_token(token);
    assert_true(get().is_good);
    assert_non_null(strstr(tls.requests[0], token));
    end();
}

static void without_the_ca_nothing_is_sent(void **state)
{
    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    unlink(client.ca_file);
    assert_false(get().is_good);
    assert_int_equal(requests(), 0);
    end();
}

static void a_refused_connection_fails_quickly(void **state)
{
    BEGIN(SAY(0, ""));
    snprintf(client.base, sizeof client.base, "https://127.0.0.1:%d", fake_refusing_port());
    assert_false(get().is_good);
    end();
}

static void the_api_address_comes_from_the_environment(void **state)
{
    struct usher_error err = {0};

    (void)state;
    setenv("KUBERNETES_SERVICE_HOST", "fd00::1", 1);
    setenv("KUBERNETES_SERVICE_PORT", "6443", 1);
    assert_true(kube_client_init(&client, &settings, -1, &err));
    assert_string_equal(client.base, "https://[fd00::1]:6443");
    kube_client_done(&client);
    unsetenv("KUBERNETES_SERVICE_PORT");
    assert_true(kube_client_init(&client, &settings, -1, &err));
    assert_string_equal(client.base, "https://[fd00::1]:443");
    kube_client_done(&client);
    settings.pod_namespace[0] = '\0';
    assert_false(kube_client_init(&client, &settings, -1, &err));
    kube_client_done(&client);
    unsetenv("KUBERNETES_SERVICE_HOST");
    assert_false(kube_client_init(&client, &settings, -1, &err));
    kube_client_done(&client);
}

static void invalid_object_names_are_rejected(void **state)
{
    static const char *const bad[] = {"", "a/b", "../secrets/x", "..", ".", "a?b", "a#b", "a%2fb", "a b", "A", "a\n"};
    char path[HTTP_URL_BYTES] = "untouched";
    static char long_name[HTTP_URL_BYTES];
    struct usher_error err = {0};

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        if (kube_path(path, "/api/v1", "ns", "pods", bad[i], &err) ||
            kube_path(path, "/api/v1", bad[i], "pods", "a", &err))
            fail_msg("%s", bad[i]);
    assert_true(kube_path(path, "/api/v1", "ns", "pods", "etcd-0.x", &err));
    assert_string_equal(path, "/api/v1/namespaces/ns/pods/etcd-0.x");
    memset(long_name, 'a', sizeof long_name - 1);
    assert_false(kube_path(path, "/api/v1", "ns", "pods", long_name, &err));
}

/* Without POD_NAME no request is sent, because it would list all pods. */
static void a_pod_without_a_name_is_not_requested(void **state)
{
    struct pod_facts facts;
    struct usher_error err = {0};

    BEGIN(SAY(200, "{\"kind\":\"Pod\"}"));
    settings.pod_name[0] = '\0';
    kube_read_pod(&client, &settings, NULL, deadline_in_ms(LONG_MS), &facts, &err);
    assert_true(facts.answer == API_UNKNOWN && requests() == 0 && err.text[0] != '\0');
    end();
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, kube_bench_set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_get_sends_the_token),
        TEST(the_token_is_read_for_every_request),
        TEST(a_401_is_retried_once),
        TEST(a_second_401_is_not_retried),
        TEST(there_is_no_retry_if_the_token_is_gone),
        TEST(error_statuses_are_reported),
        TEST(only_a_404_about_the_object_means_missing),
        TEST(a_body_that_is_not_an_object_fails),
        TEST(an_oversized_body_fails),
        TEST(a_truncated_body_fails),
        TEST(a_call_times_out_at_the_deadline),
        TEST(only_an_interruptible_call_is_interrupted),
        TEST(a_call_times_out_after_three_seconds_at_most),
        TEST(a_stalled_handshake_times_out),
        TEST(a_server_without_tls_gets_no_token),
        TEST(redirects_are_not_followed),
        TEST(another_ca_is_refused),
        TEST(system_cas_are_not_trusted),
        TEST(another_host_is_refused),
        TEST(a_replaced_ca_file_is_reloaded),
        TEST(without_a_token_nothing_is_sent),
        TEST(a_7_kib_token_is_sent),
        TEST(without_the_ca_nothing_is_sent),
        TEST(a_refused_connection_fails_quickly),
        TEST(the_api_address_comes_from_the_environment),
        TEST(invalid_object_names_are_rejected),
        TEST(a_pod_without_a_name_is_not_requested),
    };
    return cmocka_run_group_tests_name("kube_client", tests, NULL, NULL);
}
