/* Keys come from clients, and are printed to terminals and pasted into shells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/util/key_text.h"

static void keys_are_one_printable_word(void **state)
{
    static const struct {
        const char *key;
        size_t bytes;
        const char *text;
    } rows[] = {
        {"/registry/pods/a-1", 18, "/registry/pods/a-1"},
        {"", 0, "$''"},
        {"a b", 3, "$'a b'"},
        {"$(id)", 5, "$'$(id)'"},
        {"a\0b\n", 4, "$'a\\x00b\\x0a'"},
        {"\x1b[2J", 4, "$'\\x1b[2J'"},
        {"it's\\", 5, "$'it\\x27s\\x5c'"},
        {"\xc2\x9b", 2, "$'\\xc2\\x9b'"},
    };
    char text[KEY_TEXT_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_string_equal(key_text(rows[i].key, rows[i].bytes, text), rows[i].text);
}

static void a_long_key_is_visibly_shortened(void **state)
{
    static const char fills[] = {'a', '\1'};
    char key[2 * KEY_TEXT_BYTES], text[KEY_TEXT_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof fills; i++) {
        memset(key, fills[i], sizeof key);
        key_text(key, sizeof key, text);
        assert_string_equal(text + strlen(text) - 4, "'...");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_are_one_printable_word),
        cmocka_unit_test(a_long_key_is_visibly_shortened),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
