/* The lines of the summary about the topology: whether the quorum survives the loss of a site, and which members cannot
 * reach which peer URLs. */
#include <stdint.h>
#include <string.h>

#include "status_picture.h"
#include "usher/util/bounded_text.h"

enum { SITES_BYTES = 1000, NETWORK_BYTES = 4000 };

/* --- sites -------------------------------------------------------------------------------------------------------- */
struct site_count {
    size_t voters, learners, healthy;
};

static bool count_sites(const struct picture *picture, struct site_count sites[SITES_MAX])
{
    bool are_all_checked = true;

    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member, *is_healthy = json_object_get(member, "is_healthy");
        struct site_count *site = &sites[picture->rows[i].site];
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

void picture_summarize_sites(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    const json_t *cluster = json_object_get(status, "cluster");
    json_int_t healthy = value_count(cluster, "healthy_voters"), quorum = value_count(cluster, "quorum");
    struct site_count sites[SITES_MAX] = {{0}};
    struct bounded_text text, expendable;
    size_t with_voters = 0, majority = sites_find_majority(&picture->sites);
    bool are_all_checked, has_quorum = majority < picture->sites.count;

    if (picture->sites.count < 2)
        return;
    bounded_text_init(&text, SITES_BYTES);
    bounded_text_init(&expendable, SITES_BYTES);
    are_all_checked = count_sites(picture, sites);
    for (size_t i = 0; i < picture->sites.count; i++) {
        const struct site_count *site = &sites[i];
        (void)bounded_text_printf(&text, "%s%s has ", i > 0 ? ", " : "", picture->sites.names[i]);
        add_count(&text, "", site->voters, "voter");
        add_count(&text, site->voters > 0 ? " and " : "", site->learners, "learner");
        with_voters += site->voters > 0 ? 1 : 0;
        if (site->voters > 0 && healthy - (json_int_t)site->healthy >= quorum)
            (void)bounded_text_printf(&expendable, "%s%s", expendable.length_bytes > 0 ? " or " : "",
                                      picture->sites.names[i]);
    }
    if (are_all_checked && with_voters > 1)
        (void)bounded_text_printf(&text, ": quorum survives the loss of %s",
                                  expendable.length_bytes > 0 ? bounded_text_c(&expendable)
                                  : with_voters > 2           ? "no site"
                                                              : "neither site");
    if (has_quorum)
        (void)bounded_text_printf(&text, "; losing %s stops all writes", picture->sites.names[majority]);
    listener->on_line(listener->self, "sites", has_quorum ? TONE_WARNING : TONE_PLAIN, bounded_text_c(&text));
    bounded_text_done(&text);
    bounded_text_done(&expendable);
}

/* --- network ------------------------------------------------------------------------------------------------------ */
/* A set of members: bit n is row n. */
typedef uint32_t members;
_Static_assert(MEMBERS_MAX <= 32, "a set of members has 32 bits");

static void add_names(const struct picture *picture, members set, struct bounded_text *text)
{
    for (size_t i = 0; i < picture->count; i++) {
        members rest = set >> i >> 1;
        char name[CELL_BYTES];
        if (!(set >> i & 1))
            continue;
        picture_name(picture, i, name);
        (void)bounded_text_printf(text, "%s%s", name, rest == 0 ? "" : (rest & (rest - 1)) == 0 ? " and " : ", ");
    }
}

static void print_line(const struct picture *picture, members sources, const char *verb, members targets,
                       const struct listener *listener)
{
    struct bounded_text text;

    bounded_text_init(&text, NETWORK_BYTES);
    add_names(picture, sources, &text);
    (void)bounded_text_add_c(&text, verb);
    add_names(picture, targets, &text);
    listener->on_line(listener->self, "network", TONE_BAD, bounded_text_c(&text));
    bounded_text_done(&text);
}

/* "etcd-0.etcd" or "etcd-0.etcd.NAMESPACE.svc...": such a name resolves in another Kubernetes cluster only if the
 * plugin has copied it there. */
static bool has_cluster_local_name(const json_t *member)
{
    const char *url = value_text(member, "peer_url"), *dot = strchr(url, '.');

    return dot != NULL && (dot == strrchr(url, '.') || strstr(url, ".svc.") != NULL || strstr(url, ".svc:") != NULL);
}

static bool names_may_be_stale(const struct picture *picture, const members denied[MEMBERS_MAX])
{
    for (size_t from = 0; from < picture->count; from++)
        for (size_t to = 0; to < picture->count; to++)
            if ((denied[from] >> to & 1) != 0 && picture->rows[from].site != picture->rows[to].site &&
                has_cluster_local_name(picture->rows[to].member))
                return true;
    return false;
}

void picture_summarize_network(const struct picture *picture, const struct listener *listener)
{
    members denied[MEMBERS_MAX] = {0}, isolated = 0, reported = 0;

    for (size_t to = 0; to < picture->count; to++) {
        const char *id = value_text(picture->rows[to].member, "id");
        size_t asked = 0, no = 0;
        for (size_t from = 0; from < picture->count; from++) {
            const json_t *reaches = json_object_get(json_object_get(picture->rows[from].member, "reaches"), id);
            asked += json_is_boolean(reaches) ? 1 : 0;
            no += json_is_false(reaches) ? 1 : 0;
            denied[from] |= json_is_false(reaches) ? (members)1 << to : 0;
        }
        isolated |= asked > 1 && no == asked ? (members)1 << to : 0;
    }
    if (isolated != 0)
        print_line(picture, 0, "no member can reach ", isolated, listener);
    for (size_t i = 0; i < picture->count; i++) {
        members alike = 0, targets = denied[i] & ~isolated;
        for (size_t k = i; k < picture->count; k++)
            alike |= (denied[k] & ~isolated) == targets ? (members)1 << k : 0;
        alike &= ~isolated & ~reported; /* members that no other can reach were reported above */
        if (targets == 0 || alike == 0)
            continue;
        print_line(picture, alike, " cannot reach ", targets, listener);
        reported |= alike;
    }
    if (names_may_be_stale(picture, denied))
        summary_printf(listener, "next", TONE_STRONG,
                       "if pods restarted during a paused migration, their DNS names in the other Kubernetes cluster "
                       "are stale: run `kubectl usher names` with the --from and --to of the migration");
}
