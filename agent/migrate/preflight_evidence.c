/* Builds the message of a finding, with the observed values as its evidence. */
#include <inttypes.h>
#include <string.h>

#include "preflight.h"
#include "usher/cluster/known_bad.h"
#include "usher/member/messages/message.h"
#include "usher/member/messages/wait_details.h"
#include "usher/util/certificate.h"

static const char *comma(const struct message *out) { return out->seen_bytes > 0 ? ", " : ""; }

static void add_endpoints(const struct cluster_view *view, struct message *out)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = 2 * MESSAGE_BYTES};

    message_add_endpoints(&text, view);
    message_seen(out, "%s", bounded_text_c(&text));
}

static void add_vacant_endpoints(const struct preflight_facts *facts, struct message *out)
{
    for (size_t i = 0; i < facts->join->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &facts->join->view->endpoints[i];
        if (preflight_is_vacant(facts, endpoint))
            message_seen(out, "%s%s: %s", comma(out), endpoint->address,
                         endpoint->problem[0] != '\0' ? endpoint->problem : "no response");
    }
}

static void add_versions(const struct join_facts *join, struct message *out)
{
    struct version_range range;
    char lowest[VERSION_BYTES], highest[VERSION_BYTES];

    member_versions(join->view, &range);
    version_text(range.lowest, lowest, sizeof lowest);
    version_text(range.highest, highest, sizeof highest);
    if (join->etcd_version[0] != '\0')
        message_seen(out, "this pod runs etcd %s", join->etcd_version);
    message_seen(out, "%sthe members run %s", comma(out), lowest[0] != '\0' ? lowest : "an unknown version");
    if (strcmp(lowest, highest) != 0)
        message_seen(out, " to %s", highest);
}

/* Reports each bug once for a version, however many members run it. */
static void add_bug(const char *version, const struct known_bug *bug, struct message *out)
{
    char text[PROBLEM_BYTES * 2];

    if (bug == NULL)
        return;
    snprintf(text, sizeof text, "etcd %s: %s; %s", version, bug->description, bug->remedy);
    if (strstr(out->text, text) == NULL)
        message_seen(out, "%s%s", out->seen_bytes > 0 ? ". " : "", text);
}

static void add_known_bugs(const char *version, struct message *out)
{
    add_bug(version, known_bad_etcd(version), out);
    add_bug(version, known_defrag_bug_etcd(version), out);
}

static void add_alarms(const struct admin_command *admin, struct message *out)
{
    char text[ADMIN_TEXT_BYTES];

    for (size_t i = 0; i < admin->usher.view.endpoint_count && out->seen_bytes == 0; i++) {
        const struct endpoint_view *endpoint = &admin->usher.view.endpoints[i];
        for (size_t k = 0; k < endpoint->no_space.count; k++)
            message_seen(out, "%sNOSPACE alarm on %s", comma(out),
                         admin_describe_member(admin, endpoint->no_space.members[k], text));
        if (endpoint->is_corrupt)
            message_seen(out, "%sCORRUPT alarm", comma(out));
        if (endpoint->is_corrupt && member_id_is_known(endpoint->corrupt_member))
            message_seen(out, " on %s", admin_describe_member(admin, endpoint->corrupt_member, text));
    }
}

static void add_data_dir(const struct usher *usher, struct message *out)
{
    const struct observe_state *observed = &usher->observed;

    message_seen(out, "%s",
                 observed->data_dir_detail[0] != '\0' ? observed->data_dir_detail : observed->wal_problem.text);
    if (out->seen_bytes == 0)
        message_seen(out, "%s%s", usher->settings->data_dir,
                     usher->facts.wal.state == WAL_NONE  ? " holds no data"
                     : usher->facts.wal.state == WAL_IDS ? " holds the data of a member"
                                                         : "");
}

static void add_callers(const struct preflight *preflight, struct message *out)
{
    for (size_t i = 0; i < preflight->facts.caller_count; i++)
        message_seen(out, "%s%s", comma(out), preflight->callers[i]);
    if (out->seen_bytes == 0)
        message_seen(out, "%s",
                     preflight->facts.waits_for_callers ? "no connection arrived while the port was open"
                                                        : "this can only be tested from the source");
}

static void add_expiry(int64_t left_s, struct message *out)
{
    enum { HOUR = 3600, DAY = 24 * HOUR };

    if (left_s / DAY < 2)
        message_seen(out, " (expires in %" PRId64 " h)", left_s / HOUR);
    else
        message_seen(out, " (expires in %" PRId64 " days)", left_s / DAY);
}

static void add_certificates(const struct preflight_facts *facts, uint32_t files, struct message *out)
{
    static const enum etcd_flag flags[CERTIFICATES] = {FLAG_PEER_CERTIFICATE, FLAG_SERVER_CERTIFICATE};
    const struct url_list *urls[CERTIFICATES] = {&facts->join->settings.peer_urls, facts->client_urls};
    char dates[CERTIFICATE_DATES_BYTES];

    for (unsigned i = 0; i < CERTIFICATES; i++) {
        const struct certificate_facts *one = &facts->certificates[i];
        if ((files >> i & 1U) == 0)
            continue;
        message_seen(out, "%s%s", comma(out), facts->flags.value[flags[i]]);
        if (one->state == CERTIFICATE_UNREADABLE)
            message_seen(out, ": %s", one->problem);
        else if (certificate_is_valid_now(&one->times, "it", dates))
            add_expiry(one->left_s, out);
        else
            message_seen(out, " (%s)", dates);
        if (one->holds_host == TRI_NO && urls[i]->count > 0)
            message_seen(out, " does not cover %s", urls[i]->url[0]);
    }
}

static void add_volumes(const struct preflight *preflight, uint32_t files, struct message *out)
{
    for (unsigned i = 0; i < VOLUMES; i++) {
        const struct volume_latency *volume = &preflight->facts.volumes[i];
        if ((files >> i & 1U) == 0)
            continue;
        message_seen(out, "%s%s: %s", out->seen_bytes > 0 ? "; " : "", preflight->directories[i], volume->problem);
        if (volume->syncs > 0)
            message_seen(out, "fdatasync took %.1f ms at the 99th percentile and %.1f ms on average, in %u appends",
                         (double)volume->p99_us / 1000, (double)volume->average_us / 1000, volume->syncs);
        if (volume->unfinished_ms > 0)
            message_seen(out, "%sa disk operation had not returned after %" PRId64 " ms",
                         volume->syncs > 0 ? ", and then " : "", volume->unfinished_ms);
    }
}

/* `bytes` < 0 = unknown. */
static void add_size(const char *before, int64_t bytes, struct message *out)
{
    if (bytes < 0 || bytes == INT64_MAX)
        message_seen(out, "%s%s", before, bytes < 0 ? "an unknown size" : "unlimited");
    else
        message_seen(out, "%s%.1f %s", before, (double)bytes / (bytes < 1000000 ? 1e3 : 1e6),
                     bytes < 1000000 ? "kB" : "MB");
}

static void add_timing(const struct preflight_facts *facts, struct message *out)
{
    const struct member_list *list = &facts->join->view->list;
    struct preflight_timing timing = preflight_timing(facts);
    size_t from, to;
    int64_t longest_ms = preflight_round_trip(facts, &from, &to);

    for (size_t i = 0; i < list->count; i++)
        if (facts->members[i].round_trip_ms > 0 && !member_id_equals(list->members[i].id, facts->ours))
            message_seen(out, "%s%s has a round-trip time of %" PRId64 " ms", comma(out), list->members[i].name,
                         facts->members[i].round_trip_ms);
    if (from != to)
        message_seen(out, "%s%s and %s have a round-trip time of %" PRId64 " ms between them", comma(out),
                     list->members[from].name, list->members[to].name, longest_ms);
    message_seen(out, "; the shortest election timeout is %" PRId64 " ms, and the heartbeat interval is %" PRId64 " ms",
                 timing.election_ms, timing.heartbeat_ms);
}

/* Adds the evidence about member `i` of the list. */
static void add_member(const struct preflight *preflight, enum preflight_evidence seen, size_t i, struct message *out)
{
    const struct cluster_view *view = &preflight->admin.usher.view;
    const struct member *member = &view->list.members[i];
    const struct preflight_member *facts = &preflight->facts.members[i];
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
    char text[ADMIN_TEXT_BYTES];

    if (seen == SEEN_MEMBERS)
        message_seen(out, "%s%s", comma(out), admin_describe_member(&preflight->admin, member->id, text));
    if (seen == SEEN_KNOWN_BUGS)
        add_known_bugs(member->version, out);
    if (seen == SEEN_TIMING)
        message_seen(out, "; the timeouts are not on the command line of %s", member->name);
    if (seen == SEEN_CLOCKS)
        message_seen(out, "%s%s's clock is %.1f s %s the local clock", comma(out), member->name,
                     (double)imaxabs(facts->clock_skew_ms) / 1000, facts->clock_skew_ms > 0 ? "ahead of" : "behind");
    if (seen == SEEN_QUOTAS) {
        message_seen(out, "; %s", member->name);
        add_size(" uses ", endpoint != NULL ? endpoint->db_size_bytes : -1, out);
        add_size(" of ", facts->settings.quota_bytes, out);
    }
    for (size_t k = 0; seen == SEEN_PEER_URLS && k < member->peer_urls.count; k++)
        message_seen(out, "%s%s", comma(out), member->peer_urls.url[k]);
    for (enum etcd_flag flag = 0; seen == SEEN_OTHER_FLAGS && flag < FLAGS_SHARED; flag++)
        if (preflight_flag_differs(&preflight->facts, i, flag))
            message_seen(out, "%s%s has --%s=%s, but this pod has %s", comma(out), member->name, etcd_flag_name(flag),
                         etcd_flags_value(&facts->settings.flags, flag),
                         etcd_flags_value(&preflight->facts.flags, flag));
}

/* Adds the evidence that is not about single members. */
static void add_evidence(const struct preflight *preflight, const struct finding *finding, struct message *out)
{
    const struct preflight_facts *facts = &preflight->facts;
    const struct usher *usher = &preflight->admin.usher;
    char text[FINDING_TEXT_BYTES] = "";

    switch (finding->seen) {
    case SEEN_MEMBERS:
    case SEEN_CLOCKS:
    case SEEN_OTHER_FLAGS: break;
    case SEEN_ALARMS: add_alarms(&preflight->admin, out); break;
    case SEEN_CALLERS: add_callers(preflight, out); break;
    case SEEN_CERTIFICATES: add_certificates(facts, finding->files, out); break;
    case SEEN_DATA_DIR: add_data_dir(usher, out); break;
    case SEEN_ENDPOINTS: add_endpoints(&usher->view, out); break;
    case SEEN_KNOWN_BUGS: add_known_bugs(facts->join->etcd_version, out); break;
    case SEEN_OUR_MEMBER: (void)admin_describe_member(&preflight->admin, facts->ours, text); break;
    case SEEN_OWN_PORT: message_seen(out, "%s", preflight->own_port_text); break;
    case SEEN_TIMING: add_timing(facts, out); break;
    case SEEN_VACANT_ENDPOINTS: add_vacant_endpoints(facts, out); break;
    case SEEN_VERSIONS: add_versions(facts->join, out); break;
    case SEEN_VOLUMES: add_volumes(preflight, finding->files, out); break;
    case SEEN_JOIN:
        wait_details_describe(
            usher,
            &(struct join_decision){.reason = finding->reason, .target = facts->join->reachability.holder.member}, text,
            sizeof text);
        break;
    case SEEN_PEER_URLS:
        for (size_t i = 0; finding->reason == REASON_NAMES_UNCLEAR && i < facts->join->settings.peer_urls.count; i++)
            if (facts->join->reachability.ours[i] == REACH_UNKNOWN)
                message_seen(out, "%s%s", comma(out), facts->join->settings.peer_urls.url[i]);
        break;
    case SEEN_QUOTAS:
        add_size("the database size is ", join_expected_db_bytes(&usher->view), out);
        add_size(facts->flags.value[FLAG_QUOTA][0] != '\0' ? "; the quota here is "
                                                           : "; no quota was specified here, and etcd's default is ",
                 preflight_quota(facts), out);
        break;
    case SEEN_REACH_URLS:
        for (size_t i = 0; i < usher->settings->reach_urls.count; i++)
            if ((finding->about >> i & 1U) != 0)
                message_seen(out, "%s%s", comma(out), usher->settings->reach_urls.url[i]);
        break;
    case SEEN_SHARED_FLAGS:
        for (enum etcd_flag flag = 0; flag < FLAGS_SHARED; flag++)
            message_seen(out, "%s--%s", comma(out), etcd_flag_name(flag));
        break;
    case SEEN_THEIR_FLAGS:
        message_seen(out, "the members run with ");
        preflight_add_their_flags(facts, true, text);
        break;
    }
    message_seen(out, "%s", text);
}

void preflight_describe(const struct preflight *preflight, const struct finding *finding, struct message *out)
{
    message_set(out, "%s", finding->sentence);
    add_evidence(preflight, finding, out);
    for (size_t i = 0; i < preflight->admin.usher.view.list.count; i++)
        if ((finding->about >> i & 1U) != 0)
            add_member(preflight, finding->seen, i, out);
    message_next(out, "%s", finding->fix != NULL ? finding->fix : "");
}
