/* The parsers of single values. On failure each says what is allowed; settings_problem() collects these messages. */
#include "settings_parse.h"

#include <errno.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool parse_text(const char *text, char *out, size_t out_bytes, struct usher_error *err)
{
    size_t length = strlen(text);
    json_t *utf8;

    if (length >= out_bytes)
        return usher_error_set(err, "at most %zu bytes", out_bytes - 1);
    if (strpbrk(text, "\n\r") != NULL)
        return usher_error_set(err, "one line of text");
    utf8 = json_string(text);
    json_decref(utf8);
    if (utf8 == NULL) /* the set record and the agent's other files could not store it */
        return usher_error_set(err, "valid UTF-8");
    memcpy(out, text, length + 1);
    return true;
}

bool parse_unsigned(const char *text, unsigned max, unsigned *out, struct usher_error *err)
{
    char *end = NULL;
    unsigned long value;

    errno = 0;
    value = strtoul(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || value > max)
        return usher_error_set(err, "an integer from 0 to %u", max);
    *out = (unsigned)value;
    return true;
}

bool duration_parse(const char *text, int64_t *out_ms, struct usher_error *err)
{
    static const struct {
        const char *name;
        int64_t factor;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60 * 1000}, {"h", 60 * 60 * 1000}};
    static const char allowed[] = "a duration such as 250ms, 5s, 2m or 1h";
    /* The limit ensures that sums of a few durations cannot overflow. */
    static const int64_t max_ms = (int64_t)10 * 365 * 24 * 60 * 60 * 1000;
    char *end = NULL;
    long long value;

    errno = 0;
    value = strtoll(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || errno != 0)
        return usher_error_set(err, "%s", allowed);
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (strcmp(end, units[i].name) == 0 || (*end == '\0' && value == 0)) {
            if (value > max_ms / units[i].factor)
                return usher_error_set(err, "a duration of at most ten years");
            *out_ms = (int64_t)value * units[i].factor;
            return true;
        }
    return usher_error_set(err, "%s", allowed);
}

/* Checks the characters of a host or DNS name. */
static bool is_host_text(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if ((unsigned char)text[i] <= ' ' || strchr("@,'\"?#\\%\x7f", text[i]) != NULL)
            return false;
    return length > 0;
}

/* Accepts http(s)://HOST:PORT with an optional trailing slash. HOST is a name, an IPv4 address or [IPv6]. */
bool url_is_valid(const char *url)
{
    struct url_parts parts = url_split(url);
    struct url_span host = parts.host;

    if (strncmp(url, "http://", 7) != 0 && !url_is_https(url))
        return false;
    if (parts.port <= 0 || (parts.path[0] != '\0' && strcmp(parts.path, "/") != 0) ||
        !is_host_text(host.start, host.length))
        return false;
    if (parts.is_bracketed)
        return host.length >= strlen("::") && memchr(host.start, ']', host.length) == NULL;
    return host.start[0] != '[' && memchr(host.start, ':', host.length) == NULL;
}

/* Splits at commas; blanks around an entry are dropped, empty entries skipped. */
bool split_list(const char *text, bool (*add)(void *self, const char *entry, struct usher_error *err), void *self,
                struct usher_error *err)
{
    while (*text != '\0') {
        size_t length = strcspn(text, ",");
        const char *from = text, *to = text + length;
        char entry[SETTING_TEXT_BYTES];

        text += length + (text[length] == ',' ? 1 : 0);
        while (from < to && (*from == ' ' || *from == '\t'))
            from++;
        while (to > from && (to[-1] == ' ' || to[-1] == '\t'))
            to--;
        if (from == to)
            continue;
        if ((size_t)(to - from) >= sizeof entry)
            return usher_error_set(err, "entries of at most %d bytes", SETTING_TEXT_BYTES - 1);
        memcpy(entry, from, (size_t)(to - from));
        entry[to - from] = '\0';
        if (!add(self, entry, err))
            return false;
    }
    return true;
}

/* Drops a trailing slash: etcd rejects any path, even "/", and would not recognize the URL. */
static bool add_url(void *self, const char *entry, struct usher_error *err)
{
    struct url_list *list = self;
    size_t length = strlen(entry);

    if (!url_is_valid(entry) || strlen(entry) >= URL_BYTES)
        return usher_error_set(err, "URLs of the form http(s)://HOST:PORT");
    if (list->count >= MEMBER_URLS_MAX)
        return usher_error_set(err, "at most %d URLs", MEMBER_URLS_MAX);
    length -= entry[length - 1] == '/' ? 1 : 0;
    memcpy(list->url[list->count], entry, length);
    list->url[list->count++][length] = '\0';
    return true;
}

bool parse_urls(const char *text, struct url_list *out, struct usher_error *err)
{
    struct url_list list = {0};

    if (!split_list(text, add_url, &list, err))
        return false;
    if (list.count == 0)
        return usher_error_set(err, "at least one URL");
    *out = list;
    return true;
}

/* Accepts NAME:PORT. */
static bool is_name_and_port(const char *text)
{
    struct url_parts parts = url_split(text);
    return parts.scheme.length == 0 && parts.path[0] == '\0' && parts.port > 0 &&
           is_host_text(parts.host.start, parts.host.length);
}

struct endpoints {
    size_t count;
    char (*texts)[URL_BYTES];
};

static bool add_endpoint(void *self, const char *entry, struct usher_error *err)
{
    struct endpoints *endpoints = self;
    bool is_dns = strncmp(entry, "dns:", 4) == 0, is_srv = strncmp(entry, "srv:", 4) == 0;

    if (strlen(entry) >= URL_BYTES || (is_dns && !is_name_and_port(entry + 4)) ||
        (is_srv && !is_host_text(entry + 4, strlen(entry + 4))) || (!is_dns && !is_srv && !url_is_valid(entry)))
        return usher_error_set(err, "entries of the form http(s)://HOST:PORT, dns:NAME:PORT or srv:DOMAIN");
    if (endpoints->count >= ENDPOINT_TEXTS_MAX)
        return usher_error_set(err, "at most %d entries", ENDPOINT_TEXTS_MAX);
    memcpy(endpoints->texts[endpoints->count++], entry, strlen(entry) + 1);
    return true;
}

bool parse_endpoints(const char *text, char (*out_texts)[URL_BYTES], size_t *out_count, struct usher_error *err)
{
    struct endpoints endpoints = {.texts = out_texts};

    if (!split_list(text, add_endpoint, &endpoints, err))
        return false;
    *out_count = endpoints.count;
    return true;
}

bool parse_word(const char *text, const struct word_value *words, size_t count, int *out, struct usher_error *err)
{
    char allowed[256] = "";

    for (size_t i = 0; i < count; i++) {
        size_t used = strlen(allowed);
        if (strcasecmp(text, words[i].word) == 0) { /* also True or ALWAYS, as users and YAML write them */
            *out = words[i].value;
            return true;
        }
        snprintf(allowed + used, sizeof allowed - used, "%s%s",
                 i == 0           ? ""
                 : i + 1 == count ? " or "
                                  : ", ",
                 words[i].word);
    }
    return usher_error_set(err, "%s", allowed);
}

void settings_problem(struct usher_error *problems, const char *format, ...)
{
    static const char more[] = "\n(and more)";
    size_t used = strlen(problems->text), free_bytes = sizeof problems->text - used;
    char line[PATH_BYTES * 2];
    va_list values;

    va_start(values, format);
    vsnprintf(line, sizeof line, format, values);
    va_end(values);
    problems->exit = USHER_EXIT_USAGE;
    if (used >= sizeof more && strcmp(problems->text + used - (sizeof more - 1), more) == 0)
        return;
    if (strlen(line) + 1 + sizeof more < free_bytes)
        snprintf(problems->text + used, free_bytes, "%s%s", used > 0 ? "\n" : "", line);
    else
        memcpy(problems->text + used, more, sizeof more); /* the branch above always leaves space for this */
}
