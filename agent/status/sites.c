#include "sites.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "usher/cluster/quorum.h"
#include "usher/net/url.h"

struct location {            /* for "http://etcd-0.db.west.example:2380": */
    char stem[NAME_BYTES];   /* "etcd" */
    char domain[NAME_BYTES]; /* "db.west.example"; "" for an IP address, or a name without a domain */
    bool is_ours;
};

/* Removes the last number from a label. One without a number, such as a machine name, names no set and is emptied. */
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

static void read_location(const struct site_member *member, struct location *out)
{
    struct url_parts url = url_split(member->peer_url);
    char *dot;

    *out = (struct location){.is_ours = member->slot[0] != '\0'};
    url_span_copy(url.host, out->stem, NAME_BYTES);
    if (url.scheme.length == 0 || !url_host_is_name(&url))
        snprintf(out->stem, NAME_BYTES, "%s", member->name[0] != '\0' ? member->name : member->slot);
    else if ((dot = strchr(out->stem, '.')) != NULL) {
        snprintf(out->domain, NAME_BYTES, "%s", dot + 1);
        *dot = '\0';
    }
    cut_number(out->stem);
}

static bool is_same(const struct location *a, const struct location *b)
{
    return (a->is_ours && b->is_ours) || (strcmp(a->stem, b->stem) == 0 && strcmp(a->domain, b->domain) == 0);
}

/* Part 0 is the stem, and the labels of the domain follow. */
static void copy_part(const struct location *location, size_t part, char out[SITE_NAME_BYTES])
{
    const char *from = part == 0 ? location->stem : location->domain;

    for (size_t i = 1; i < part && *from != '\0'; i++) {
        from += strcspn(from, ".");
        from += *from == '.' ? 1 : 0;
    }
    snprintf(out, SITE_NAME_BYTES, "%.*s", (int)strcspn(from, part == 0 ? "" : "."), from);
}

/* Names the sites after the first part that differs among all of them. */
static void name_sites(const struct location locations[SITES_MAX], struct sites *sites)
{
    enum { PARTS_MAX = 16 };

    for (size_t part = 0; part < PARTS_MAX; part++) {
        bool is_distinct = true;
        for (size_t i = 0; i < sites->count; i++) {
            copy_part(&locations[i], part, sites->names[i]);
            is_distinct &= sites->names[i][0] != '\0';
            for (size_t k = 0; k < i; k++)
                is_distinct &= strcmp(sites->names[i], sites->names[k]) != 0;
        }
        if (is_distinct)
            return;
    }
    for (size_t i = 0; i < sites->count; i++)
        snprintf(sites->names[i], SITE_NAME_BYTES, "site %zu", i + 1);
}

static void swap(struct sites *sites, size_t a, size_t b, size_t count)
{
    char name[SITE_NAME_BYTES];

    memcpy(name, sites->names[a], SITE_NAME_BYTES);
    memcpy(sites->names[a], sites->names[b], SITE_NAME_BYTES);
    memcpy(sites->names[b], name, SITE_NAME_BYTES);
    for (size_t i = 0; i < count; i++)
        sites->of[i] = sites->of[i] == a ? b : sites->of[i] == b ? a : sites->of[i];
}

static void sort(struct sites *sites, size_t count)
{
    for (size_t i = 1; i < sites->count; i++)
        for (size_t at = i; at > 0 && strcmp(sites->names[at - 1], sites->names[at]) > 0; at--)
            swap(sites, at - 1, at, count);
}

/* Returns false if the names reveal only one site, or more than SITES_MAX. */
static bool group_members(const struct site_member *members, size_t count, struct location locations[SITES_MAX],
                          struct sites *sites)
{
    for (size_t i = 0; i < count; i++) {
        struct location location;
        size_t site = 0;
        read_location(&members[i], &location);
        if (location.stem[0] == '\0' && location.domain[0] == '\0' && !location.is_ours)
            continue; /* no information: assign it to the first site */
        while (site < sites->count && !is_same(&locations[site], &location))
            site++;
        if (site == SITES_MAX)
            return false;
        if (site == sites->count)
            locations[sites->count++] = location;
        locations[site].is_ours |= location.is_ours;
        sites->of[i] = site;
    }
    return sites->count > 1;
}

void sites_find(const struct site_member *members, size_t count, struct sites *out)
{
    struct location locations[SITES_MAX] = {{.is_ours = false}};

    *out = (struct sites){.count = 0};
    if (group_members(members, count, locations, out)) {
        name_sites(locations, out);
        sort(out, count);
    } else {
        *out = (struct sites){.count = 1};
    }
    for (size_t i = 0; i < count; i++)
        out->voters[out->of[i]] += members[i].is_voter ? 1 : 0;
}

size_t sites_find_majority(const struct sites *sites)
{
    size_t voters = 0, site = 0;

    for (size_t i = 0; i < sites->count; i++)
        voters += sites->voters[i];
    while (site < sites->count && (sites->voters[site] == voters || sites->voters[site] < quorum_size(voters)))
        site++;
    return site;
}
