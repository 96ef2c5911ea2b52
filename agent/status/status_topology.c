/* Summary lines on whether the quorum survives the loss of a site or a node, and which members cannot reach which peer
 * URLs. */
#include <stdint.h>
#include <string.h>

#include "status_display.h"
#include "usher/cluster/quorum.h"
#include "usher/util/bounded_text.h"

enum { SITES_BYTES = 1000, NETWORK_BYTES = 4000 };

/* --- sites -------------------------------------------------------------------------------------------------------- */
struct site_count {
    size_t voters, learners, healthy;
};

static bool count_sites(const struct display *display, struct site_count sites[SITES_MAX])
{
    bool are_all_checked = true;

    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member, *is_healthy = json_object_get(member, "is_healthy");
        struct site_count *site = &sites[display->rows[i].site];
        if (!value_is_voter(member)) {
            site->learners++;
            continue;
        }
        site->voters++;
        site->healthy += json_is_true(is_healthy) ? 1 : 0;
        are_all_checked &= json_is_boolean(is_healthy);
    }
    return are_all_checked;
}

static void add_count(struct bounded_text *text, const char *before, size_t count, const char *what)
{
    if (count > 0)
        (void)bounded_text_printf(text, "%s%zu %s%s", before, count, what, count == 1 ? "" : "s");
}

void display_summarize_sites(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *cluster = json_object_get(status, "cluster");
    json_int_t healthy = value_count(cluster, "healthy_voters"), quorum = value_count(cluster, "quorum");
    struct site_count sites[SITES_MAX] = {{0}};
    struct bounded_text text = {.max_bytes = SITES_BYTES};
    char expendable[SITES_BYTES] = "";
    size_t with_voters = 0, majority = sites_find_majority(&display->sites);
    bool are_all_checked, has_quorum = majority < display->sites.count;

    if (display->sites.count < 2)
        return;
    are_all_checked = count_sites(display, sites);
    for (size_t i = 0; i < display->sites.count; i++) {
        const struct site_count *site = &sites[i];
        (void)bounded_text_printf(&text, "%s%s has ", i > 0 ? ", " : "", display->sites.names[i]);
        add_count(&text, "", site->voters, "voter");
        add_count(&text, site->voters > 0 ? " and " : "", site->learners, "learner");
        with_voters += site->voters > 0 ? 1 : 0;
        if (site->voters > 0 && healthy - (json_int_t)site->healthy >= quorum)
            text_append(expendable, sizeof expendable, " or ", "%s", display->sites.names[i]);
    }
    if (are_all_checked && with_voters > 1)
        (void)bounded_text_printf(&text, ": quorum survives the loss of %s",
                                  expendable[0] != '\0' ? expendable
                                  : with_voters > 2     ? "no site"
                                                        : "neither site");
    if (has_quorum)
        (void)bounded_text_printf(&text, "; losing %s stops all writes", display->sites.names[majority]);
    sink->on_line(sink->self, "sites", has_quorum ? TONE_WARNING : TONE_PLAIN, bounded_text_c(&text));
    bounded_text_done(&text);
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */
/* NULL counts all voters. */
static size_t count_voters_on(const json_t *array, const char *node)
{
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(array); i++) {
        const json_t *member = json_array_get(array, i);
        count += value_is_voter(member) && (node == NULL || json_text_is(member, "node", node)) ? 1 : 0;
    }
    return count;
}

const char *display_find_critical_node(const json_t *members)
{
    enum { FAULT_TOLERANT_VOTERS = 3 };
    size_t voters = count_voters_on(members, NULL);
    bool are_all_known = voters > 0;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *node = json_text_of(json_array_get(members, i), "node");
        if (!value_is_voter(json_array_get(members, i)))
            continue;
        are_all_known &= node[0] != '\0';
        if (node[0] != '\0' && voters >= FAULT_TOLERANT_VOTERS &&
            voters - count_voters_on(members, node) < quorum_size(voters))
            return node;
    }
    return are_all_known ? "" : NULL;
}

void display_summarize_nodes(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *array = json_object_get(json_object_get(status, "cluster"), "members");
    const char *node = display_find_critical_node(array);
    char names[SITES_BYTES] = "";

    if (node == NULL || node[0] == '\0')
        return;
    for (size_t i = 0; i < display->count; i++) {
        char name[CELL_BYTES];
        if (!value_is_voter(display->rows[i].member) || !json_text_is(display->rows[i].member, "node", node))
            continue;
        display_name(display, i, name);
        text_append(names, sizeof names, ", ", "%s", name);
    }
    summary_printf(sink, "nodes", TONE_WARNING, "%.253s has %zu of %zu voters (%s): losing that node stops all writes",
                   node, count_voters_on(array, node), count_voters_on(array, NULL), names);
}

/* --- network ------------------------------------------------------------------------------------------------------ */
/* A set of members: bit n is row n. */
typedef uint32_t members;
_Static_assert(MEMBERS_MAX <= 32, "a set of members has 32 bits");

static void add_names(const struct display *display, members set, struct bounded_text *text)
{
    for (size_t i = 0; i < display->count; i++) {
        members rest = set >> i >> 1;
        char name[CELL_BYTES];
        if (!(set >> i & 1))
            continue;
        display_name(display, i, name);
        (void)bounded_text_printf(text, "%s%s", name, rest == 0 ? "" : (rest & (rest - 1)) == 0 ? " and " : ", ");
    }
}

static void print_line(const struct display *display, members sources, const char *verb, members targets,
                       const struct summary_sink *sink)
{
    struct bounded_text text = {.max_bytes = NETWORK_BYTES};

    add_names(display, sources, &text);
    (void)bounded_text_add_c(&text, verb);
    add_names(display, targets, &text);
    sink->on_line(sink->self, "network", TONE_BAD, bounded_text_c(&text));
    bounded_text_done(&text);
}

/* "etcd-0.etcd" or "etcd-0.etcd.NAMESPACE.svc...": such a name resolves in another Kubernetes cluster only if the
 * plugin has copied it there. */
static bool has_cluster_local_name(const json_t *member)
{
    struct url_span host = url_split(json_text_of(member, "peer_url")).host;
    const char *dot = memchr(host.start, '.', host.length);

    return dot != NULL && url_domain_is_cluster_local(dot + 1);
}

static bool names_may_be_stale(const struct display *display, const members denied[MEMBERS_MAX])
{
    for (size_t from = 0; from < display->count; from++)
        for (size_t to = 0; to < display->count; to++)
            if ((denied[from] >> to & 1) != 0 && display->rows[from].site != display->rows[to].site &&
                has_cluster_local_name(display->rows[to].member))
                return true;
    return false;
}

void display_summarize_network(const struct display *display, const struct summary_sink *sink)
{
    members denied[MEMBERS_MAX] = {0}, isolated = 0, reported = 0;

    for (size_t to = 0; to < display->count; to++) {
        const char *id = json_text_of(display->rows[to].member, "id");
        size_t asked = 0, no = 0;
        for (size_t from = 0; from < display->count; from++) {
            const json_t *reaches = json_object_get(json_object_get(display->rows[from].member, "reaches"), id);
            asked += json_is_boolean(reaches) ? 1 : 0;
            no += json_is_false(reaches) ? 1 : 0;
            denied[from] |= json_is_false(reaches) ? (members)1 << to : 0;
        }
        isolated |= asked > 1 && no == asked ? (members)1 << to : 0;
    }
    if (isolated != 0)
        print_line(display, 0, "no member can reach ", isolated, sink);
    for (size_t i = 0; i < display->count; i++) {
        members alike = 0, targets = denied[i] & ~isolated;
        for (size_t k = i; k < display->count; k++)
            alike |= (denied[k] & ~isolated) == targets ? (members)1 << k : 0;
        alike &= ~isolated & ~reported; /* members that no other can reach were reported above */
        if (targets == 0 || alike == 0)
            continue;
        print_line(display, alike, " cannot reach ", targets, sink);
        reported |= alike;
    }
    if (names_may_be_stale(display, denied))
        summary_printf(sink, "next", TONE_STRONG,
                       "if pods restarted during a paused migration, their DNS names in the other Kubernetes cluster "
                       "are stale: run `kubectl usher names` with the --from and --to of the migration");
}
