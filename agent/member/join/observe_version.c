
#include <stdio.h>
#include <string.h>

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/version.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/util/log.h"
#include "usher/volume/data_health.h"

void observe_etcd_version(struct usher *usher)
{
    char *version = usher->facts.etcd_version;
    char line[256 + 1];

    version[0] = '\0';
    if (plan_dir_read_text(usher->settings, ETCD_VERSION_FILE, line, sizeof line))
        version_text(version_parse(line), version, VERSION_BYTES);
    if (version[0] == '\0')
        memcpy(version, usher->settings->etcd_version, VERSION_BYTES);
}

static struct reported_version *find(struct version_watch *watch, struct cluster_id cluster, struct member_id member)
{
    for (size_t i = 0; i < watch->count && cluster_id_equals(watch->cluster, cluster); i++)
        if (member_id_equals(watch->reported[i].member, member))
            return &watch->reported[i];
    return NULL;
}

/* Aligns the cache with the member list, and keeps what each member reported before. */
static void follow_list(struct version_watch *watch, const struct cluster_view *view)
{
    struct version_watch before = *watch;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct reported_version *reported = find(&before, view->cluster, view->list.members[i].id);
        watch->reported[i] =
            reported != NULL ? *reported : (struct reported_version){.member = view->list.members[i].id};
    }
    if (!cluster_id_equals(watch->cluster, view->cluster))
        watch->downgrade_to[0] = '\0';
    watch->count = view->list.count;
    watch->cluster = view->cluster;
}

/* `version` may be empty: some endpoints report only their identity before the poll ends. */
static void note_version(struct version_watch *watch, struct reported_version *reported, const char *version,
                         const char *downgrade_to, int64_t now_ms)
{
    if (reported == NULL || version[0] == '\0')
        return;
    if (etcd_has(version_parse(version), ETCD_REPORTS_DOWNGRADE))
        snprintf(watch->downgrade_to, sizeof watch->downgrade_to, "%s", downgrade_to);
    snprintf(reported->version, sizeof reported->version, "%s", version);
    reported->was_asked = true;
    reported->at_ms = now_ms;
}

static void query_versions(const struct usher *usher, struct version_watch *watch, int64_t now_ms)
{
    struct survey survey;
    bool wanted[MEMBERS_MAX] = {false};

    for (size_t i = 0; i < watch->count; i++) {
        struct reported_version *reported = &watch->reported[i];
        if (!member_is_started(&usher->view.list.members[i]) ||
            (reported->was_asked && now_ms - reported->at_ms < VERSIONS_CACHED_MS))
            continue;
        wanted[i] = true;
        reported->was_asked = true;
        reported->answers_at[0] = '\0';
        reported->at_ms = now_ms;
    }
    survey_members(usher->world, &usher->view, wanted, deadline_in_ms(VERSIONS_POLL_MS), &survey);
    for (size_t i = 0; i < watch->count; i++) {
        const struct etcd_status *status = &survey.of[i].status;
        struct reported_version *reported =
            survey.of[i].address != NULL ? find(watch, status->cluster, status->member) : NULL;
        if (reported == NULL)
            continue;
        snprintf(reported->answers_at, sizeof reported->answers_at, "%s", survey.of[i].address);
        note_version(watch, reported, status->version, status->downgrade_to, now_ms);
    }
}

/* The cluster version is a lower bound for the versions of unresponsive members. */
static void ask_cluster_version(struct usher *usher)
{
    const struct world *world = usher->world;
    struct cluster_view *view = &usher->view;
    const char *addresses[ENDPOINTS_MAX];
    struct version_range range;
    size_t count = 0;

    if (member_versions(view, &range) != VERSIONS_SOME_REPORTED)
        return;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, view->cluster))
            addresses[count++] = view->endpoints[i].address;
    if (count > 0)
        world->etcd.read_cluster_version(world->self, addresses, count, deadline_in_ms(VERSIONS_POLL_MS),
                                         view->version);
}

/* True if --endpoints names the member. Only then does its response show that this is the configured cluster. */
static bool is_configured(const struct cluster_view *view, const struct member *member)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (!view->endpoints[i].is_remembered && url_list_contains(&member->client_urls, view->endpoints[i].address))
            return true;
    return false;
}

/* Adds a member that was too slow for the poll, but responded with its own ID, as an identity-only endpoint. */
static void add_to_view(const struct version_watch *watch, struct cluster_view *view)
{
    for (size_t i = 0; i < watch->count && view->endpoint_count < ENDPOINTS_MAX; i++) {
        struct endpoint_view *endpoint = &view->endpoints[view->endpoint_count];
        if (watch->reported[i].answers_at[0] == '\0' ||
            cluster_view_find_endpoint(view, view->cluster, watch->reported[i].member) != NULL)
            continue;
        *endpoint = (struct endpoint_view){.is_remembered = !is_configured(view, &view->list.members[i]),
                                           .cluster = view->cluster,
                                           .member = watch->reported[i].member,
                                           .db_size_bytes = -1};
        memcpy(endpoint->address, watch->reported[i].answers_at, sizeof endpoint->address);
        memcpy(endpoint->version, watch->reported[i].version, sizeof endpoint->version);
        view->endpoint_count++;
    }
}

static void warn_of_unknown_version(const struct usher *usher, struct version_watch *watch)
{
    if (!watch->was_warned && !version_is_known(version_parse(usher->facts.etcd_version))) {
        struct message warning;

        message_set(&warning, "the version of the local etcd is unknown");
        message_next(&warning, "set --etcd-version (USHER_ETCD_VERSION), so that the agent can check compatibility "
                               "with the existing members before it joins");
        log_message(LOG_LEVEL_WARN, NULL, &warning);
        watch->was_warned = true;
    }
}

void observe_member_versions(struct usher *usher)
{
    struct version_watch *watch = &usher->observed.versions;
    struct cluster_view *view = &usher->view;
    int64_t now_ms = world_now_ms(usher->world);

    view->version[0] = '\0';
    if (view->live != LIVE_REACHABLE && !usher->facts.has_own_list)
        return;
    follow_list(watch, view);
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        note_version(watch, find(watch, endpoint->cluster, endpoint->member), endpoint->version, endpoint->downgrade_to,
                     now_ms);
    }
    if (usher->facts.wal.state == WAL_NONE) {
        warn_of_unknown_version(usher, watch);
        query_versions(usher, watch, now_ms);
        add_to_view(watch, view);
    }
    for (size_t i = 0; i < view->list.count; i++) {
        view->list.members[i].was_asked_version = watch->reported[i].was_asked;
        memcpy(view->list.members[i].version, watch->reported[i].version, VERSION_BYTES);
    }
    memcpy(usher->facts.downgrade_to, watch->downgrade_to, VERSION_BYTES);
    if (usher->facts.wal.state == WAL_NONE)
        ask_cluster_version(usher);
}

void observe_log(struct usher *usher)
{
    const struct settings *settings = usher->settings;

    usher->facts.log = WAL_COMPAT_UNKNOWN;
    if (usher->facts.wal.state == WAL_IDS && etcd_has(version_parse(usher->facts.etcd_version), ETCD_NEEDS_V3))
        usher->facts.log = wal_compat_read(settings->data_dir, settings->wal_dir, deadline_in_ms(LOG_READ_MS));
}

/* All members have the same v2 keys, but only those with the v2 API enabled show them. */
void observe_v2_keys(struct usher *usher)
{
    const struct world *world = usher->world;
    const struct member_list *list = &usher->view.list;
    const char *addresses[MEMBERS_MAX];
    size_t count = 0;

    usher->facts.has_v2_keys = TRI_UNKNOWN;
    if (!etcd_has(version_parse(usher->facts.etcd_version), ETCD_NEEDS_V3) || usher->view.live != LIVE_REACHABLE)
        return;
    for (size_t i = 0; i < list->count; i++) {
        struct etcd_version theirs = version_parse(list->members[i].version);
        const char *address = usher_address_of(usher, list->members[i].id);
        if (address != NULL && version_is_known(theirs) && !etcd_has(theirs, ETCD_NEEDS_V3))
            addresses[count++] = address;
    }
    if (count > 0)
        usher->facts.has_v2_keys =
            world->maintenance.has_v2_keys(world->self, addresses, count, deadline_in_ms(VERSIONS_POLL_MS));
}

int64_t observe_election_timeout_ms(const struct usher *usher)
{
    struct etcd_flags flags = {0};
    char report[FLAG_VALUE_BYTES];

    if (plan_dir_read_text(usher->settings, ETCD_ELECTION_FILE, report, sizeof report))
        etcd_flags_parse_argument(&flags, "--election-timeout", report);
    return etcd_flags_number(&flags, FLAG_ELECTION, 0);
}

bool observe_has_one_client_listener(const struct usher *usher)
{
    char report[FLAG_VALUE_BYTES];

    return plan_dir_read_text(usher->settings, ETCD_LISTENERS_FILE, report, sizeof report) && strcmp(report, "1") == 0;
}
