/* Certificate rotation in place. A server that works only with the previous TLS files stays reachable, and a trust
 * failure is distinguished from a server that does not respond. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "fake_tls.h"
#include "http_bench.h"
#include "scratch.h"

static const struct fake_tls_reply yes = {.status = 200, .body = "yes"};

struct result {
    struct answer answer;
    enum http_rejection rejection;
};

static void take(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct result *result = tag;

    take_answer(self, batch, &result->answer, reply);
    result->rejection = reply->rejection;
}

static struct result send_request_with(struct http_client *client, const struct fake_tls *server,
                                       const struct http_tls *tls)
{
    struct result result = {0};
    struct http_batch *batch = begin_batch(client, take, NULL, LONG_MS);
    char url[80];

    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(server));
    http_batch_add(batch,
                   &(struct http_request){
                       .url = url, .body = "{}", .is_write = true, .tls = tls, .max_body_bytes = 64, .tag = &result});
    assert_true(http_batch_run(batch, false));
    return result;
}

static struct result send_request(struct http_client *client, const struct fake_tls *server, const char *ca_file,
                                  bool keeps_previous)
{
    return send_request_with(client, server, &(struct http_tls){.ca_file = ca_file, .keeps_previous = keeps_previous});
}

static void copy_file(const char *from, const char *to)
{
    static char text[16384];
    size_t length = scratch_read(from, text, sizeof text);

    scratch_write(to, text, length);
}

static void the_previous_ca_is_tried_too(void **state)
{
    const char *folder = *state, *ca_file = scratch_path("%s/ca.crt", folder),
               *first = scratch_path("%s/1.crt", folder), *second = scratch_path("%s/2.crt", folder);
    struct fake_tls old, new;

    fake_tls_start(&old, first, "127.0.0.1", &yes, 1);
    fake_tls_start(&new, second, "127.0.0.1", &yes, 1);
    for (int keeps_previous = 0; keeps_previous < 2; keeps_previous++) {
        struct http_client *client = new_client(-1);
        struct result result;
        copy_file(first, ca_file);
        assert_int_equal(send_request(client, &old, ca_file, keeps_previous).answer.outcome, HTTP_ANSWERED);
        result = send_request(client, &new, ca_file, keeps_previous);
        assert_int_equal(result.answer.outcome, HTTP_NOT_SENT);
        assert_int_equal(result.rejection, HTTP_SERVER_UNTRUSTED);
        copy_file(second, ca_file);
        for (int pass = 0; pass < 2; pass++) {
            assert_int_equal(send_request(client, &new, ca_file, keeps_previous).answer.outcome, HTTP_ANSWERED);
            assert_int_equal(send_request(client, &old, ca_file, keeps_previous).answer.outcome,
                             keeps_previous ? HTTP_ANSWERED : HTTP_NOT_SENT);
            assert_int_equal(http_client_previous_tls_hosts(client), keeps_previous);
        }
        http_client_free(client);
    }
    fake_tls_stop(&old);
    fake_tls_stop(&new);
}

/* The new key is written but the new certificate is not yet. Requests still succeed, and no server is reported as
 * needing the previous files. */
static void a_half_rotated_key_pair_does_not_fail_requests(void **state)
{
    const char *folder = *state, *ca_file = scratch_path("%s/ca.crt", folder),
               *certificate = scratch_path("%s/client.crt", folder), *key = scratch_path("%s/client.key", folder),
               *next = scratch_path("%s/next.crt", folder);
    const struct http_tls tls = {.ca_file = ca_file, .cert_file = certificate, .key_file = key, .keeps_previous = true};
    struct http_client *client = new_client(-1);
    struct fake_tls server;

    fake_tls_start(&server, ca_file, "127.0.0.1", &yes, 1);
    fake_tls_write_client(certificate, key);
    assert_int_equal(send_request_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
    fake_tls_write_client(next, key);
    for (int pass = 0; pass < 2; pass++) {
        assert_int_equal(send_request_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
        assert_int_equal(http_client_previous_tls_hosts(client), 0);
        assert_false(http_client_files_are_unusable(client)); /* not reported after so short a time */
    }
    copy_file(next, certificate);
    assert_int_equal(send_request_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
    assert_int_equal(http_client_previous_tls_hosts(client), 0);
    http_client_free(client);
    fake_tls_stop(&server);
}

struct rotation {
    struct http_request request;
    struct result first, second;
};

static void rotate_and_send_again(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct rotation *rotation = self;

    take(NULL, batch, tag, reply);
    if (tag != &rotation->first)
        return;
    fake_tls_write_client(rotation->request.tls->cert_file, rotation->request.tls->key_file);
    rotation->request.tag = &rotation->second;
    http_batch_add(batch, &rotation->request);
}

/* The second request replaces the connection pool while its batch is running. */
static void a_rotation_between_two_requests_of_a_batch_fails_neither(void **state)
{
    const char *folder = *state;
    const struct http_tls tls = {.ca_file = scratch_path("%s/ca.crt", folder),
                                 .cert_file = scratch_path("%s/client.crt", folder),
                                 .key_file = scratch_path("%s/client.key", folder)};
    struct http_client *client = new_client(-1);
    struct rotation rotation = {0};
    struct http_batch *batch = begin_batch(client, rotate_and_send_again, &rotation, LONG_MS);
    struct fake_tls server;
    char url[80];

    fake_tls_start(&server, tls.ca_file, "127.0.0.1", &yes, 1);
    fake_tls_write_client(tls.cert_file, tls.key_file);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&server));
    rotation.request = (struct http_request){.url = url, .tls = &tls, .max_body_bytes = 64, .tag = &rotation.first};
    http_batch_add(batch, &rotation.request);
    assert_true(http_batch_run(batch, false));
    assert_int_equal(rotation.first.answer.outcome, HTTP_ANSWERED);
    assert_int_equal(rotation.second.answer.outcome, HTTP_ANSWERED);
    http_client_free(client);
    fake_tls_stop(&server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_half_rotated_key_pair_does_not_fail_requests, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_rotation_between_two_requests_of_a_batch_fails_neither, scratch_make,
                                        scratch_remove),
        cmocka_unit_test_setup_teardown(the_previous_ca_is_tried_too, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
