#include "usher/util/text_parts.h"

#include <langinfo.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { TEXT_BYTES = 4096, INDENT = 4, DEFAULT_COLUMNS = 80, SCREEN_BYTES = 32 * 1024 };

/* Finds the last marker, because quoted text precedes the remedy and may contain the same marker. */
static const char *find_next(const char *text)
{
    const char *last = text + strlen(text);

    for (const char *at = text; (at = strstr(at, TEXT_NEXT)) != NULL; at++)
        last = at;
    return last;
}

/* Finds where an overlong headline can be cut, or returns NULL. */
static const char *find_gap(const char *text)
{
    for (size_t i = HEADLINE_BYTES; i > 0; i--)
        if (text[i + 1] == ' ' && (text[i] == ':' || text[i] == ';' || text[i] == '.'))
            return text + i;
    return NULL;
}

struct text_parts text_parts_read(const char *text)
{
    const char *next = find_next(text), *mark = strstr(text, TEXT_SEEN), *headline_end = next, *seen = next,
               *gap = NULL;
    struct text_parts parts = {0};

    if (mark != NULL && mark < next) {
        headline_end = mark;
        seen = mark + strlen(TEXT_SEEN);
    }
    if (headline_end - text > HEADLINE_BYTES)
        gap = find_gap(text);
    if (gap != NULL) {
        headline_end = gap;
        seen = gap + 2;
    }
    parts.headline = (struct text_part){text, (size_t)(headline_end - text)};
    parts.seen = (struct text_part){seen, (size_t)(next - seen)};
    if (*next != '\0')
        next += strlen(TEXT_NEXT);
    parts.next = (struct text_part){next, strlen(next)};
    return parts;
}

void text_parts_fit(const char *text, char *out, size_t out_bytes)
{
    const char *next = find_next(text);
    size_t capacity = out_bytes - 1, kept = (size_t)(next - text), headline = text_parts_read(text).headline.bytes,
           next_bytes = strlen(next);

    if (kept + next_bytes > capacity) {
        kept = next_bytes + headline < capacity ? capacity - next_bytes : headline < capacity ? headline : capacity;
        while (kept > 0 && ((unsigned char)text[kept] & 0xc0) == 0x80) /* not within a UTF-8 sequence */
            kept--;
    }
    snprintf(out, out_bytes, "%.*s%s", (int)kept, text, next);
}

static void add_paragraph(const struct terminal *terminal, const char *label, const char *text, size_t bytes,
                          struct bounded_text *out)
{
    char part[TEXT_BYTES], clean[TEXT_BYTES];

    snprintf(part, sizeof part, "%.*s", (int)bytes, text);
    terminal_text_clean(terminal, part, clean, sizeof clean);
    (void)bounded_text_printf(out, "%*s%s", INDENT, "", label);
    terminal_text_wrap(terminal, clean, INDENT + strlen(label), out);
}

/* Prints the command on one line of any length: the terminal wraps it, and it can still be copied intact. */
static void add_command(const struct terminal *terminal, const char *command, struct bounded_text *out)
{
    char clean[TEXT_BYTES];

    terminal_text_clean(terminal, command, clean, sizeof clean);
    (void)bounded_text_printf(out, "%*s%s\n", INDENT, "", clean);
}

void text_parts_wrap(const struct terminal *terminal, const char *before, const char *text, const char *after,
                     struct bounded_text *out)
{
    struct text_parts parts = text_parts_read(text);
    const char *command = strstr(parts.next.at, TEXT_COMMAND);
    char first[TEXT_BYTES], clean[TEXT_BYTES];

    snprintf(first, sizeof first, "%s%.*s%s", before, (int)parts.headline.bytes, parts.headline.at, after);
    terminal_text_clean(terminal, first, clean, sizeof clean);
    terminal_text_wrap(terminal, clean, INDENT, out);
    if (parts.seen.bytes > 0)
        add_paragraph(terminal, "seen: ", parts.seen.at, parts.seen.bytes, out);
    if (command != NULL)
        parts.next.bytes = (size_t)(command - parts.next.at) + strlen(TEXT_COMMAND) - 1;
    if (parts.next.bytes > 0)
        add_paragraph(terminal, "next: ", parts.next.at, parts.next.bytes, out);
    if (command != NULL)
        add_command(terminal, command + strlen(TEXT_COMMAND), out);
}

static bool read_terminal(FILE *to, struct terminal *out)
{
    struct winsize size = {0};

    if (isatty(fileno(to)) != 1)
        return false;
    if (ioctl(fileno(to), TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
        size.ws_col = DEFAULT_COLUMNS;
    *out = (struct terminal){.columns = size.ws_col, .is_utf8 = strcasecmp(nl_langinfo(CODESET), "UTF-8") == 0};
    return true;
}

void text_parts_print(FILE *to, const char *before, const char *text, const char *after)
{
    struct terminal terminal;
    struct bounded_text screen;

    if (strchr(text, '\n') != NULL || !read_terminal(to, &terminal)) {
        fprintf(to, "%s%s%s\n", before, text, after);
        return;
    }
    bounded_text_init(&screen, SCREEN_BYTES);
    text_parts_wrap(&terminal, before, text, after, &screen);
    fputs(bounded_text_c(&screen), to); /* one call, because other threads also write */
    bounded_text_done(&screen);
}
