/* URLs are normalized to the form that etcd accepts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "settings/settings_parse.h"

/* etcd rejects http://a:2380/ with "URL must not contain a path", also in a member add request. */
static void a_final_slash_is_dropped(void **state)
{
    struct url_list urls = {0};
    struct usher_error err = {0};

    (void)state;
    assert_true(parse_urls("http://a:2380/, https://[::1]:2380/,http://b:2380", &urls, &err));
    assert_int_equal(urls.count, 3);
    assert_string_equal(urls.url[0], "http://a:2380");
    assert_string_equal(urls.url[1], "https://[::1]:2380");
    assert_string_equal(urls.url[2], "http://b:2380");
    assert_false(parse_urls("http://a:2380//", &urls, &err));
    assert_false(parse_urls("http://a:2380/x", &urls, &err));
    assert_int_equal(urls.count, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_final_slash_is_dropped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
