/* Expands the {placeholders} for names, numbers and URLs in the tables of findings. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "usher/core/cluster/cluster_view.h"
#include "usher/core/cluster/known_bad.h"
#include "usher/util/certificate.h"

#include "preflight_fields.h"

void preflight_add(struct writer *to, const char *text)
{
    for (; *text != '\0'; text++) {
        bool is_plain = isalnum((unsigned char)*text) != 0 || strchr("-._:/[],=%+@", *text) != NULL;
        (void)bounded_text_add(to->out, is_plain || !to->for_shell ? text : "?", 1);
    }
}

void preflight_add_item(struct writer *to, const char *text)
{
    if (to->count++ > 0)
        (void)bounded_text_add_c(to->out, to->for_shell ? "," : ", ");
    preflight_add(to, text);
}

const struct member *preflight_next_member(const struct writer *to, size_t *at)
{
    while (*at < view_of(to)->list.count)
        if ((to->finding->about >> (*at)++ & 1U) != 0)
            return &view_of(to)->list.members[*at - 1];
    return NULL;
}

/* --- Members and URLs --- */
static void write_members(struct writer *to)
{
    const struct member *member;
    char text[ADMIN_TEXT_BYTES];

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;)
        preflight_add_item(to, admin_describe_member(&to->preflight->admin, member->id, text));
}

static void write_id(struct writer *to)
{
    size_t at = 0;
    const struct member *member = preflight_next_member(to, &at);

    (void)bounded_text_printf(to->out, "%" PRIx64, member != NULL ? member->id.value : 0);
}

static void add_urls(struct writer *to, const struct url_list *urls)
{
    for (size_t i = 0; i < urls->count && to->count < MEMBER_URLS_MAX; i++) /* as many as --reach takes */
        preflight_add_item(to, urls->url[i]);
}

static void write_peer_urls(struct writer *to)
{
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;)
        add_urls(to, &member->peer_urls);
}

static void write_client_urls(struct writer *to)
{
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;)
        add_urls(to, &member->client_urls);
}

static void write_own_peer_urls(struct writer *to) { add_urls(to, &settings_of(to)->join.peer_urls); }

/* Adds the local peer URLs that have this reachability. */
static void add_own(struct writer *to, enum reach reach)
{
    const struct url_list *urls = &settings_of(to)->join.peer_urls;

    for (size_t i = 0; i < urls->count; i++)
        if (to->preflight->facts.join->reachability.ours[i] == reach)
            preflight_add_item(to, urls->url[i]);
}

static void write_own_names(struct writer *to) { add_own(to, REACH_NO_NAME); }

static void write_unclear_urls(struct writer *to)
{
    add_own(to, REACH_UNKNOWN);
    write_peer_urls(to);
}

static void write_own_hosts(struct writer *to)
{
    const struct url_list *lists[] = {&settings_of(to)->join.peer_urls, &settings_of(to)->client_urls};

    for (size_t i = 0; i < 2; i++)
        for (size_t k = 0; k < lists[i]->count; k++) {
            char text[URL_BYTES];
            url_span_copy(url_split(lists[i]->url[k]).host, text, sizeof text);
            preflight_add_item(to, text);
        }
}

/* --- The cluster --- */
static void add_endpoint(struct writer *to, const struct endpoint_view *endpoint)
{
    preflight_add_item(to, endpoint->address);
    if (endpoint->problem[0] != '\0' || !cluster_id_is_known(endpoint->cluster))
        (void)bounded_text_printf(to->out, ": %s", endpoint->problem[0] != '\0' ? endpoint->problem : "no response");
    else
        (void)bounded_text_printf(to->out, " belongs to cluster %" PRIx64, endpoint->cluster.value);
}

static void write_endpoints(struct writer *to)
{
    for (size_t i = 0; i < view_of(to)->endpoint_count; i++)
        add_endpoint(to, &view_of(to)->endpoints[i]);
}

static void write_vacant_endpoints(struct writer *to)
{
    for (size_t i = 0; i < view_of(to)->endpoint_count; i++)
        if (preflight_is_vacant(&to->preflight->facts, &view_of(to)->endpoints[i]))
            add_endpoint(to, &view_of(to)->endpoints[i]);
}

static void write_endpoints_of_cluster(struct writer *to)
{
    for (size_t i = 0; i < view_of(to)->endpoint_count; i++)
        if (cluster_id_equals(view_of(to)->endpoints[i].cluster, view_of(to)->cluster))
            preflight_add_item(to, view_of(to)->endpoints[i].address);
}

static void write_endpoint(struct writer *to)
{
    const char *address = usher_some_voter(&to->preflight->admin.usher, (struct member_id){0});
    preflight_add(to, address != NULL ? address : "URL");
}

static void write_our_version(struct writer *to) { preflight_add(to, to->preflight->facts.join->etcd_version); }

static void write_downgrade_to(struct writer *to) { preflight_add(to, to->preflight->facts.join->downgrade_to); }

static void add_version(struct writer *to, struct etcd_version version)
{
    char text[VERSION_BYTES];

    version_text(version, text, sizeof text);
    preflight_add_item(to, text[0] != '\0' ? text : "VERSION");
}

static void write_their_version(struct writer *to)
{
    struct version_range range;

    member_versions(view_of(to), &range);
    add_version(to, range.lowest);
}

static void write_their_versions(struct writer *to)
{
    struct version_range range;

    member_versions(view_of(to), &range);
    add_version(to, range.lowest);
    if (range.highest.minor != range.lowest.minor || range.highest.patch_plus_one != range.lowest.patch_plus_one)
        add_version(to, range.highest);
}

/* Reports each version once, however many members run it. */
static void add_fault(struct writer *to, const char *version)
{
    const struct known_bug *bug = known_bad_etcd(version);
    char begin[VERSION_BYTES + 8];

    snprintf(begin, sizeof begin, "etcd %s:", version);
    if (bug != NULL && strstr(bounded_text_c(to->out), begin) == NULL)
        (void)bounded_text_printf(to->out, "%s%s %s; %s", to->count++ > 0 ? ". " : "", begin, bug->description,
                                  bug->remedy);
}

static void write_known_bad(struct writer *to)
{
    const struct member *member;

    for (size_t at = 0; (member = preflight_next_member(to, &at)) != NULL;)
        add_fault(to, member->version);
    add_fault(to, to->preflight->facts.join->etcd_version);
}

static void write_alarms(struct writer *to)
{
    const struct cluster_view *view = view_of(to);
    char text[ADMIN_TEXT_BYTES];

    for (size_t i = 0; i < view->endpoint_count && to->count == 0; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        for (size_t k = 0; k < endpoint->no_space.count; k++) {
            preflight_add_item(to, "NOSPACE alarm on ");
            preflight_add(to, admin_describe_member(&to->preflight->admin, endpoint->no_space.members[k], text));
        }
        if (endpoint->is_corrupt) {
            preflight_add_item(to, "CORRUPT alarm");
            if (member_id_is_known(endpoint->corrupt_member)) {
                preflight_add(to, " on ");
                preflight_add(to, admin_describe_member(&to->preflight->admin, endpoint->corrupt_member, text));
            }
        }
    }
}

static void write_defrag_commands(struct writer *to)
{
    (void)bounded_text_add_c(to->out, "export ETCDCTL_ENDPOINTS=");
    write_endpoints_of_cluster(to);
    (void)bounded_text_add_c(to->out, "; etcdctl compact \"$(etcdctl get x -w fields | sed -n 's/^\"Revision\" : "
                                      "//p')\"; etcdctl defrag --command-timeout=10m; etcdctl alarm disarm");
}

static void write_local_member(struct writer *to)
{
    char text[ADMIN_TEXT_BYTES];
    preflight_add(to, admin_describe_member(&to->preflight->admin, to->preflight->facts.ours, text));
}

static void write_disk(struct writer *to)
{
    const struct usher *usher = &to->preflight->admin.usher;

    if (usher->observed.data_dir_detail[0] != '\0' || usher->observed.wal_problem.text[0] != '\0') {
        preflight_add(to, usher->observed.data_dir_detail[0] != '\0' ? usher->observed.data_dir_detail
                                                                     : usher->observed.wal_problem.text);
        return;
    }
    preflight_add(to, settings_of(to)->data_dir);
    preflight_add(to, usher->facts.wal.state == WAL_NONE  ? " holds no data"
                      : usher->facts.wal.state == WAL_IDS ? " holds the data of a member"
                                                          : "");
}

/* --- Reachability and certificates --- */
static void write_holder(struct writer *to)
{
    const struct url_holder *found = &to->preflight->facts.join->reachability.holder;
    char text[ADMIN_TEXT_BYTES];

    (void)bounded_text_printf(to->out, "%s resolves to %s, the address of %s", found->url,
                              found->address[0] != '\0' ? found->address : "the local host",
                              admin_describe_member(&to->preflight->admin, found->member, text));
}

static void write_own_port(struct writer *to) { preflight_add(to, to->preflight->own_port_text); }

static void write_callers(struct writer *to)
{
    for (size_t i = 0; i < to->preflight->facts.caller_count; i++)
        preflight_add_item(to, to->preflight->callers[i]);
    if (to->count == 0)
        preflight_add(to, settings_of(to)->listen_for_ms > 0 ? "No connection arrived while the port was open"
                                                             : "This can only be tested from the source");
}

static void write_certificates(struct writer *to)
{
    static const enum etcd_flag flags[CERTIFICATES] = {FLAG_PEER_CERTIFICATE, FLAG_SERVER_CERTIFICATE};
    char dates[CERTIFICATE_DATES_BYTES];

    for (unsigned i = 0; i < CERTIFICATES; i++) {
        const struct certificate_facts *one = &to->preflight->facts.certificates[i];
        if ((to->finding->about >> i & 1U) == 0)
            continue;
        preflight_add_item(to, to->preflight->facts.flags.value[flags[i]]);
        if (one->state == CERTIFICATE_UNREADABLE)
            (void)bounded_text_printf(to->out, ": %s", one->problem);
        else if (certificate_is_valid_now(&one->times, "it", dates))
            (void)bounded_text_printf(to->out, " (expires in %lld days)", (long long)(one->left_s / (24 * 3600)));
        else
            (void)bounded_text_printf(to->out, " (%s)", dates);
    }
}

static void write_urls(struct writer *to)
{
    for (size_t i = 0; i < settings_of(to)->reach_urls.count; i++)
        if ((to->finding->about >> i & 1U) != 0)
            preflight_add_item(to, settings_of(to)->reach_urls.url[i]);
}

const struct preflight_placeholder preflight_member_placeholders[] = {
    {"{alarms}", write_alarms},
    {"{callers}", write_callers},
    {"{certificates}", write_certificates},
    {"{client-urls}", write_client_urls},
    {"{disk}", write_disk},
    {"{downgrade-to}", write_downgrade_to},
    {"{endpoint}", write_endpoint},
    {"{endpoints}", write_endpoints},
    {"{endpoints-of-cluster}", write_endpoints_of_cluster},
    {"{holder}", write_holder},
    {"{id}", write_id},
    {"{known-bad}", write_known_bad},
    {"{defrag-commands}", write_defrag_commands},
    {"{our-version}", write_our_version},
    {"{ours}", write_local_member},
    {"{own-hosts}", write_own_hosts},
    {"{own-names}", write_own_names},
    {"{own-peer-urls}", write_own_peer_urls},
    {"{own-port}", write_own_port},
    {"{peer-urls}", write_peer_urls},
    {"{their-version}", write_their_version},
    {"{their-versions}", write_their_versions},
    {"{unclear-urls}", write_unclear_urls},
    {"{urls}", write_urls},
    {"{vacant-endpoints}", write_vacant_endpoints},
    {"{members}", write_members},
    {NULL, NULL},
};
