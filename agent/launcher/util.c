/* Replacements for printf(), snprintf() and strtol(), which would enlarge the binary, and other small helpers. */
#include <ftw.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "launcher.h"

enum { PARTS_MAX = 24, SEPARATOR_BYTES = 8, OPEN_DIRECTORIES_MAX = 16 };

static struct iovec bytes(const char *text, size_t length)
{
    return (struct iovec){(void *)(unsigned long)text, length};
}

/* Finds the separator before the evidence or the remedy of a message (usher/util/message.h). */
static const char *find_separator(const char *text)
{
    while ((text = strstr(text, ". ")) != NULL && strncmp(text, ". Seen: ", SEPARATOR_BYTES) != 0 &&
           strncmp(text, ". Next: ", SEPARATOR_BYTES) != 0)
        text++;
    return text;
}

void print_message(const char *first, ...)
{
    struct iovec parts[PARTS_MAX];
    bool is_terminal = isatty(STDERR_FILENO) == 1;
    int count = 0;
    va_list values;

    parts[count++] = bytes("etcd-usher-exec: ", 17);
    va_start(values, first);
    for (const char *part = first; part != NULL && count < PARTS_MAX - 1; part = va_arg(values, const char *)) {
        for (const char *mark; is_terminal && count < PARTS_MAX - 3 && (mark = find_separator(part)) != NULL;
             part = mark + 2) {
            parts[count++] = bytes(part, (size_t)(mark - part));
            parts[count++] = bytes("\n    ", 5);
        }
        parts[count++] = bytes(part, strlen(part));
    }
    va_end(values);
    parts[count++] = bytes("\n", 1);
    if (writev(STDERR_FILENO, parts, count) < 0)
        return; /* there is nowhere to report the error */
}

bool concatenate(char *out, size_t out_bytes, ...)
{
    size_t length = 0;
    const char *part;
    va_list parts;

    out[0] = '\0';
    va_start(parts, out_bytes);
    while ((part = va_arg(parts, const char *)) != NULL && strlen(part) < out_bytes - length) {
        memcpy(out + length, part, strlen(part) + 1);
        length += strlen(part);
    }
    va_end(parts);
    return part == NULL;
}

const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? path : slash + 1;
}

bool is_etcd(const char *program) { return strcmp(base_name(program), "etcd") == 0; }

const char *format_number(long long value, char buffer[NUMBER_TEXT_BYTES])
{
    char *at = buffer + NUMBER_TEXT_BYTES - 1;

    *at = '\0';
    do
        *--at = (char)('0' + value % 10);
    while ((value /= 10) > 0);
    return at;
}

long long read_digits(const char *text, const char **out_end_or_null)
{
    static const long long enough = 10000000000000000;
    long long value = 0;

    for (; *text >= '0' && *text <= '9'; text++)
        value = value < enough ? value * 10 + (*text - '0') : value;
    if (out_end_or_null != NULL)
        *out_end_or_null = text;
    return value;
}

static int remove_entry(const char *path, const struct stat *entry, int kind, struct FTW *position)
{
    (void)entry, (void)kind, (void)position;
    (void)remove(path);
    return 0;
}

void remove_tree(const char *path) { (void)nftw(path, remove_entry, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS); }

long long now_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (long long)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}
