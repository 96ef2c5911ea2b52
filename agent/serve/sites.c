#include "sites.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "usher/core/sidecar/quorum.h"

struct place {               /* for "http://etcd-0.db.west.example:2380": */
    char stem[NAME_BYTES];   /* "etcd" */
    char domain[NAME_BYTES]; /* "db.west.example"; "" for an IP address, or a name without a domain */
    bool is_ours;
};

/*
 * Removes the last number from a label. A label without one, such as a machine name, identifies no set, and becomes
 * empty.
 */
static void cut_number(char *label)
{
    size_t end = strlen(label), begin;

    while (end > 0 && !isdigit((unsigned char)label[end - 1]))
        end--;
    for (begin = end; begin > 0 && isdigit((unsigned char)label[begin - 1]);)
        begin--;
    if (begin > 0 && label[begin - 1] == '-')
        begin--;
    memmove(label + begin, end > 0 ? label + end : "", end > 0 ? strlen(label + end) + 1 : 1);
}

static void read_place(const struct side_member *member, struct place *out)
{
    const char *host = strstr(member->peer_url, "://");
    size_t length = host != NULL ? strcspn(host + 3, ":/") : 0;
    char *dot;

    *out = (struct place){.is_ours = member->slot[0] != '\0'};
    snprintf(out->stem, NAME_BYTES, "%.*s", (int)length, host != NULL ? host + 3 : "");
    if (out->stem[strspn(out->stem, "0123456789.")] == '\0' || out->stem[0] == '[')
        snprintf(out->stem, NAME_BYTES, "%s", member->name[0] != '\0' ? member->name : member->slot);
    else if ((dot = strchr(out->stem, '.')) != NULL) {
        snprintf(out->domain, NAME_BYTES, "%s", dot + 1);
        *dot = '\0';
    }
    cut_number(out->stem);
}

static bool is_same(const struct place *a, const struct place *b)
{
    return (a->is_ours && b->is_ours) || (strcmp(a->stem, b->stem) == 0 && strcmp(a->domain, b->domain) == 0);
}

/* Part 0 is the stem, and the labels of the domain follow. */
static void copy_part(const struct place *place, size_t part, char out[SIDE_BYTES])
{
    const char *from = part == 0 ? place->stem : place->domain;

    for (size_t i = 1; i < part && *from != '\0'; i++) {
        from += strcspn(from, ".");
        from += *from == '.' ? 1 : 0;
    }
    snprintf(out, SIDE_BYTES, "%.*s", (int)strcspn(from, part == 0 ? "" : "."), from);
}

/* Names the sites after the first part that differs among all of them. */
static void name_sides(const struct place places[SIDES_MAX], struct sides *sides)
{
    enum { PARTS_MAX = 16 };

    for (size_t part = 0; part < PARTS_MAX; part++) {
        bool tells = true;
        for (size_t i = 0; i < sides->count; i++) {
            copy_part(&places[i], part, sides->names[i]);
            tells &= sides->names[i][0] != '\0';
            for (size_t k = 0; k < i; k++)
                tells &= strcmp(sides->names[i], sides->names[k]) != 0;
        }
        if (tells)
            return;
    }
    for (size_t i = 0; i < sides->count; i++)
        snprintf(sides->names[i], SIDE_BYTES, "site %zu", i + 1);
}

static void swap(struct sides *sides, size_t a, size_t b, size_t count)
{
    char name[SIDE_BYTES];

    memcpy(name, sides->names[a], SIDE_BYTES);
    memcpy(sides->names[a], sides->names[b], SIDE_BYTES);
    memcpy(sides->names[b], name, SIDE_BYTES);
    for (size_t i = 0; i < count; i++)
        sides->of[i] = sides->of[i] == a ? b : sides->of[i] == b ? a : sides->of[i];
}

static void sort(struct sides *sides, size_t count)
{
    for (size_t i = 1; i < sides->count; i++)
        for (size_t at = i; at > 0 && strcmp(sides->names[at - 1], sides->names[at]) > 0; at--)
            swap(sides, at - 1, at, count);
}

/* Returns false if the names reveal only one site, or more than SIDES_MAX. */
static bool tell_apart(const struct side_member *members, size_t count, struct place places[SIDES_MAX],
                       struct sides *sides)
{
    for (size_t i = 0; i < count; i++) {
        struct place place;
        size_t side = 0;
        read_place(&members[i], &place);
        if (place.stem[0] == '\0' && place.domain[0] == '\0' && !place.is_ours)
            continue; /* no information: assign it to the first site */
        while (side < sides->count && !is_same(&places[side], &place))
            side++;
        if (side == SIDES_MAX)
            return false;
        if (side == sides->count)
            places[sides->count++] = place;
        places[side].is_ours |= place.is_ours;
        sides->of[i] = side;
    }
    return sides->count > 1;
}

void sides_find(const struct side_member *members, size_t count, struct sides *out)
{
    struct place places[SIDES_MAX] = {{.is_ours = false}};

    *out = (struct sides){.count = 0};
    if (tell_apart(members, count, places, out)) {
        name_sides(places, out);
        sort(out, count);
    } else {
        *out = (struct sides){.count = 1};
    }
    for (size_t i = 0; i < count; i++)
        out->voters[out->of[i]] += members[i].is_voter ? 1 : 0;
}

size_t sides_who_has_quorum(const struct sides *sides)
{
    size_t voters = 0, side = 0;

    for (size_t i = 0; i < sides->count; i++)
        voters += sides->voters[i];
    while (side < sides->count && (sides->voters[side] == voters || sides->voters[side] < quorum_size(voters)))
        side++;
    return side;
}
