/* Plain text: typed values, URLs, the names of backup files, and the files of the system and the launcher. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/continuous/segment.h"
#include "backup/store/store_lineage.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "usher/cluster/permit.h"
#include "usher/cluster/service_name.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/restore/trial_report.h"
#include "usher/net/cluster_domain.h"
#include "usher/settings/settings.h"
#include "usher/util/listen_address.h"
#include "usher/util/memory_limit.h"
#include "usher/util/net_clients.h"
#include "usher/util/typed_text.h"

static void feed_permits(const char *bytes)
{
    struct permit_list list = {0};

    permit_list_parse(&list, bytes, PERMIT_FROM_RECORD);
    fuzz_require(list.count <= PERMITS_MAX, "the count is within its maximum");
    for (size_t i = 0; i < list.count; i++)
        fuzz_require(list.permits[i].kind != PERMIT_UNKNOWN && list.permits[i].name[0] != '\0' &&
                         fuzz_is_terminated(list.permits[i].name, PERMIT_NAME_BYTES),
                     "a permit has a kind and a name");
}

static void feed_typed(const char *bytes, size_t length)
{
    struct listen_address address;
    struct usher_error err = {0};
    int64_t value = -1;
    uint64_t id = 0;
    struct bounded_text text = {.max_bytes = 2 * length};

    fuzz_require(bounded_text_add(&text, bytes, length) && typed_text_decode(&text) &&
                     bounded_text_c(&text)[text.length_bytes] == '\0',
                 "decoded text is terminated, and at most twice as long");
    bounded_text_done(&text);
    if (duration_parse(bytes, &value, &err))
        fuzz_require(value >= 0, "no time is negative");
    if (id_from_hex(bytes, &id))
        fuzz_require(id != 0, "0 is no ID");
    if (!listen_address_parse(bytes, &address, &err))
        fuzz_require(err.text[0] != '\0', "a failure has a message");
}

static void feed_url(const char *bytes, size_t length)
{
    struct url_parts url = url_split(bytes);
    const char *authority_end = url.authority.start + url.authority.length;
    char host[16];

    fuzz_require(url.scheme.start == bytes && bytes + url.scheme.length <= url.authority.start &&
                     url.authority.start <= url.host.start && url.host.length <= url.authority.length &&
                     url.host.start + url.host.length <= authority_end && authority_end == url.path &&
                     url.path <= bytes + length,
                 "the parts are in order, and inside the text");
    fuzz_require(url.port >= -1 && url.port <= UINT16_MAX && (url.has_port || url.port == -1), "the port is in range");
    fuzz_require(url_span_copy(url.host, host, sizeof host) == url_span_is(url.host, host), "truncation is reported");
    fuzz_require(!url_has_host_of(bytes, "http://a:1") || url_host_is_name(&url), "only a name matches a name");
}

static void feed_dns_names(const char *bytes)
{
    struct service_name name = service_name_of_pod_url(bytes);
    char domain[URL_BYTES];

    fuzz_require(!service_name_namespace_differs(name, name) &&
                     service_name_equals(name, name) == (name.service.length > 0 && name.pod_namespace.length > 0),
                 "a qualified name equals itself");
    memset(domain, FUZZ_UNTOUCHED, sizeof domain);
    if (cluster_domain_of_url(bytes, domain) || cluster_domain_of_resolver(bytes, domain))
        fuzz_require(domain[0] != '\0' && strstr(bytes, domain) != NULL, "a domain is part of the text");
    else
        fuzz_require(fuzz_is_untouched(domain, sizeof domain), "a failure leaves the output untouched");
}

static void feed_location(const char *bytes)
{
    char line[STORE_TEXT_BYTES], text[STORE_TEXT_BYTES], name_text[SNAPSHOT_NAME_BYTES];
    struct snapshot_name name;
    struct store_location location, again;
    struct usher_error err = {0};

    snprintf(line, sizeof line, "%.*s", (int)strcspn(bytes, "\n"), bytes);
    if (store_location_parse(line, &location, &err)) {
        store_location_format(&location, text);
        fuzz_require(store_location_parse(text, &again, NULL) && strcmp(location.path, again.path) == 0 &&
                         location.is_single == again.is_single,
                     "formatting preserves a location");
        fuzz_require(strstr(location.path, "/../") == NULL, "a path has no `..`");
    } else {
        fuzz_require(err.text[0] != '\0', "a failure has a message");
    }
    if (snapshot_name_read(line, &name)) {
        snapshot_name_write(&name, name_text);
        fuzz_require(strcmp(name_text, line) == 0, "a name is the same when it is written again");
    }
}

static void feed_segment_name(const char *bytes)
{
    char again[SEGMENT_NAME_BYTES];
    struct segment_name name;
    struct cluster_id cluster;

    if (segment_name_read(bytes, &name))
        segment_name_write(&name, again);
    else if (segment_folder_read(bytes, &cluster))
        segment_folder_write(cluster, again);
    else
        return;
    fuzz_require(strcmp(again, bytes) == 0, "only generated names are accepted");
}

static void feed_marker_name(const char *bytes)
{
    char again[MARKER_NAME_BYTES];
    struct lineage_marker marker;

    if (!marker_name_read(bytes, &marker))
        return;
    marker_name_write(&marker, again);
    fuzz_require(strncmp(again, bytes, strlen(again)) == 0, "only generated names are accepted");
}

static void feed_clients(const char *bytes, size_t length)
{
    const struct tcp_ports ports = {.client = 2379, .peer = 2380};
    struct tcp_clients clients = {0};
    uint32_t sum = 0;

    fuzz_require(tcp_clients_parse(&clients, &ports, bytes, length) <= length, "no more is taken than there is");
    tcp_clients_finish(&clients);
    fuzz_require(clients.count <= TCP_CLIENTS_MAX, "the count is within its maximum");
    for (size_t i = 0; i < clients.count; i++)
        sum += clients.clients[i].connections;
    fuzz_require(sum <= clients.connections, "each connection once");
}

static void feed_cgroup(const char *bytes)
{
    char path[MEMORY_CGROUP_BYTES];
    bool is_v1;

    if (memory_cgroup_parse(bytes, path, &is_v1))
        fuzz_require(fuzz_is_terminated(path, sizeof path) && path[0] == '/' && strchr(path, '\n') == NULL,
                     "a cgroup is one absolute path");
}

static void feed_trial_report(const char *bytes, size_t length)
{
    static struct settings settings;
    struct trial_report report;

    snprintf(settings.plan_dir, sizeof settings.plan_dir, "%s", fuzz_directory());
    fuzz_write_file(RESTORE_TRIAL_FILE, bytes, length);
    trial_report_read(&settings, "r1", &report);
    fuzz_require(report.state != RESTORE_TRIAL_SERVED || strstr(bytes, "r1\n" RESTORE_TRIAL_SERVES "\n") != NULL,
                 "only this request's report counts");
}

void fuzz_text(const char *bytes, size_t length)
{
    /* The final newline of a seed is not part of a value. */
    size_t value_bytes = length > 0 && bytes[length - 1] == '\n' ? length - 1 : length;
    char *value = fuzz_copy(bytes, value_bytes);

    feed_permits(value);
    feed_typed(value, value_bytes);
    feed_url(value, value_bytes);
    feed_dns_names(value);
    feed_location(value);
    feed_segment_name(value);
    feed_marker_name(value);
    free(value);
    feed_clients(bytes, length);
    feed_cgroup(bytes);
    feed_trial_report(bytes, length);
}
