/* Certificates that are exchanged in place: who takes the former ones alone is still reached, and who takes neither is
 * told from silence. */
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

struct told {
    struct answer answer;
    enum http_rejection rejection;
};

static void take(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct told *told = tag;

    take_answer(self, batch, &told->answer, reply);
    told->rejection = reply->rejection;
}

static struct told ask_with(struct http_client *client, const struct fake_tls *server, const struct http_tls *tls)
{
    struct told told = {0};
    struct http_batch *batch = begin_batch(client, take, NULL, LONG_MS);
    char url[80];

    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(server));
    http_batch_add(batch,
                   &(struct http_request){
                       .url = url, .body = "{}", .is_write = true, .tls = tls, .max_body_bytes = 64, .tag = &told});
    assert_true(http_batch_run(batch, false));
    return told;
}

static struct told ask(struct http_client *client, const struct fake_tls *server, const char *ca_file,
                       bool keeps_previous)
{
    return ask_with(client, server, &(struct http_tls){.ca_file = ca_file, .keeps_previous = keeps_previous});
}

static void exchange(const char *from, const char *to)
{
    static char text[16384];
    size_t length = scratch_read(from, text, sizeof text);

    scratch_write(to, text, length);
}

static void the_former_authority_is_tried_too(void **state)
{
    const char *folder = *state, *ca_file = scratch_path("%s/ca.crt", folder),
               *first = scratch_path("%s/1.crt", folder), *second = scratch_path("%s/2.crt", folder);
    struct fake_tls old, new;

    fake_tls_start(&old, first, "127.0.0.1", &yes, 1);
    fake_tls_start(&new, second, "127.0.0.1", &yes, 1);
    for (int keeps_previous = 0; keeps_previous < 2; keeps_previous++) {
        struct http_client *client = new_client(-1);
        struct told told;
        exchange(first, ca_file);
        assert_int_equal(ask(client, &old, ca_file, keeps_previous).answer.outcome, HTTP_ANSWERED);
        told = ask(client, &new, ca_file, keeps_previous);
        assert_int_equal(told.answer.outcome, HTTP_NOT_SENT);
        assert_int_equal(told.rejection, HTTP_SERVER_UNTRUSTED);
        exchange(second, ca_file);
        for (int turn = 0; turn < 2; turn++) {
            assert_int_equal(ask(client, &new, ca_file, keeps_previous).answer.outcome, HTTP_ANSWERED);
            assert_int_equal(ask(client, &old, ca_file, keeps_previous).answer.outcome,
                             keeps_previous ? HTTP_ANSWERED : HTTP_NOT_SENT);
            assert_int_equal(http_client_previous_tls_hosts(client), keeps_previous);
        }
        http_client_free(client);
    }
    fake_tls_stop(&old);
    fake_tls_stop(&new);
}

/* Somebody has written the key, and not yet the certificate: no server is to blame, and nobody is kept out. */
static void between_a_key_and_its_certificate(void **state)
{
    const char *folder = *state, *ca_file = scratch_path("%s/ca.crt", folder),
               *certificate = scratch_path("%s/client.crt", folder), *key = scratch_path("%s/client.key", folder),
               *next = scratch_path("%s/next.crt", folder);
    const struct http_tls tls = {.ca_file = ca_file, .cert_file = certificate, .key_file = key, .keeps_previous = true};
    struct http_client *client = new_client(-1);
    struct fake_tls server;

    fake_tls_start(&server, ca_file, "127.0.0.1", &yes, 1);
    fake_tls_write_client(certificate, key);
    assert_int_equal(ask_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
    fake_tls_write_client(next, key);
    for (int turn = 0; turn < 2; turn++) {
        assert_int_equal(ask_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
        assert_int_equal(http_client_previous_tls_hosts(client), 0);
        assert_false(http_client_files_are_unusable(client)); /* not after so short a time */
    }
    exchange(next, certificate);
    assert_int_equal(ask_with(client, &server, &tls).answer.outcome, HTTP_ANSWERED);
    assert_int_equal(http_client_previous_tls_hosts(client), 0);
    http_client_free(client);
    fake_tls_stop(&server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(between_a_key_and_its_certificate, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(the_former_authority_is_tried_too, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
