/* Explains why a restart is held. Nothing here affects the decision. */
#include <string.h>

#include "leave.h"
#include "usher/host/bounded_text.h"
#include "usher/host/text_parts.h"

enum { PROBE_MS = 300, TEXT_BYTES = 8192 };

static const char *peer_url_of(const struct member *member) { return member->peer_urls.count > 0 ? member->peer_urls.url[0] : ""; }

/* `out` is indexed like the member list. */
static void probe_missing_voters(const struct turn *turn, const struct restart_facts *facts, enum reach out[MEMBERS_MAX])
{
    const struct world *world = turn->usher->world;
    const struct member_list *list = &turn->usher->view.list;
    enum reach results[MEMBERS_MAX] = {REACH_UNKNOWN};
    const char *urls[MEMBERS_MAX];
    size_t indexes[MEMBERS_MAX] = {0}, count = 0;

    for (size_t i = 0; i < list->count; i++)
        if (restart_waits_for(facts, i) && !facts->health.is_healthy[i] && list->members[i].peer_urls.count > 0) {
            indexes[count] = i;
            urls[count++] = peer_url_of(&list->members[i]);
        }
    if (count > 0 && world->reach != NULL)
        world->reach(world->self, urls, count, deadline_in_ms(PROBE_MS), results);
    for (size_t i = 0; i < count; i++)
        out[indexes[i]] = results[i];
}

/* NULL if the state of the pod does not explain the wait. */
static const char *pod_cause(const struct restart_care *care, const struct restart_facts *facts, const struct member *member, size_t index)
{
    if (member->is_learner)
        return "is still a learner";
    if (facts->others[index].answer == API_NOT_FOUND)
        return "has no pod";
    if (facts->others[index].is_ending && facts->health.is_healthy[index])
        return "is terminating too";
    for (size_t i = 0; i < MEMBERS_MAX; i++)
        if (member_id_equals(care->others[i].member, member->id) && care->others[i].is_unscheduled)
            return "has a Pending pod without a node";
    return NULL;
}

static const char *network_cause(enum reach reach)
{
    switch (reach) {
    case REACH_NO_NAME:
        return "has no DNS record for";
    case REACH_REFUSED:
        return "refuses connections at";
    case REACH_SILENT:
        return "does not answer (host down, network cut, or outdated DNS record) at";
    case REACH_ACCEPTS:
        return "is not healthy, although it accepts connections at";
    case REACH_UNKNOWN:
        break;
    }
    return "is not healthy at";
}

static void add_members(const struct turn *turn, const struct restart_care *care, const struct restart_facts *facts,
                        struct bounded_text *text)
{
    const struct member_list *list = &turn->usher->view.list;
    enum reach reach[MEMBERS_MAX] = {REACH_UNKNOWN};

    probe_missing_voters(turn, facts, reach);
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const char *cause = pod_cause(care, facts, member, i);
        char hex[ID_TEXT_BYTES];
        if (!restart_waits_for(facts, i))
            continue;
        id_to_hex(member->id.value, hex);
        bounded_text_printf(text, "waiting for %.100s (%s), which ", usher_name_of(turn->usher, member), hex);
        if (cause != NULL)
            bounded_text_printf(text, "%s; ", cause);
        else
            bounded_text_printf(text, "%s %.200s; ", network_cause(reach[i]), peer_url_of(member));
    }
}

void restart_describe(const struct turn *turn, const struct restart_care *care, const struct restart_facts *facts,
                      const struct restart_decision *decision, char *out, size_t out_bytes)
{
    size_t quorum = quorum_size(decision->voters);
    struct bounded_text text;

    bounded_text_init(&text, TEXT_BYTES);
    bounded_text_add_c(&text, reason_sentence(decision->reason));
    if (decision->voters > 0) {
        bounded_text_add_c(&text, TEXT_SEEN);
        add_members(turn, care, facts, &text);
        bounded_text_printf(
            &text, "%zu of %zu voters are healthy, and %zu may fail; without this member %zu would remain, and %zu are needed",
            decision->healthy, decision->voters, decision->healthy > quorum ? decision->healthy - quorum : 0, decision->left, quorum);
        if (strcmp(reason_remedy(decision->reason), "nothing") != 0)
            bounded_text_printf(&text, TEXT_NEXT "%s", reason_remedy(decision->reason));
    }
    text_parts_fit(bounded_text_c(&text), out, out_bytes);
    bounded_text_done(&text);
}
