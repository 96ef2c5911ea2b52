#include "usher/util/typed_text.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

const char *typed_text_skip_mark(const char *text) { return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text; }

static void add_utf8(struct bounded_text *out, uint32_t code)
{
    static const unsigned char leads[] = {0, 0xc0, 0xe0, 0xf0};
    size_t more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    unsigned char bytes[4];

    for (size_t i = more; i > 0; i--, code >>= 6)
        bytes[i] = (unsigned char)(0x80 | (code & 0x3f));
    bytes[0] = (unsigned char)(leads[more] | code);
    (void)bounded_text_add(out, (const char *)bytes, more + 1);
}

/* `high` is the index of a unit's high byte. A single last byte is paired with the text's terminator. */
static void add_utf16(struct bounded_text *out, const unsigned char *from, size_t bytes, size_t high)
{
    for (size_t i = 0; i < bytes; i += 2) {
        uint32_t code = (uint32_t)from[i + high] << 8 | from[i + 1 - high];
        if (code >> 10 == 0xd800 >> 10 && i + 3 < bytes && from[i + 2 + high] >> 2 == 0xdc >> 2) {
            i += 2;
            code = 0x10000 + ((code & 0x3ff) << 10 | (from[i + high] & 3U) << 8 | from[i + 1 - high]);
        }
        if (i > 0 || code != 0xfeff)
            add_utf8(out, code);
    }
}

/* Without a mark, the zero byte of an ASCII character identifies UTF-16. */
bool typed_text_decode(struct bounded_text *text)
{
    const unsigned char *from = (const unsigned char *)text->data;
    struct bounded_text decoded = {.max_bytes = text->max_bytes}, *unused = text;
    bool is_done;

    if (text->length_bytes < 2)
        return true;
    if (from[1] == 0 || (from[0] == 0xff && from[1] == 0xfe))
        add_utf16(&decoded, from, text->length_bytes, 1);
    else if (from[0] == 0 || (from[0] == 0xfe && from[1] == 0xff))
        add_utf16(&decoded, from, text->length_bytes, 0);
    else if (typed_text_skip_mark(text->data) != text->data)
        (void)bounded_text_add(&decoded, text->data + 3, text->length_bytes - 3);
    else
        return true;
    is_done = !decoded.overflowed;
    if (!is_done)
        unused = &decoded;
    if (unused->data != NULL)
        OPENSSL_cleanse(unused->data, unused->length_bytes);
    bounded_text_done(unused);
    if (is_done)
        *text = decoded;
    return is_done;
}

enum text_file_state typed_text_read(const char *path, size_t max_bytes, struct bounded_text *out_text,
                                     struct usher_error *err)
{
    enum text_file_state state = text_file_read(path, max_bytes, out_text, err);

    if (state != TEXT_FILE_READ || typed_text_decode(out_text))
        return state;
    usher_error_set(err, "%s is larger than %zu bytes in UTF-8", path, max_bytes);
    return TEXT_FILE_UNREADABLE;
}

enum tri typed_text_switch(const char *text)
{
    static const char *const words[] = {"true", "1", "false", "0", ""};
    static const char blanks[] = " \t\r\n";

    text += strspn(text, blanks);
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t length = strlen(words[i]);
        if (strncasecmp(text, words[i], length) == 0 && text[length + strspn(text + length, blanks)] == '\0')
            return i < 2 ? TRI_YES : TRI_NO;
    }
    return TRI_UNKNOWN;
}

const char *typed_text_hint(const char *value)
{
    size_t length = strlen(value);

    if (length > 0 && value[length - 1] == '\r')
        return "the value has a Windows line ending: convert its file with `sed -i 's/\\r$//' FILE`";
    if (typed_text_skip_mark(value) != value)
        return "the value starts with a byte-order mark: save its file without one";
    if (length > 1 && (value[0] == '"' || value[0] == '\'') && value[length - 1] == value[0])
        return "the quotes are part of the value: remove them";
    return isspace((unsigned char)value[0]) || (length > 0 && isspace((unsigned char)value[length - 1]))
               ? "the value has leading or trailing whitespace"
               : NULL;
}

bool typed_text_number(const char *text, uint64_t max, uint64_t *out)
{
    char *end = NULL;
    uint64_t number;

    if (text == NULL || text[0] < '0' || text[0] > '9') /* strtoull() would accept a sign or whitespace */
        return false;
    errno = 0;
    number = strtoull(text, &end, 10);
    if (errno != 0 || *end != '\0' || number > max)
        return false;
    *out = number;
    return true;
}
