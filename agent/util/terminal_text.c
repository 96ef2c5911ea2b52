#include "usher/util/terminal_text.h"

#include <string.h>
#include <wchar.h>

/* The character at `at`: its bytes and its cells. False: it is not to be shown. */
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
    if (cells <= 0) /* a control character of C1, one that turns the direction, a mark for the one before it */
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

/* As many bytes of it as fit into `cells`; *out_cells = what they take. */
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
    if (all - skipped > cells - gap_cells - head_cells) { /* half of a wide character is none */
        size_t bytes, width;
        (void)read_character(terminal, clean + tail, &bytes, &width);
        tail += bytes;
    }
    while (head > 0 && tail < head + strlen(gap)) /* the gap's three bytes in the place of two of ASCII */
        head = fitting(terminal, clean, --head_cells, &skipped);
    if (tail < head + strlen(gap))
        return;
    memmove(clean + head + strlen(gap), clean + tail, strlen(clean + tail) + 1);
    memcpy(clean + head, gap, strlen(gap));
}

/* The length of the command that begins with this backtick; 0 = it is a lone one. */
static size_t command_bytes(const char *clean)
{
    const char *end = clean[0] == '`' ? strchr(clean + 1, '`') : NULL;
    return end == NULL ? 0 : (size_t)(end + 1 - clean);
}

/* Where a line ends that has room for `room` bytes: at its last blank outside of a command. A first word that is too
 * long is broken, a command is not. */
static size_t line_bytes(const char *clean, size_t room)
{
    size_t end = 0, at = 0;

    while (at <= room && clean[at] != '\0') {
        size_t command = command_bytes(clean + at);
        if (clean[at] == ' ')
            end = at;
        if (end == 0 && at + command > room)
            return at + command + strcspn(clean + at + command, " ");
        at += command > 0 ? command : 1;
    }
    return end > 0 ? end : room;
}

void terminal_text_wrap(const struct terminal *terminal, const char *clean, size_t indent, struct bounded_text *out)
{
    size_t room = terminal->columns > indent + 10 ? terminal->columns - indent : 10, cells;

    for (;;) {
        size_t end = fitting(terminal, clean, room, &cells);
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
