/* The parsers of single values. On failure each says what is allowed; settings_problem() collects these messages. */
#include "settings_parse.h"

#include <arpa/inet.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "usher/cluster/duration.h"
#include "usher/util/typed_text.h"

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

bool parse_directory(const char *text, char *out, size_t out_bytes, struct usher_error *err)
{
    if (text[0] != '/')
        return usher_error_set(err, "an absolute path");
    if (!parse_text(text, out, out_bytes, err))
        return false;
    for (size_t length = strlen(out); length > 1 && out[length - 1] == '/'; length--)
        out[length - 1] = '\0';
    return true;
}

/* Drops surrounding whitespace, such as the newline of a value that came from a file. */
static void copy_trimmed(const char *text, size_t length, const char *blanks, char *out, size_t out_bytes)
{
    for (; length > 0 && strchr(blanks, text[0]) != NULL; length--)
        text++;
    while (length > 0 && strchr(blanks, text[length - 1]) != NULL)
        length--;
    snprintf(out, out_bytes, "%.*s", (int)length, text);
}

bool parse_unsigned(const char *text, unsigned max, unsigned *out, struct usher_error *err)
{
    uint64_t value;

    if (!typed_text_number(text, max, &value))
        return usher_error_set(err, "an integer from 0 to %u", max);
    *out = (unsigned)value;
    return true;
}

bool duration_parse(const char *text, int64_t *out_ms, struct usher_error *err)
{
    int64_t ms = duration_ms(text);

    if (ms < 0)
        return usher_error_set(err, "a duration such as 250ms, 5s, 1h30m, 1.5h or 1d");
    if (ms > DURATION_MAX_MS)
        return usher_error_set(err, "a duration of at most ten years");
    *out_ms = ms;
    return true;
}

/* YAML reads an unquoted off as false. */
bool is_off(const char *text) { return strcasecmp(text, "off") == 0 || strcasecmp(text, "false") == 0; }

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

bool parse_next_entry(const char **list, const char *separators, char out[ENTRY_BYTES])
{
    size_t length;

    while (**list != '\0' && (strchr(" \t", **list) != NULL || strchr(separators, **list) != NULL))
        ++*list;
    length = strcspn(*list, separators);
    copy_trimmed(*list, length, " \t", out, ENTRY_BYTES);
    *list += length;
    return length > 0;
}

const char *url_syntax_hint(const char *url)
{
    struct url_parts parts = url_split(url);
    char text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    bool is_ipv6 = url_span_copy(parts.host, text, sizeof text) && inet_pton(AF_INET6, text, &address) == 1;

    return is_ipv6 && !parts.is_bracketed ? "; an IPv6 address needs brackets, as in [fd00::1] or [$(POD_IP)]" : "";
}

static bool check_entry_length(const char *entry, struct usher_error *err)
{
    return strlen(entry) < SETTING_TEXT_BYTES ||
           usher_error_set(err, "entries of at most %d bytes", SETTING_TEXT_BYTES - 1);
}

/* Drops a trailing slash: etcd rejects any path, even "/", and would not recognize the URL. */
bool parse_urls(const char *text, struct url_list *out, struct usher_error *err)
{
    struct url_list list = {0};
    char entry[ENTRY_BYTES];

    while (parse_next_entry(&text, ",", entry)) {
        size_t length = strlen(entry);
        if (!check_entry_length(entry, err))
            return false;
        if (!url_is_valid(entry) || length >= URL_BYTES)
            return usher_error_set(err, "URLs of the form http(s)://HOST:PORT%s", url_syntax_hint(entry));
        if (list.count >= MEMBER_URLS_MAX)
            return usher_error_set(err, "at most %d URLs", MEMBER_URLS_MAX);
        memcpy(list.url[list.count++], entry, entry[length - 1] == '/' ? length - 1 : length);
    }
    if (list.count == 0)
        return usher_error_set(err, "at least one URL");
    *out = list;
    return true;
}

/* The strict alphabet keeps a quote or a byte-order mark from becoming part of the host name. */
static bool host_and_port_to_url(const char *text, bool uses_tls, char out[URL_BYTES])
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]";

    return text[strspn(text, allowed)] == '\0' && !url_needs_lookup(text) &&
           snprintf(out, URL_BYTES, "http%s://%s", uses_tls ? "s" : "", text) < URL_BYTES && url_is_valid(out);
}

void endpoint_add_scheme(char endpoint[URL_BYTES], bool uses_tls)
{
    char url[URL_BYTES] = "";

    if (host_and_port_to_url(endpoint, uses_tls, url))
        memcpy(endpoint, url, sizeof url);
}

static bool is_endpoint(const char *entry)
{
    if (strncmp(entry, "dns:", 4) == 0) {
        struct url_parts parts = url_split(entry + 4);
        return parts.scheme.length == 0 && parts.path[0] == '\0' && parts.port > 0 &&
               is_host_text(parts.host.start, parts.host.length);
    }
    if (strncmp(entry, "srv:", 4) == 0)
        return is_host_text(entry + 4, strlen(entry + 4));
    return url_is_valid(entry) || host_and_port_to_url(entry, true, (char[URL_BYTES]){""});
}

bool parse_endpoints(const char *text, char (*endpoints)[URL_BYTES], size_t *count, struct usher_error *err)
{
    char entry[ENTRY_BYTES];

    while (parse_next_entry(&text, ",\r\n", entry)) {
        if (!check_entry_length(entry, err))
            return false;
        if (strlen(entry) >= URL_BYTES || !is_endpoint(entry))
            return usher_error_set(err, "entries of the form http(s)://HOST:PORT, dns:NAME:PORT or srv:DOMAIN%s",
                                   url_syntax_hint(entry));
        if (*count >= ENDPOINT_TEXTS_MAX)
            return usher_error_set(err, "at most %d entries", ENDPOINT_TEXTS_MAX);
        memcpy(endpoints[(*count)++], entry, strlen(entry) + 1);
    }
    return true;
}

bool parse_names(const char *text, size_t max, char (*names)[NAME_BYTES], size_t *count, struct usher_error *err)
{
    char entry[ENTRY_BYTES];

    while (parse_next_entry(&text, ",", entry)) {
        if (!check_entry_length(entry, err))
            return false;
        if (*count >= max)
            return usher_error_set(err, "at most %zu members", max);
        if (!parse_text(entry, names[(*count)++], NAME_BYTES, err))
            return false;
    }
    return true;
}

static bool parse_choice(const char *text, const struct choice *choices, unsigned *out, struct usher_error *err)
{
    char allowed[256] = "";

    for (const struct choice *choice = choices; choice->name != NULL; choice++) {
        if (strcasecmp(text, choice->name) == 0) { /* also True or ALWAYS, as users and YAML write them */
            *out = choice->value;
            return true;
        }
        text_append(allowed, sizeof allowed, choice[1].name != NULL ? ", " : " or ", "%s", choice->name);
    }
    return usher_error_set(err, "%s", allowed);
}

bool setting_value_parse(const struct setting_value *value, const char *text, struct settings *settings,
                         struct usher_error *err)
{
    void *field = (char *)settings + value->offset;
    unsigned choice = 0;

    switch (value->kind) {
    case VALUE_TEXT: return parse_text(text, field, value->bytes, err);
    case VALUE_TRIMMED_TEXT:
        text = typed_text_skip_mark(text);
        copy_trimmed(text, strlen(text), " \t\r\n", field, value->bytes);
        return true;
    case VALUE_DIRECTORY: return parse_directory(text, field, value->bytes, err);
    case VALUE_URLS: return parse_urls(text, field, err);
    case VALUE_DURATION: return duration_parse(text, field, err);
    case VALUE_NUMBER: return parse_unsigned(text, value->max, field, err);
    case VALUE_ENUM: return parse_choice(text, value->choices, field, err);
    case VALUE_BOOL:
        if (!parse_choice(text, value->choices, &choice, err))
            return false;
        *(bool *)field = choice != 0;
        return true;
    case VALUE_CUSTOM: return value->parse(settings, text, err);
    case VALUE_UNKNOWN: break;
    }
    return false;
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
