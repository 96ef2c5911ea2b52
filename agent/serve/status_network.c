/* Reports which members cannot reach which peer URLs. Prints nothing if there are none. */
#include <stdint.h>
#include <string.h>

#include "status_picture.h"
#include "status_value.h"
#include "usher/util/bounded_text.h"

enum { TEXT_BYTES = 4000 };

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

    bounded_text_init(&text, TEXT_BYTES);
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
