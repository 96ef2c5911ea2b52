/* The summary below the table: fault tolerance, this pod's state, what it waits for, and the next step. The messages
 * come from the reasons. */
#include <stdio.h>

#include "status_picture.h"
#include "status_value.h"
#include "usher/util/text_parts.h"

enum { TEXT_BYTES = 4096, CLIENTS_SHOWN = 8, LIST_OLD_SECONDS = 10, NOT_STARTED_SECONDS = 30 };

static void print_line(const struct listener *listener, const char *label, enum tone tone, const char *text)
{
    listener->on_line(listener->self, label, tone, text);
}

static void print_part(const struct listener *listener, const char *label, enum tone tone, struct text_part part)
{
    char text[TEXT_BYTES];

    snprintf(text, sizeof text, "%.*s", (int)part.bytes, part.at);
    if (part.bytes > 0)
        print_line(listener, label, tone, text);
}

/* Prints a message in the same three parts as the log: headline, evidence and remedy. */
static void print_message(const struct listener *listener, const char *label, enum tone tone, const char *text)
{
    struct text_parts parts = text_parts_read(text);

    print_part(listener, label, tone, parts.headline);
    print_part(listener, "seen", TONE_FAINT, parts.seen);
    print_part(listener, "next", TONE_STRONG, parts.next);
}

static bool check_passes(const json_t *status, const char *name)
{
    const json_t *check;
    size_t i;

    json_array_foreach(json_object_get(status, "ready_checks"), i, check)
    {
        if (strcmp(value_text(check, "name"), name) == 0)
            return value_is_true(check, "ok");
    }
    return false;
}

static json_int_t voters_not_asked(const json_t *members)
{
    const json_t *member;
    json_int_t count = 0;
    size_t i;

    json_array_foreach(members, i, member)
    {
        if (strcmp(value_text(member, "role"), "learner") != 0 &&
            !json_is_boolean(json_object_get(member, "is_healthy")))
            count++;
    }
    return count;
}

static void print_quorum(const json_t *status, const struct listener *listener)
{
    const json_t *cluster = json_object_get(status, "cluster");
    json_int_t voters = value_count(cluster, "voters"), healthy = value_count(cluster, "healthy_voters"),
               quorum = value_count(cluster, "quorum"), unknown = voters_not_asked(json_object_get(cluster, "members"));
    double list_age = value_seconds(json_object_get(status, "age_seconds"), "member_list_read");
    enum tone tone = TONE_GOOD;
    char text[256], left[64] = "";

    if (unknown > 0)
        snprintf(left, sizeof left, ", %lld not checked", (long long)unknown);
    if (voters <= 0 || quorum <= 0) {
        snprintf(text, sizeof text, "the member list has not been read yet");
        tone = TONE_WARNING;
    } else if (healthy >= quorum && healthy > quorum) {
        snprintf(text, sizeof text, "%lld voter%s, %lld healthy%s: %lld may fail", (long long)voters,
                 voters == 1 ? "" : "s", (long long)healthy, left, (long long)(healthy - quorum));
    } else if (healthy == quorum) {
        snprintf(text, sizeof text, "%lld voter%s, %lld healthy%s: %s", (long long)voters, voters == 1 ? "" : "s",
                 (long long)healthy, left, unknown > 0 ? "failure tolerance is unknown" : "none may fail");
        tone = TONE_WARNING;
    } else if (check_passes(status, "quorum-read")) {
        snprintf(text, sizeof text, "%lld voters, quorum is available%s: failure tolerance is unknown",
                 (long long)voters, left);
    } else {
        snprintf(text, sizeof text, "LOST: %lld of %lld voters healthy%s, %lld needed", (long long)healthy,
                 (long long)voters, left, (long long)quorum);
        tone = TONE_BAD;
    }
    print_line(listener, "quorum", tone, text);
    if (voters > 0 && list_age > (double)LIST_OLD_SECONDS) {
        snprintf(text, sizeof text, "the member list was last read %.0f s ago", list_age);
        print_line(listener, "stale", TONE_WARNING, text);
    }
}

/* Without a quorum, prints which voters are down, and how many of them must return. Returns false if that cannot be
 * determined. */
static bool print_missing_voters(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    json_int_t needed = value_count(json_object_get(status, "cluster"), "quorum"), down = 0;
    char names[TEXT_BYTES / 2] = "", text[TEXT_BYTES];
    size_t used = 0;

    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member, *is_healthy = json_object_get(member, "is_healthy");
        char name[CELL_BYTES];
        if (strcmp(value_text(member, "role"), "learner") == 0)
            continue;
        if (json_is_true(is_healthy) || value_is_true(member, "has_no_quorum")) {
            needed--;
        } else if (json_is_false(is_healthy) && used < sizeof names) {
            picture_name(picture, i, name);
            used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", down++ > 0 ? ", " : "", name);
        }
    }
    if (needed <= 0 || down < needed || check_passes(status, "quorum-read"))
        return false;
    if (needed == down)
        snprintf(text, sizeof text, "bring back %s", names);
    else
        snprintf(text, sizeof text, "bring back %lld of %s", (long long)needed, names);
    print_line(listener, "next", TONE_STRONG, text);
    return true;
}

/* `name` is empty for our own learner. */
static void print_learner(const json_t *learner, const char *name, const struct listener *listener)
{
    double percent = value_seconds(learner, "percent"), to_go = value_seconds(learner, "seconds_to_go"),
           idle = value_seconds(learner, "seconds_without_progress");
    json_int_t entries = value_count(learner, "entries_to_go");
    char text[256], when[64] = "";

    if (!json_is_object(learner))
        return;
    if (to_go >= 1)
        snprintf(when, sizeof when, ", about %.0f s", to_go);
    if (percent < 0 || entries < 0)
        snprintf(text, sizeof text, "%.100s%scatching up with the leader", name, name[0] != '\0' ? ": " : "");
    else
        snprintf(text, sizeof text, "%.100s%s%.0f %% of the leader's log applied, %lld %s to go%s", name,
                 name[0] != '\0' ? ": " : "", percent, (long long)entries, entries == 1 ? "entry" : "entries", when);
    print_line(listener, "learner", TONE_WARNING, text);
    if (value_is_true(learner, "is_stalled")) {
        snprintf(text, sizeof text, "no progress for %.0f s: check the etcd logs of the learner and of the leader",
                 idle);
        print_line(listener, "stalled", TONE_BAD, text);
    } else {
        print_line(listener, "next", TONE_STRONG,
                   "the learner is promoted to voter automatically once it has caught up");
    }
}

static void print_wait(const json_t *status, const json_t *waiting, const struct listener *listener)
{
    const json_t *last = json_object_get(status, "last_decision");
    const char *reason = value_text(waiting, "reason"), *text = value_text(waiting, "text");
    char label[32];

    if (strcmp(reason, value_text(last, "reason")) == 0 &&
        value_text(last, "text")[0] != '\0') /* the same text, but not truncated */
        text = value_text(last, "text");
    print_message(listener, "waiting", TONE_WARNING, text[0] != '\0' ? text : value_text(waiting, "sentence"));
    snprintf(label, sizeof label, "%.0f s", value_seconds(waiting, "seconds"));
    if (value_seconds(waiting, "seconds") >= 0)
        print_line(listener, "since", TONE_PLAIN, label);
}

static bool is_held(const json_t *status)
{
    const char *plan = value_text(json_object_get(status, "plan"), "state");
    return strcmp(plan, "refused") == 0 || strcmp(plan, "removed") == 0 || strcmp(plan, "hold") == 0;
}

/* Uses our name in the member list, with its site if needed, or else the configured name. */
static void own_name(const struct picture *picture, const json_t *status, char out[CELL_BYTES])
{
    const char *name = value_text(status, "name");

    snprintf(out, CELL_BYTES, "%s", name[0] != '\0' ? name : "the member");
    for (size_t i = 0; i < picture->count; i++)
        if (picture->rows[i].cells[COLUMN_HERE].text[0] != '\0' &&
            strcmp(picture->rows[i].cells[COLUMN_NAME].text, "-") != 0)
            picture_name(picture, i, out);
}

static void print_pod(const struct picture *picture, const json_t *status, bool next_is_printed,
                      const struct listener *listener)
{
    const json_t *waiting = json_object_get(status, "waiting"), *last = json_object_get(status, "last_decision"),
                 *leave = json_object_get(status, "leave");
    bool is_ready = value_is_true(status, "ready");
    char text[TEXT_BYTES], name[CELL_BYTES];

    own_name(picture, status, name);
    snprintf(text, sizeof text, "%s%s%s", name,
             is_ready ? " is ready" : " is not ready: ", is_ready ? "" : value_text(status, "ready_sentence"));
    print_line(listener, "this pod", is_ready ? TONE_GOOD : TONE_BAD, text);
    if (json_is_object(waiting))
        print_wait(status, waiting, listener);
    else if (is_held(status) && value_text(last, "text")[0] != '\0')
        print_message(listener, "on hold", TONE_BAD, value_text(last, "text"));
    else if (!is_ready && strcmp(value_text(last, "action"), "refuse") == 0) /* etcd fails to start */
        print_message(listener, "error", TONE_BAD, value_text(last, "text"));
    else if (value_is_true(leave, "is_leaving"))
        print_message(listener, "leaving", TONE_WARNING, value_text(leave, "text"));
    else if (json_is_object(json_object_get(status, "learner")))
        print_learner(json_object_get(status, "learner"), "", listener);
    else if (!is_ready && !next_is_printed && value_text(status, "ready_remedy")[0] != '\0' &&
             strcmp(value_text(status, "ready_remedy"), "nothing") != 0)
        print_line(listener, "next", TONE_STRONG, value_text(status, "ready_remedy"));
}

static void print_clients(const json_t *status, const struct listener *listener)
{
    const json_t *clients = json_object_get(status, "clients"), *addresses = json_object_get(clients, "addresses"),
                 *client;
    char text[TEXT_BYTES] = "";
    size_t i, used = 0;

    if (json_array_size(addresses) == 0) /* the table has the counts; addresses are not served over HTTP */
        return;
    json_array_foreach(addresses, i, client)
    {
        if (i < CLIENTS_SHOWN)
            used += (size_t)snprintf(text + used, sizeof text - used, "%s%.64s (%lld)", i > 0 ? ", " : "",
                                     value_text(client, "address"), (long long)value_count(client, "connections"));
    }
    if (json_array_size(addresses) > CLIENTS_SHOWN)
        snprintf(text + used, sizeof text - used, " and %zu more addresses",
                 json_array_size(addresses) - CLIENTS_SHOWN);
    print_line(listener, "clients", TONE_PLAIN, text);
}

/* Formats an age as "40 s", "12 min", "3 h" or "5 days". -1 means unknown. */
static void write_age(json_int_t seconds, char out[32])
{
    static const struct {
        json_int_t seconds;
        const char *name;
    } units[] = {{2 * 24 * 3600, "days"}, {2 * 3600, "h"}, {2 * 60, "min"}, {0, "s"}};
    size_t unit = 0;

    if (seconds < 0) {
        snprintf(out, 32, "an unknown time");
        return;
    }
    while (seconds < units[unit].seconds)
        unit++;
    snprintf(out, 32, "%lld %s", (long long)(units[unit].seconds > 0 ? seconds / (units[unit].seconds / 2) : seconds),
             units[unit].name);
}

/* Skips our own member, whose failure is among the warnings. */
static void print_snapshot_failures(const struct picture *picture, const json_t *status,
                                    const struct listener *listener)
{
    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member;
        char name[CELL_BYTES], text[TEXT_BYTES];
        if (!value_is_true(member, "snapshot_failed") ||
            strcmp(value_text(member, "id"), value_text(status, "member_id")) == 0)
            continue;
        picture_name(picture, i, name);
        snprintf(text, sizeof text,
                 "%s failed to take the last scheduled snapshot" TEXT_NEXT
                 "run `etcd-usher status` on that member to see the error",
                 name);
        print_message(listener, "warning", TONE_WARNING, text);
    }
}

static void print_snapshots(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    const json_t *snapshots = json_object_get(status, "snapshots"), *last = json_object_get(snapshots, "last");
    char text[TEXT_BYTES], age[32], size[CELL_BYTES];

    if (!json_is_object(snapshots))
        return;
    if (json_is_object(last)) {
        write_age(value_count(last, "age_seconds"), age);
        picture_write_size(value_count(last, "bytes"), size);
        snprintf(text, sizeof text, "%s ago, %s, revision %lld: %.2000s", age, size,
                 (long long)value_count(last, "revision"), value_text(last, "place"));
    } else {
        snprintf(text, sizeof text, "none yet%s",
                 value_is_true(snapshots, "is_taking") ? "; the first snapshot is in progress" : "");
    }
    print_line(listener, "snapshot", value_is_true(snapshots, "is_late") ? TONE_BAD : TONE_PLAIN, text);
    print_snapshot_failures(picture, status, listener);
}

/* Other archives are deleted automatically, so they need no attention. */
static void print_archives(const json_t *status, const struct listener *listener)
{
    const json_t *archives = json_object_get(status, "archives");
    json_int_t count = value_count(archives, "replaced_count");
    char text[TEXT_BYTES], size[CELL_BYTES];

    if (count <= 0)
        return;
    picture_write_size(value_count(archives, "replaced_bytes"), size);
    snprintf(text, sizeof text,
             "%s on this volume, from before %lld restore%s; `etcd-usher archives --delete-replaced` deletes it", size,
             (long long)count, count == 1 ? "" : "s");
    print_line(listener, "old data", TONE_PLAIN, text);
}

/* Prints the learners of other pods, as their own sidecars report them, or else as ours sees them. */
static void print_other_learners(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    const json_t *other = json_object_get(status, "other_learner");
    bool is_printed = false;

    for (size_t i = 0; i < picture->count; i++) {
        const json_t *member = picture->rows[i].member, *learner = json_object_get(member, "learner");
        char name[CELL_BYTES];
        if (!json_is_object(learner) || strcmp(value_text(member, "id"), value_text(status, "member_id")) == 0)
            continue;
        is_printed = true;
        picture_name(picture, i, name);
        print_learner(learner, name, listener);
    }
    if (!json_is_object(other) || is_printed)
        return;
    print_line(listener, "joining", TONE_WARNING, value_text(other, "text"));
    if (!value_is_true(other, "is_started") && value_seconds(other, "seconds") >= (double)NOT_STARTED_SECONDS) {
        char next[128];
        snprintf(next, sizeof next,
                 "start the learner, or remove it with `etcd-usher remove-member %.20s`; it blocks other joins",
                 value_text(other, "id"));
        print_line(listener, "next", TONE_STRONG, next);
    }
}

void picture_summarize(const struct picture *picture, const json_t *status, const struct listener *listener)
{
    const json_t *warning;
    bool next_is_printed;
    size_t i;

    if (value_is_true(status, "split_brain"))
        print_line(listener, "cluster", TONE_BAD,
                   "SPLIT BRAIN: a second cluster accepts writes (see the warning below)");
    print_quorum(status, listener);
    next_is_printed = print_missing_voters(picture, status, listener);
    picture_summarize_sites(picture, status, listener);
    picture_summarize_network(picture, listener);
    print_other_learners(picture, status, listener);
    print_pod(picture, status, next_is_printed, listener);
    print_clients(status, listener);
    print_snapshots(picture, status, listener);
    print_archives(status, listener);
    json_array_foreach(json_object_get(status, "warnings"), i, warning)
    {
        if (json_is_string(warning))
            print_message(listener, "warning", TONE_WARNING, json_string_value(warning));
    }
}
