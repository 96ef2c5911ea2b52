#include "usher/net/proxy.h"

#include <arpa/inet.h>
#include <string.h>

#include "usher/net/url.h"

enum { ADDRESS_BYTES = 16, IPV4_AT = 12 };

/* Go prefers the first name of each pair. */
static const char *const http_names[] = {"HTTP_PROXY", "http_proxy"};
static const char *const https_names[] = {"HTTPS_PROXY", "https_proxy"};
static const char *const no_proxy_names[] = {"NO_PROXY", "no_proxy"};

struct variable {
    const char *name, *value; /* "" = neither name has a value */
};

static struct variable find_variable(char *const *environment, const char *const names[2])
{
    for (size_t i = 0; i < 2; i++) {
        size_t length = strlen(names[i]);
        for (char *const *entry = environment; *entry != NULL; entry++)
            if (strncmp(*entry, names[i], length) == 0 && (*entry)[length] == '=' && (*entry)[length + 1] != '\0')
                return (struct variable){names[i], *entry + length + 1};
    }
    return (struct variable){"", ""};
}

static void copy_text(char *out, const char *text) { memcpy(out, text, strlen(text) + 1); }

void proxy_read_environment(char *const *environment, struct proxy_variables *out)
{
    const char *no_proxy = find_variable(environment, no_proxy_names).value;

    memset(out, 0, sizeof *out);
    if (strlen(no_proxy) >= sizeof out->no_proxy)
        return;
    copy_text(out->http, find_variable(environment, http_names).name);
    copy_text(out->https, find_variable(environment, https_names).name);
    copy_text(out->no_proxy, no_proxy);
}

/* --- NO_PROXY --- */
/* An IPv4 address is stored in its IPv6 form, ::ffff:A.B.C.D. */
struct address {
    bool is_valid;
    unsigned char bytes[ADDRESS_BYTES];
};

struct target {
    char host[URL_BYTES];
    struct address address;
    uint16_t port;
};

static const unsigned char ipv4_prefix[IPV4_AT] = {[10] = 0xff, [11] = 0xff};

static bool is_ipv4(const struct address *address) { return memcmp(address->bytes, ipv4_prefix, IPV4_AT) == 0; }

static struct address parse_address(const char *text)
{
    struct address address = {0};

    memcpy(address.bytes, ipv4_prefix, IPV4_AT);
    address.is_valid =
        inet_pton(AF_INET, text, address.bytes + IPV4_AT) == 1 || inet_pton(AF_INET6, text, address.bytes) == 1;
    return address;
}

static bool is_loopback(const struct address *address)
{
    static const unsigned char ipv6[ADDRESS_BYTES] = {[ADDRESS_BYTES - 1] = 1};

    return address->is_valid &&
           (is_ipv4(address) ? address->bytes[IPV4_AT] == 127 : memcmp(address->bytes, ipv6, ADDRESS_BYTES) == 0);
}

static bool is_in_network(const struct address *address, const char *network_text, const char *digits)
{
    const struct address network = parse_address(network_text);
    size_t bits = 0;

    if (!address->is_valid || !network.is_valid || is_ipv4(address) != is_ipv4(&network) || digits[0] == '\0' ||
        strlen(digits) > 3 || digits[strspn(digits, "0123456789")] != '\0')
        return false;
    for (; *digits != '\0'; digits++)
        bits = bits * 10 + (size_t)(*digits - '0');
    bits += strchr(network_text, ':') == NULL ? 8 * IPV4_AT : 0;
    if (bits > 8 * sizeof network.bytes)
        return false;
    for (size_t bit = 0; bit < bits; bit++)
        if (((address->bytes[bit / 8] ^ network.bytes[bit / 8]) & (0x80 >> bit % 8)) != 0)
            return false;
    return true;
}

/* "example.org" covers that name and its subdomains. ".example.org" and "*.example.org" cover only the subdomains. */
static bool is_in_domain(const char *host, const char *domain)
{
    const char *suffix = strncmp(domain, "*.", 2) == 0 ? domain + 1 : domain;
    size_t host_length = strlen(host), length = strlen(suffix);
    const char *end = host + (host_length > length ? host_length - length : 0);

    return length > 0 && url_span_is((struct url_span){end, strlen(end)}, suffix) &&
           (suffix[0] == '.' || end == host || end[-1] == '.');
}

/* An entry is *, a network in CIDR notation, or an address or domain with an optional port. */
static bool entry_covers(char *entry, const struct target *target)
{
    char *slash = strchr(entry, '/'), host[URL_BYTES];
    struct address address = parse_address(entry);

    if (strcmp(entry, "*") == 0)
        return true;
    if (slash != NULL) {
        *slash = '\0';
        return is_in_network(&target->address, entry, slash + 1);
    }
    if (!address.is_valid) {
        struct url_parts parts = url_split(entry);
        if (!url_span_copy(parts.host, host, sizeof host) || (parts.has_port && parts.port != target->port))
            return false;
        address = parse_address(host);
        if (!address.is_valid)
            return !target->address.is_valid && is_in_domain(target->host, host);
    }
    return target->address.is_valid && memcmp(address.bytes, target->address.bytes, ADDRESS_BYTES) == 0;
}

static bool is_exempt(const char *no_proxy, const struct target *target)
{
    static const char blanks[] = " \t\r\n";

    while (*no_proxy != '\0') {
        struct url_span span = {no_proxy + strspn(no_proxy, blanks), 0};
        char entry[URL_BYTES];
        span.length = strcspn(span.start, ",");
        no_proxy = span.start + span.length + (span.start[span.length] == ',' ? 1 : 0);
        while (span.length > 0 && strchr(blanks, span.start[span.length - 1]) != NULL)
            span.length--;
        if (url_span_copy(span, entry, sizeof entry) && entry_covers(entry, target))
            return true;
    }
    return false;
}

/* The variables may come from another agent, so only a known name is returned. */
static const char *known_name(const char *name, const char *const names[2])
{
    return strcmp(name, names[0]) == 0 ? names[0] : strcmp(name, names[1]) == 0 ? names[1] : NULL;
}

const char *proxy_variable_for(const struct proxy_variables *variables, const char *url)
{
    const struct url_parts parts = url_split(url);
    const char *name = url_span_is(parts.scheme, "https")  ? known_name(variables->https, https_names)
                       : url_span_is(parts.scheme, "http") ? known_name(variables->http, http_names)
                                                           : NULL;
    struct target target = {.port = url_port(url)};

    if (name == NULL || !url_span_copy(parts.host, target.host, sizeof target.host))
        return NULL;
    target.address = parse_address(target.host);
    if (url_span_is(parts.host, "localhost") || is_loopback(&target.address))
        return NULL;
    return is_exempt(variables->no_proxy, &target) ? NULL : name;
}
