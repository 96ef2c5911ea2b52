/* The URL parser. test_member_list.c covers URL comparison. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/net/url.h"

enum { BRACKETED = 1, HAS_PORT = 2, NAME = 4 };

static void urls_are_split_into_their_parts(void **state)
{
    static const struct {
        const char *text, *scheme, *authority, *host, *path;
        int32_t port;
        int flags;
    } rows[] = {
        {"http://etcd-0.etcd:2380", "http", "etcd-0.etcd:2380", "etcd-0.etcd", "", 2380, HAS_PORT | NAME},
        {"https://10.0.0.1:2379/", "https", "10.0.0.1:2379", "10.0.0.1", "/", 2379, HAS_PORT},
        {"http://10.0.0.1.example:1", "http", "10.0.0.1.example:1", "10.0.0.1.example", "", 1, HAS_PORT | NAME},
        {"http://[fd00::1]:2380", "http", "[fd00::1]:2380", "fd00::1", "", 2380, BRACKETED | HAS_PORT},
        {"http://[fe80::1%25eth0]:1/a", "http", "[fe80::1%25eth0]:1", "fe80::1%25eth0", "/a", 1, BRACKETED | HAS_PORT},
        {"http://[fd00::1]", "http", "[fd00::1]", "fd00::1", "", -1, BRACKETED},
        {"http://a/b:80", "http", "a", "a", "/b:80", -1, NAME},
        {"a:80/?to=http://b:81", "", "a:80", "a", "/?to=http://b:81", 80, HAS_PORT | NAME},
        {"[::]:0", "", "[::]:0", "::", "", 0, BRACKETED | HAS_PORT},
        {":2383", "", ":2383", "", "", 2383, HAS_PORT},
        {"fd00::1:2380", "", "fd00::1:2380", "fd00::1", "", 2380, HAS_PORT | NAME},
        {"unix://localhost:2380", "unix", "localhost:2380", "localhost", "", 2380, HAS_PORT | NAME},
        {"unixs:///run/etcd.sock", "unixs", "", "", "/run/etcd.sock", -1, 0},
        {"http://u:p@a:1", "http", "u:p@a:1", "u:p@a", "", 1, HAS_PORT | NAME},
        {"a:65535", "", "a:65535", "a", "", 65535, HAS_PORT | NAME},
        {"a:65536", "", "a:65536", "a", "", -1, HAS_PORT | NAME},
        {"a:000080", "", "a:000080", "a", "", -1, HAS_PORT | NAME},
        {"a:80x", "", "a:80x", "a", "", -1, HAS_PORT | NAME},
        {"a:-1", "", "a:-1", "a", "", -1, HAS_PORT | NAME},
        {"a:", "", "a:", "a", "", -1, HAS_PORT | NAME},
        {"[::1:80", "", "[::1:80", "[::1", "", 80, HAS_PORT | NAME},
        {"[]", "", "[]", "", "", -1, BRACKETED},
        {"[", "", "[", "[", "", -1, NAME},
        {"://a", "", ":", "", "//a", -1, HAS_PORT},
        {"", "", "", "", "", -1, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct url_parts url = url_split(rows[i].text);
        int flags =
            (url.is_bracketed ? BRACKETED : 0) | (url.has_port ? HAS_PORT : 0) | (url_host_is_name(&url) ? NAME : 0);

        if (!url_span_is(url.scheme, rows[i].scheme) || !url_span_is(url.authority, rows[i].authority) ||
            !url_span_is(url.host, rows[i].host) || strcmp(url.path, rows[i].path) != 0 || url.port != rows[i].port ||
            flags != rows[i].flags)
            fail_msg("\"%s\" is split incorrectly", rows[i].text);
    }
}

static void spans_are_compared_and_copied(void **state)
{
    struct url_span host = url_split("http://Etcd:2380").host;
    char text[5];

    (void)state;
    assert_true(url_span_is(host, "etcd"));
    assert_false(url_span_is(host, "etc"));
    assert_false(url_span_is(host, "etcd:"));
    assert_false(url_span_is(host, "etce"));
    assert_true(url_span_copy(host, text, 5));
    assert_string_equal(text, "Etcd");
    assert_false(url_span_copy(host, text, 4));
    assert_string_equal(text, "Etc");
}

static void one_character_is_enough_to_compare(void **state)
{
    (void)state;
    assert_true(url_equals("a", "A/"));
    assert_false(url_equals("/", "/"));
    assert_true(url_has_host_of("s://a:1", "s://A:2"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(urls_are_split_into_their_parts),
        cmocka_unit_test(one_character_is_enough_to_compare),
        cmocka_unit_test(spans_are_compared_and_copied),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
