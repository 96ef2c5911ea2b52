/* Assigns members to sites, and reports whether the quorum survives the loss of a site. */
#include "status_picture.h"
#include "status_value.h"
#include "usher/util/bounded_text.h"

enum { TEXT_BYTES = 1000 };

void picture_find_sides(struct picture *picture)
{
    struct side_member members[MEMBERS_MAX];
    struct sides sides;

    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member;
        members[i] = (struct side_member){.name = value_text(member, "name"),
                                          .slot = value_text(member, "slot"),
                                          .peer_url = value_text(member, "peer_url"),
                                          .is_voter = strcmp(value_text(member, "role"), "learner") != 0};
    }
    sides_find(members, picture->count, &sides);
    for (size_t i = 0; i < picture->count; i++)
        picture->rows[i].side = sides.of[i];
    picture->side_count = sides.count;
    memcpy(picture->sides, sides.names, sizeof sides.names);
    picture->side_with_quorum = sides_who_has_quorum(&sides);
}

struct side_count {
    size_t voters, learners, healthy;
};

static bool count_sides(const struct picture *picture, struct side_count sides[SIDES_MAX])
{
    bool are_all_asked = true;

    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member, *is_healthy = json_object_get(member, "is_healthy");
        struct side_count *side = &sides[picture->rows[i].side];
        if (strcmp(value_text(member, "role"), "learner") == 0) {
            side->learners++;
            continue;
        }
        side->voters++;
        side->healthy += json_is_true(is_healthy) ? 1 : 0;
        are_all_asked &= json_is_boolean(is_healthy);
    }
    return are_all_asked;
}

static void add_count(struct bounded_text *text, const char *before, size_t count, const char *what)
{
    if (count > 0)
        (void)bounded_text_printf(text, "%s%zu %s%s", before, count, what, count == 1 ? "" : "s");
}

void picture_say_sides(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    const json_t *cluster = json_object_get(status, "cluster");
    json_int_t healthy = value_count(cluster, "healthy_voters"), quorum = value_count(cluster, "quorum");
    struct side_count sides[SIDES_MAX] = {{0}};
    struct bounded_text text, spared;
    size_t with_voters = 0;
    bool are_all_asked, has_quorum = picture->side_with_quorum < picture->side_count;

    if (picture->side_count < 2)
        return;
    bounded_text_init(&text, TEXT_BYTES);
    bounded_text_init(&spared, TEXT_BYTES);
    are_all_asked = count_sides(picture, sides);
    for (size_t i = 0; i < picture->side_count; i++) {
        const struct side_count *side = &sides[i];
        (void)bounded_text_printf(&text, "%s%s has ", i > 0 ? ", " : "", picture->sides[i]);
        add_count(&text, "", side->voters, "voter");
        add_count(&text, side->voters > 0 ? " and " : "", side->learners, "learner");
        with_voters += side->voters > 0 ? 1 : 0;
        if (side->voters > 0 && healthy - (json_int_t)side->healthy >= quorum)
            (void)bounded_text_printf(&spared, "%s%s", spared.length_bytes > 0 ? " or " : "", picture->sides[i]);
    }
    if (are_all_asked && with_voters > 1)
        (void)bounded_text_printf(&text, ": quorum survives the loss of %s",
                                  spared.length_bytes > 0 ? bounded_text_c(&spared)
                                  : with_voters > 2       ? "no site"
                                                          : "neither site");
    if (has_quorum)
        (void)bounded_text_printf(&text, "; losing %s stops all writes", picture->sides[picture->side_with_quorum]);
    listener->hear(listener->self, "sites", has_quorum ? TONE_CARE : TONE_PLAIN, bounded_text_c(&text));
    bounded_text_done(&text);
    bounded_text_done(&spared);
}
