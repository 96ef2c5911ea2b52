#include "usher/util/terminal_text.h"

#include <string.h>
#include <wchar.h>

/* Measures the character at `at` in bytes and cells. Returns false if it must not be displayed. */
static bool read_character(const struct terminal *terminal, const char *at, size_t *out_bytes, size_t *out_cells)
{
    mbstate_t state = {0};
    wchar_t wide = 0;
    size_t bytes;
    int cells;

    *out_bytes = *out_cells = 1;
    if ((unsigned char)*at < 0x80)
        return *at >= ' ' && *at != 0x7f;
    if (!terminal->is_utf8)
        return false;
    bytes = mbrtowc(&wide, at, strlen(at), &state);
    if (bytes == 0 || bytes > 4) /* not UTF-8, or cut off */
        return false;
    *out_bytes = bytes;
    cells = wcwidth(wide);
    if (cells <= 0) /* a C1 control, a bidirectional control or a combining mark */
        return false;
    *out_cells = (size_t)cells;
    return true;
}

void terminal_text_clean(const struct terminal *terminal, const char *from, char *out, size_t out_bytes)
{
    size_t used = 0, bytes, cells;

    for (; *from != '\0'; from += bytes) {
        bool is_shown = read_character(terminal, from, &bytes, &cells);
        if (used + (is_shown ? bytes : 1) >= out_bytes)
            break;
        if (is_shown)
            memcpy(out + used, from, bytes);
        else
            out[used] = *from == '\n' || *from == '\t' || *from == '\r' ? ' ' : '?';
        used += is_shown ? bytes : 1;
    }
    out[used] = '\0';
}

size_t terminal_text_cells(const struct terminal *terminal, const char *clean)
{
    size_t sum = 0, bytes, cells;

    for (; *clean != '\0'; clean += bytes) {
        (void)read_character(terminal, clean, &bytes, &cells);
        sum += cells;
    }
    return sum;
}

/* Returns the length in bytes of the longest prefix that fits into `cells`, and its width in *out_cells. */
static size_t fitting(const struct terminal *terminal, const char *clean, size_t cells, size_t *out_cells)
{
    size_t taken = 0, bytes, width;

    *out_cells = 0;
    while (clean[taken] != '\0') {
        (void)read_character(terminal, clean + taken, &bytes, &width);
        if (*out_cells + width > cells)
            break;
        *out_cells += width;
        taken += bytes;
    }
    return taken;
}

void terminal_text_shorten(const struct terminal *terminal, char *clean, size_t cells)
{
    const char *gap = terminal->is_utf8 ? "\u2026" : "..";
    size_t gap_cells = terminal->is_utf8 ? 1 : 2, all = terminal_text_cells(terminal, clean), head, head_cells, tail,
           skipped;

    if (all <= cells)
        return;
    if (cells <= gap_cells + 1) {
        clean[fitting(terminal, clean, cells, &head_cells)] = '\0';
        return;
    }
    head = fitting(terminal, clean, (cells - gap_cells) / 2, &head_cells);
    tail = fitting(terminal, clean, all - (cells - gap_cells - head_cells), &skipped);
    if (all - skipped > cells - gap_cells - head_cells) { /* a wide character cannot be split */
        size_t bytes, width;
        (void)read_character(terminal, clean + tail, &bytes, &width);
        tail += bytes;
    }
    while (head > 0 && tail < head + strlen(gap)) /* the three-byte ellipsis may replace only two ASCII bytes */
        head = fitting(terminal, clean, --head_cells, &skipped);
    if (tail < head + strlen(gap))
        return;
    memmove(clean + head + strlen(gap), clean + tail, strlen(clean + tail) + 1);
    memcpy(clean + head, gap, strlen(gap));
}

/* Returns the length of the command that starts at this backtick, or 0 if there is no pair of backticks. */
static size_t command_bytes(const char *clean)
{
    const char *end = clean[0] == '`' ? strchr(clean + 1, '`') : NULL;
    return end == NULL ? 0 : (size_t)(end + 1 - clean);
}

/* Returns where to break a line that is limited to the given number of bytes: at its last space outside a command. An
 * overlong first word is broken, but a command is not. */
static size_t line_bytes(const char *clean, size_t limit)
{
    size_t end = 0, at = 0;

    while (at <= limit && clean[at] != '\0') {
        size_t command = command_bytes(clean + at);
        if (clean[at] == ' ')
            end = at;
        if (end == 0 && at + command > limit)
            return at + command + strcspn(clean + at + command, " ");
        at += command > 0 ? command : 1;
    }
    return end > 0 ? end : limit;
}

void terminal_text_wrap(const struct terminal *terminal, const char *clean, size_t indent, struct bounded_text *out)
{
    size_t limit = terminal->columns > indent + 10 ? terminal->columns - indent : 10, cells;

    for (;;) {
        size_t end = fitting(terminal, clean, limit, &cells);
        if (clean[end] != '\0')
            end = line_bytes(clean, end);
        (void)bounded_text_add(out, clean, end);
        (void)bounded_text_add_c(out, "\n");
        clean += end;
        while (*clean == ' ')
            clean++;
        if (*clean == '\0')
            return;
        (void)bounded_text_printf(out, "%*s", (int)indent, "");
    }
}
