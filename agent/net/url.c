#include "usher/net/url.h"

#include <string.h>

enum { PORT_DIGITS_MAX = 5 };

static struct url_span span_between(const char *start, const char *end)
{
    return (struct url_span){start, (size_t)(end - start)};
}

static int32_t parse_port(struct url_span digits)
{
    int32_t port = 0;

    if (digits.length == 0 || digits.length > PORT_DIGITS_MAX || strspn(digits.start, "0123456789") < digits.length)
        return -1;
    for (size_t i = 0; i < digits.length; i++)
        port = port * 10 + (digits.start[i] - '0');
    return port <= UINT16_MAX ? port : -1;
}

/* Returns the colon before the port, or `end` if there is none. */
static const char *find_port_colon(const char *start, const char *end)
{
    for (const char *at = end; at > start && at[-1] != ']'; at--)
        if (at[-1] == ':')
            return at - 1;
    return end;
}

struct url_parts url_split(const char *text)
{
    size_t scheme_length = strcspn(text, ":/");
    bool has_scheme = scheme_length > 0 && strncmp(text + scheme_length, "://", 3) == 0;
    const char *start = has_scheme ? text + scheme_length + 3 : text;
    const char *end = start + strcspn(start, "/");
    const char *colon = find_port_colon(start, end);
    bool is_bracketed = start[0] == '[' && colon[-1] == ']';

    return (struct url_parts){
        .scheme = {text, has_scheme ? scheme_length : 0},
        .authority = span_between(start, end),
        .host = is_bracketed ? span_between(start + 1, colon - 1) : span_between(start, colon),
        .is_bracketed = is_bracketed,
        .has_port = colon != end,
        .port = colon != end ? parse_port(span_between(colon + 1, end)) : -1,
        .path = end,
    };
}

bool url_host_is_name(const struct url_parts *url)
{
    return !url->is_bracketed && strspn(url->host.start, "0123456789.") < url->host.length;
}

bool url_domain_is_cluster_local(const char *domain)
{
    size_t length = url_split(domain).host.length;
    const char *service = strstr(domain, ".svc");

    if (memchr(domain, '.', length) == NULL)
        return true;
    return service != NULL && service < domain + length && strchr(".:/", service[4]) != NULL; /* also matches the NUL */
}

static char to_lower(char c) { return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c; }

static bool spans_match(struct url_span a, struct url_span b)
{
    if (a.length != b.length)
        return false;
    for (size_t i = 0; i < a.length; i++)
        if (to_lower(a.start[i]) != to_lower(b.start[i]))
            return false;
    return true;
}

bool url_span_is(struct url_span span, const char *text)
{
    return spans_match(span, (struct url_span){text, strlen(text)});
}

bool url_span_copy(struct url_span span, char *out, size_t out_bytes)
{
    size_t length = span.length < out_bytes ? span.length : out_bytes - 1;

    memcpy(out, span.start, length);
    out[length] = '\0';
    return length == span.length;
}

uint16_t url_port(const char *url)
{
    int32_t port = url_split(url).port;
    return port > 0 ? (uint16_t)port : 0;
}

bool url_needs_lookup(const char *endpoint)
{
    return strncmp(endpoint, "dns:", 4) == 0 || strncmp(endpoint, "srv:", 4) == 0;
}

bool url_is_https(const char *url) { return strncmp(url, "https://", strlen("https://")) == 0; }

/* etcd treats http://a:2380 and http://A:2380/ as one; its URLs have no path. */
static struct url_span without_trailing_slash(const char *url)
{
    size_t length = strnlen(url, URL_BYTES);
    return (struct url_span){url, length > 0 && url[length - 1] == '/' ? length - 1 : length};
}

bool url_equals(const char *a, const char *b)
{
    struct url_span text = without_trailing_slash(a);
    return text.length > 0 && spans_match(text, without_trailing_slash(b));
}

static bool has_comparable_host(const struct url_parts *url)
{
    return url->scheme.length > 0 && url->host.length > 0 && !url->is_bracketed;
}

bool url_is_localhost(const char *url)
{
    struct url_span host = url_split(url).host;

    return url_span_is(host, "localhost") || url_span_is(host, "127.0.0.1") || url_span_is(host, "::1");
}

bool url_is_host_local(const char *url)
{
    struct url_span host = url_split(url).host;

    return url_is_localhost(url) || url_span_is(host, "0.0.0.0") || url_span_is(host, "::");
}

bool url_has_host_of(const char *a, const char *b)
{
    struct url_parts url_a = url_split(a), url_b = url_split(b);
    return has_comparable_host(&url_a) && has_comparable_host(&url_b) && spans_match(url_a.host, url_b.host);
}
