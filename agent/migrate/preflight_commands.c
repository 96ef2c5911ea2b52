/* Builds the lines to paste that contain observed values. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "preflight.h"

#define ADD(out, ...) text_append(out, FINDING_TEXT_BYTES, "", __VA_ARGS__)

/* Appends an untrusted value. Characters that no name, address, number or path has become '?'. */
static void add_value(char *out, const char *before, const char *value)
{
    ADD(out, "%s", before);
    for (; *value != '\0'; value++)
        ADD(out, "%c", isalnum((unsigned char)*value) != 0 || strchr("-._:/[],=%+@", *value) != NULL ? *value : '?');
}

static void add_endpoints(const struct cluster_view *view, const char *before, char *out)
{
    ADD(out, "%s", before);
    for (size_t i = 0, count = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, view->cluster))
            add_value(out, count++ > 0 ? "," : "", view->endpoints[i].address);
}

static void add_version(const struct cluster_view *view, const char *before, char *out)
{
    struct version_range range;
    char text[VERSION_BYTES];

    member_versions(view, &range);
    version_text(range.lowest, text, sizeof text);
    add_value(out, before, text[0] != '\0' ? text : "VERSION");
}

/* Cancels the downgrade, or removes the first member that the finding is about. */
static void add_etcdctl(const struct usher *usher, const struct finding *finding, char *out)
{
    const char *address = usher_some_voter(usher, (struct member_id){0});

    add_value(out, "etcdctl --endpoints=", address != NULL ? address : "URL");
    if (finding->command == COMMAND_CANCEL_DOWNGRADE)
        ADD(out, " downgrade cancel");
    else if (finding->about != 0)
        ADD(out, " member remove %" PRIx64, usher->view.list.members[__builtin_ctz(finding->about)].id.value);
}

/* Lists at most as many URLs as --reach takes. */
static void add_reach(const struct join_facts *join, const struct finding *finding, char *out)
{
    const struct member_list *list = &join->view->list;
    size_t count = 0;

    ADD(out, "etcd-usher preflight --reach=");
    for (size_t i = 0; i < join->settings.peer_urls.count; i++)
        if (finding->command == COMMAND_REACH_US ||
            (finding->reason == REASON_NAMES_UNCLEAR && join->reachability.ours[i] == REACH_UNKNOWN))
            add_value(out, count++ > 0 ? "," : "", join->settings.peer_urls.url[i]);
    for (size_t i = 0; i < list->count; i++)
        for (size_t k = 0;
             (finding->about >> i & 1U) != 0 && k < list->members[i].peer_urls.count && count < MEMBER_URLS_MAX; k++)
            add_value(out, count++ > 0 ? "," : "", list->members[i].peer_urls.url[k]);
}

static void add_dns_names(const struct settings *settings, char *out)
{
    const struct url_list *lists[] = {&settings->join.peer_urls, &settings->client_urls};
    char host[URL_BYTES];

    ADD(out, "--set 'tls.certManager.extraDnsNames={");
    for (size_t i = 0, count = 0; i < 2; i++)
        for (size_t k = 0; k < lists[i]->count; k++) {
            url_span_copy(url_split(lists[i]->url[k]).host, host, sizeof host);
            add_value(out, count++ > 0 ? "," : "", host);
        }
    ADD(out, "}'");
}

static void add_quota(const struct preflight_facts *facts, char *out)
{
    int64_t largest_bytes = 0;

    for (size_t i = 0; i < facts->join->view->list.count; i++)
        if (facts->members[i].settings.quota_bytes > largest_bytes)
            largest_bytes = facts->members[i].settings.quota_bytes;
    if (largest_bytes > 0)
        ADD(out, "--quota-backend-bytes=%" PRId64, largest_bytes);
    else
        ADD(out, "--quota-backend-bytes=BYTES");
}

static void add_timing(const struct preflight_facts *facts, const char *before, char *out)
{
    size_t from, to;
    struct preflight_timing timing = preflight_timing_for(preflight_round_trip(facts, &from, &to));

    ADD(out, "%s--heartbeat-interval=%" PRId64 " --election-timeout=%" PRId64, before, timing.heartbeat_ms,
        timing.election_ms);
}

void preflight_add_their_flags(const struct preflight_facts *facts, bool with_timing, char out[FINDING_TEXT_BYTES])
{
    bool was_exposed = false;

    add_quota(facts, out);
    for (size_t i = 0; i < facts->join->view->list.count && !was_exposed; i++)
        for (enum etcd_flag flag = 0; flag < FLAGS_SHARED; flag++) {
            const char *value = etcd_flags_value(&facts->members[i].settings.flags, flag);
            was_exposed |= value[0] != '\0';
            if (value[0] == '\0' || strcmp(value, etcd_flag_default(flag)) == 0 ||
                (!with_timing && (flag == FLAG_HEARTBEAT || flag == FLAG_ELECTION)))
                continue;
            ADD(out, " --%s", etcd_flag_name(flag));
            add_value(out, "=", value);
        }
}

/* Timeouts that are too short are replaced by recommended ones. */
static void add_flags(const struct preflight_facts *facts, const char *before, const char *after, char *out)
{
    ADD(out, "%s", before);
    preflight_add_their_flags(facts, !preflight_timing_is_short(facts), out);
    if (preflight_timing_is_short(facts))
        add_timing(facts, " ", out);
    ADD(out, "%s", after);
}

void preflight_command(const struct preflight *preflight, const struct finding *finding, char out[FINDING_TEXT_BYTES])
{
    const int64_t wal_segment_bytes = 64 * 1000 * 1000, gibibyte = 1 << 30;
    const struct preflight_facts *facts = &preflight->facts;
    const struct cluster_view *view = &preflight->admin.usher.view;

    out[0] = '\0';
    switch (finding->command) {
    case COMMAND_NONE: ADD(out, "%s", finding->paste != NULL ? finding->paste : ""); break;
    case COMMAND_CANCEL_DOWNGRADE:
    case COMMAND_REMOVE_MEMBER: add_etcdctl(&preflight->admin.usher, finding, out); break;
    case COMMAND_DEFRAGMENT:
        add_endpoints(view, "export ETCDCTL_ENDPOINTS=", out);
        ADD(out, "; etcdctl compact \"$(etcdctl get x -w fields | sed -n 's/^\"Revision\" : //p')\"; "
                 "etcdctl defrag --command-timeout=10m; etcdctl alarm disarm");
        break;
    case COMMAND_DNS_NAMES: add_dns_names(preflight->admin.settings, out); break;
    case COMMAND_ENDPOINTS: add_endpoints(view, "--endpoints=", out); break;
    case COMMAND_ETCD_FLAGS: add_flags(facts, "--etcd-flags='", "'", out); break;
    case COMMAND_ETCD_VERSION: add_version(view, "--etcd-version=", out); break;
    case COMMAND_FLAGS: add_flags(facts, "", "", out); break;
    case COMMAND_IMAGE_TAG: add_version(view, "--set image.tag=v", out); break;
    case COMMAND_QUOTA: add_quota(facts, out); break;
    case COMMAND_REACH_MEMBERS:
    case COMMAND_REACH_US: add_reach(facts->join, finding, out); break;
    case COMMAND_TIMING: add_timing(facts, "", out); break;
    case COMMAND_VOLUME_SIZE:
        ADD(out, "--set persistence.size=%" PRId64 "Gi",
            2 * (join_expected_db_bytes(view) + wal_segment_bytes) / gibibyte + 1);
        break;
    }
}
