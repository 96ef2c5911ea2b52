/* Assigns members to sites, and reports whether the quorum survives the loss of a site. */
#include "status_picture.h"
#include "status_value.h"
#include "usher/util/bounded_text.h"

enum { TEXT_BYTES = 1000 };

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
    bounded_text_init(&text, TEXT_BYTES);
    bounded_text_init(&expendable, TEXT_BYTES);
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
