#include "tcp_line.h"

#include <string.h>

enum { ESTABLISHED = 1, IPV4_DIGITS = 8, FIELDS_TO_INODE = 5 };

static const char hex_digits[] = "0123456789ABCDEF";

/* A line ends with a newline, which is neither a digit nor a skipped character, so parsing never passes it. */
static bool skip(const char **at, char what)
{
    if (**at != what)
        return false;
    (*at)++;
    return true;
}

/* Reads exactly `digits` hex digits. Returns false on any other character. */
static bool read_hex(const char **at, size_t digits, uint32_t *out)
{
    *out = 0;
    for (; digits > 0; digits--) {
        const char *digit = memchr(hex_digits, *(*at)++, sizeof hex_digits - 1);
        if (digit == NULL)
            return false;
        *out = *out << 4 | (uint32_t)(digit - hex_digits);
    }
    return true;
}

/* The kernel prints each 32 bits of an address as a host-order integer, whose bytes in memory are in network order. */
static bool read_end(const char **at, struct tcp_end *out)
{
    static const uint8_t mapped[TCP_ADDRESS_BYTES] = {[10] = 0xff, [11] = 0xff};
    uint32_t part;

    memcpy(out->address, mapped, sizeof mapped);
    for (size_t to = strspn(*at, hex_digits) == IPV4_DIGITS ? 12 : 0; to < TCP_ADDRESS_BYTES; to += sizeof part) {
        if (!read_hex(at, 2 * sizeof part, &part))
            return false;
        memcpy(out->address + to, &part, sizeof part);
    }
    return skip(at, ':') && read_hex(at, 4, &out->port);
}

/* A socket gets an inode only when a process accepts it. */
static bool has_inode(const char *at)
{
    for (int field = 0; field < FIELDS_TO_INODE; field++) {
        at += strspn(at, " ");
        at += strcspn(at, " \n");
    }
    at += strspn(at, " ");
    return *at >= '1' && *at <= '9';
}

/* "   0: 0100007F:0CEA 0200000A:D431 01 00000000:00000000 00:00000000 00000000     0        0 823300 ..." */
bool tcp_line_read(const char *line, struct tcp_line *out)
{
    const char *at = line + strspn(line, " 0123456789");
    struct tcp_line read;
    uint32_t state;

    if (!skip(&at, ':') || !skip(&at, ' ') || !read_end(&at, &read.ours) || !skip(&at, ' ') ||
        !read_end(&at, &read.theirs) || !skip(&at, ' ') || !read_hex(&at, 2, &state) || state != ESTABLISHED)
        return false;
    read.is_accepted = has_inode(at);
    *out = read;
    return true;
}
