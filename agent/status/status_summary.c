/* The summary below the table: fault tolerance, this pod's state, its wait and the next step, worded by the reasons. */
#include <stdio.h>

#include "status_display.h"
#include "usher/reasons/reason.h"
#include "usher/util/bounded_text.h"
#include "usher/util/message.h"
#include "usher/util/utc_time.h"

enum { CLIENTS_SHOWN = 8, LIST_OLD_SECONDS = 10, NOT_STARTED_SECONDS = 30 };

static void print_part(const struct summary_sink *sink, const char *label, enum tone tone, struct message_part part)
{
    if (part.bytes > 0)
        summary_printf(sink, label, tone, "%.*s", (int)part.bytes, part.at);
}

/* Prints a message in the same three parts as the log: headline, evidence and remedy. */
static void print_message(const struct summary_sink *sink, const char *label, enum tone tone, const char *line)
{
    struct message message;
    struct message_parts parts;

    message_parse_line(&message, line);
    parts = message_parts(&message);
    print_part(sink, label, tone, parts.headline);
    print_part(sink, "seen", TONE_FAINT, parts.seen);
    print_part(sink, "next", TONE_STRONG, parts.next);
}

static bool check_passes(const json_t *status, const char *name)
{
    const json_t *checks = json_object_get(status, "ready_checks");

    for (size_t i = 0; i < json_array_size(checks); i++)
        if (strcmp(json_text_of(json_array_get(checks, i), "name"), name) == 0)
            return value_is_true(json_array_get(checks, i), "ok");
    return false;
}

static json_int_t count_unchecked_voters(const struct display *display)
{
    json_int_t count = 0;

    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member;
        count += value_is_voter(member) && !json_is_boolean(json_object_get(member, "is_healthy")) ? 1 : 0;
    }
    return count;
}

/* Returns NULL unless a restore is in progress. */
static const char *restore_phase(const json_t *status)
{
    const json_t *restore = json_object_get(status, "restore");

    return value_is_true(restore, "is_in_progress") ? json_text_of(restore, "phase") : NULL;
}

bool display_summarize_restore(const json_t *status, const struct summary_sink *sink)
{
    static const struct {
        const char *phase, *meaning;
    } phases[] = {
        {"trying", "one member has stopped to test the restored data, before any other member stops"},
        {"stopping", "all members stop, and clients are not served until the restored cluster is up"},
        {"bootstrapping", "one member starts the restored cluster, and clients are not served until it is up"},
        {"joining", "the restored cluster has started, and the other members join it"},
    };
    const char *phase = restore_phase(status), *meaning = "";

    if (phase == NULL)
        return false;
    for (size_t i = 0; i < sizeof phases / sizeof phases[0]; i++)
        if (strcmp(phases[i].phase, phase) == 0)
            meaning = phases[i].meaning;
    summary_printf(sink, "restore", TONE_WARNING, "in progress, phase %.32s: %s", phase, meaning);
    return true;
}

/* True while the member list is that of a cluster which a restore is replacing: its members are down on purpose. */
static bool is_being_replaced(const json_t *status)
{
    const json_t *replaced = json_object_get(json_object_get(status, "restore"), "replaced_clusters");
    const char *phase = restore_phase(status);

    if (phase == NULL || strcmp(phase, "joining") != 0)
        return phase != NULL;
    for (size_t i = 0; i < json_array_size(replaced); i++)
        if (json_equal(json_array_get(replaced, i), json_object_get(status, "cluster_id")))
            return true;
    return false;
}

static void print_quorum(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *cluster = json_object_get(status, "cluster");
    json_int_t voters = value_count(cluster, "voters"), healthy = value_count(cluster, "healthy_voters"),
               quorum = value_count(cluster, "quorum"), unknown = count_unchecked_voters(display);
    double list_age = value_seconds(json_object_get(status, "age_seconds"), "member_list_read");
    const char *plural = voters == 1 ? "" : "s";
    char unchecked[64] = "";

    if (unknown > 0)
        snprintf(unchecked, sizeof unchecked, ", %lld not checked", unknown);
    if (voters <= 0 || quorum <= 0)
        summary_printf(sink, "quorum", TONE_WARNING, "the member list has not been read yet");
    else if (healthy > quorum)
        summary_printf(sink, "quorum", TONE_GOOD, "%lld voter%s, %lld healthy%s: %lld may fail", voters, plural,
                       healthy, unchecked, healthy - quorum);
    else if (healthy == quorum)
        summary_printf(sink, "quorum", TONE_WARNING, "%lld voter%s, %lld healthy%s: %s", voters, plural, healthy,
                       unchecked, unknown > 0 ? "failure tolerance is unknown" : "none may fail");
    else if (check_passes(status, "quorum-read"))
        summary_printf(sink, "quorum", TONE_GOOD, "%lld voters, quorum is available%s: failure tolerance is unknown",
                       voters, unchecked);
    else if (is_being_replaced(status))
        summary_printf(sink, "quorum", TONE_WARNING, "none during the restore: %lld of %lld old voters healthy%s",
                       healthy, voters, unchecked);
    else
        summary_printf(sink, "quorum", TONE_BAD, "LOST: %lld of %lld voters healthy%s, %lld needed", healthy, voters,
                       unchecked, quorum);
    if (voters > 0 && list_age > (double)LIST_OLD_SECONDS)
        summary_printf(sink, "stale", TONE_WARNING, "the member list was last read %.0f s ago", list_age);
}

/* That warning has the next step, which includes the return of the voters (agent/sidecar/publish.c). */
static bool has_outage_warning(const json_t *status)
{
    const json_t *warnings = json_object_get(status, "warnings");

    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *warning = json_string_value(json_array_get(warnings, i));
        if (warning != NULL && strncmp(warning, "no quorum", strlen("no quorum")) == 0)
            return true;
    }
    return false;
}

/* Without a quorum, prints which voters are down, and how many must return. Returns false if that is unknown. */
static bool print_missing_voters(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    json_int_t needed = value_count(json_object_get(status, "cluster"), "quorum"), down = 0;
    const char *label = has_outage_warning(status) ? "needed" : "next";
    char names[SUMMARY_BYTES / 2] = "";

    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member, *is_healthy = json_object_get(member, "is_healthy");
        char name[CELL_BYTES];
        if (!value_is_voter(member))
            continue;
        if (json_is_true(is_healthy) || value_is_true(member, "has_no_quorum")) {
            needed--;
        } else if (json_is_false(is_healthy)) {
            display_name(display, i, name);
            text_append(names, sizeof names, ", ", "%s", name);
            down++;
        }
    }
    if (needed <= 0 || down < needed || check_passes(status, "quorum-read"))
        return false;
    if (needed == down)
        summary_printf(sink, label, TONE_STRONG, "bring back %s", names);
    else
        summary_printf(sink, label, TONE_STRONG, "bring back %lld of %s", needed, names);
    return true;
}

/* `name` is empty for our own learner. */
static void print_learner(const json_t *learner, const char *name, const struct summary_sink *sink)
{
    double percent = value_seconds(learner, "percent"), to_go = value_seconds(learner, "seconds_to_go"),
           idle = value_seconds(learner, "seconds_without_progress");
    json_int_t entries = value_count(learner, "entries_to_go");
    const char *colon = name[0] != '\0' ? ": " : "";
    const json_t *is_by_bytes = json_object_get(learner, "is_by_bytes");
    char when[64] = "", size[CELL_BYTES];

    if (!json_is_object(learner))
        return;
    display_write_size(value_count(learner, "bytes_to_go"), size);
    if (to_go >= 1)
        snprintf(when, sizeof when, ", about %.0f s", to_go);
    if (percent < 0 || entries < 0)
        summary_printf(sink, "learner", TONE_WARNING, "%.100s%scatching up with the leader", name, colon);
    else if (!json_is_boolean(is_by_bytes))
        summary_printf(sink, "learner", TONE_WARNING, "%.100s%san estimated %.0f %% caught up%s", name, colon, percent,
                       when);
    else if (json_is_true(is_by_bytes))
        summary_printf(sink, "learner", TONE_WARNING,
                       "%.100s%s%.0f %% of the leader's database size on disk, %s to go%s", name, colon, percent, size,
                       when);
    else
        summary_printf(sink, "learner", TONE_WARNING, "%.100s%s%.0f %% of the leader's log applied, %lld %s to go%s",
                       name, colon, percent, entries, entries == 1 ? "entry" : "entries", when);
    if (value_is_true(learner, "is_stalled"))
        summary_printf(sink, "stalled", TONE_BAD,
                       "no progress for %.0f s: check the etcd logs of the learner and of the leader", idle);
    else
        summary_printf(sink, "next", TONE_STRONG,
                       "the learner is promoted to voter automatically once it has caught up");
}

static void print_wait(const json_t *status, const json_t *waiting, const struct summary_sink *sink)
{
    const json_t *last = json_object_get(status, "last_decision");
    const char *reason = json_text_of(waiting, "reason"), *text = json_text_of(waiting, "text");
    double seconds = value_seconds(waiting, "seconds");

    if (strcmp(reason, json_text_of(last, "reason")) == 0 && json_text_of(last, "text")[0] != '\0') /* not truncated */
        text = json_text_of(last, "text");
    print_message(sink, "waiting", TONE_WARNING, text[0] != '\0' ? text : json_text_of(waiting, "sentence"));
    if (seconds >= 0)
        summary_printf(sink, "since", TONE_PLAIN, "%.0f s", seconds);
}

static bool is_held(const json_t *status)
{
    const char *plan = json_text_of(json_object_get(status, "plan"), "state");
    return strcmp(plan, "refused") == 0 || strcmp(plan, "removed") == 0 || strcmp(plan, "hold") == 0;
}

/* Uses our name in the member list, with its site if needed, or else the configured name. */
static void own_name(const struct display *display, const json_t *status, char out[CELL_BYTES])
{
    const char *name = json_text_of(status, "name");

    snprintf(out, CELL_BYTES, "%s", name[0] != '\0' ? name : "the member");
    for (size_t i = 0; i < display->count; i++)
        if (display->rows[i].cells[COLUMN_HERE].text[0] != '\0' &&
            strcmp(display->rows[i].cells[COLUMN_NAME].text, "-") != 0)
            display_name(display, i, out);
}

/* A reason of a newer agent is unknown here, so its remedy is printed. */
static bool has_remedy(const char *name)
{
    for (unsigned i = 0; reason_at(i) != REASON_UNKNOWN; i++)
        if (strcmp(reason_name(reason_at(i)), name) == 0)
            return reason_has_remedy(reason_at(i));
    return true;
}

static void print_pod(const struct display *display, const json_t *status, bool next_is_printed,
                      const struct summary_sink *sink)
{
    const json_t *waiting = json_object_get(status, "waiting"), *last = json_object_get(status, "last_decision"),
                 *leave = json_object_get(status, "leave");
    bool is_ready = value_is_true(status, "ready");
    char name[CELL_BYTES];

    own_name(display, status, name);
    if (json_text_is(status, "ready_reason", reason_name(REASON_PEERS_NOT_CREATED)))
        summary_printf(sink, "this pod", TONE_BAD, "%s is %s", name, json_text_of(status, "ready_sentence"));
    else if (is_ready)
        summary_printf(sink, "this pod", TONE_GOOD, "%s is ready", name);
    else
        summary_printf(sink, "this pod", TONE_BAD, "%s is not ready: %s", name, json_text_of(status, "ready_sentence"));
    if (json_is_object(waiting))
        print_wait(status, waiting, sink);
    else if (is_held(status) && json_text_of(last, "text")[0] != '\0')
        print_message(sink, "on hold", TONE_BAD, json_text_of(last, "text"));
    else if (!is_ready && json_text_is(last, "action", "refuse")) /* etcd fails to start */
        print_message(sink, "error", TONE_BAD, json_text_of(last, "text"));
    else if (value_is_true(leave, "is_leaving"))
        print_message(sink, "leaving", TONE_WARNING, json_text_of(leave, "text"));
    else if (json_is_object(json_object_get(status, "learner")))
        print_learner(json_object_get(status, "learner"), "", sink);
    else if (!is_ready && !next_is_printed && json_text_of(status, "ready_remedy")[0] != '\0' &&
             has_remedy(json_text_of(status, "ready_reason")))
        summary_printf(sink, "next", TONE_STRONG, "%s", json_text_of(status, "ready_remedy"));
}

static void print_clients(const json_t *status, const struct summary_sink *sink)
{
    const json_t *addresses = json_object_get(json_object_get(status, "clients"), "addresses");
    char text[SUMMARY_BYTES] = "";

    if (json_array_size(addresses) == 0) /* the table has the counts; addresses are not served over HTTP */
        return;
    for (size_t i = 0; i < json_array_size(addresses) && i < CLIENTS_SHOWN; i++) {
        const json_t *client = json_array_get(addresses, i);
        text_append(text, sizeof text, ", ", "%.64s (%lld)", json_text_of(client, "address"),
                    value_count(client, "connections"));
    }
    if (json_array_size(addresses) > CLIENTS_SHOWN)
        text_append(text, sizeof text, " ", "and %zu more addresses", json_array_size(addresses) - CLIENTS_SHOWN);
    summary_printf(sink, "clients", TONE_PLAIN, "%s", text);
}

/* Formats an age as "40 s", "12 min", "3 h" or "5 days". -1 means unknown. */
static void write_age(json_int_t seconds, char out[32])
{
    enum { MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR };

    if (seconds < 0)
        snprintf(out, 32, "an unknown time");
    else if (seconds < 2 * MINUTE)
        snprintf(out, 32, "%lld s", seconds);
    else if (seconds < 2 * HOUR)
        snprintf(out, 32, "%lld min", seconds / MINUTE);
    else if (seconds < 2 * DAY)
        snprintf(out, 32, "%lld h", seconds / HOUR);
    else
        snprintf(out, 32, "%lld days", seconds / DAY);
}

/* Skips our own member, whose failure is among the warnings. */
static void print_snapshot_failures(const struct display *display, const json_t *status,
                                    const struct summary_sink *sink)
{
    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member;
        struct message message;
        char name[CELL_BYTES];
        if (!value_is_true(member, "snapshot_failed") ||
            strcmp(json_text_of(member, "id"), json_text_of(status, "member_id")) == 0)
            continue;
        display_name(display, i, name);
        message_set(&message, "%s failed to take the last scheduled snapshot", name);
        message_next(&message, "run `etcd-usher status` on that member to see the error");
        print_message(sink, "warning", TONE_WARNING, message.text);
    }
}

static void print_changes(const struct display *display, const json_t *changes, const struct summary_sink *sink)
{
    enum tone tone =
        value_is_true(changes, "is_late") || value_is_true(changes, "has_diverged") ? TONE_BAD : TONE_PLAIN;
    json_int_t revision = value_count(changes, "restorable_revision");
    double lag_s = value_seconds(changes, "lag_seconds");
    char text[SUMMARY_BYTES] = "", name[CELL_BYTES], age[32];

    if (revision <= 0) {
        summary_printf(sink, "backup", tone, "no restorable revision is known yet");
        return;
    }
    write_age(lag_s < INT32_MAX ? (json_int_t)lag_s : -1, age);
    if (lag_s > 0)
        text_append(text, sizeof text, "", ", %s behind", age);
    else if (lag_s >= 0)
        text_append(text, sizeof text, "", ", up to date");
    for (size_t i = 0; i < display->count; i++)
        if (strcmp(json_text_of(display->rows[i].member, "id"), json_text_of(changes, "uploaded_by")) == 0) {
            display_name(display, i, name);
            text_append(text, sizeof text, "", ", uploaded by %s", name);
        }
    if (revision < value_count(changes, "uploaded_after"))
        text_append(text, sizeof text, "", "; later changes need the next snapshot");
    summary_printf(sink, "backup", tone, "restorable up to revision %lld%s", revision, text);
}

/* An agent of efef1dad reports nothing about it. */
static void print_location(const json_t *location, bool is_continuous, const struct summary_sink *sink)
{
    json_int_t revision = value_count(location, "revision");
    double age_s = value_seconds(location, "age_seconds");
    const char *problem = json_get_text(location, "problem");
    json_int_t oldest_s = value_count(location, "oldest_restorable_at");
    json_int_t newest_s = value_count(location, "newest_restorable_at");
    char age[32], oldest[UTC_TIME_BYTES], newest[UTC_TIME_BYTES];

    write_age(age_s < INT32_MAX ? (json_int_t)age_s : -1, age);
    if (json_text_is(location, "state", "verified"))
        summary_printf(sink, "location", TONE_PLAIN, "verified %s ago, up to revision %lld", age, revision);
    else if (json_text_is(location, "state", "incomplete") && problem != NULL)
        summary_printf(sink, "location", TONE_BAD, "incomplete: %s", problem);
    else if (json_text_is(location, "state", "incomplete") && revision > 0)
        summary_printf(sink, "location", TONE_BAD, "incomplete: %s ago, its files reached only revision %lld", age,
                       revision);
    else if (json_text_is(location, "state", "incomplete"))
        summary_printf(sink, "location", TONE_BAD, "incomplete: %s ago, it had no snapshot of this cluster", age);
    else if (json_is_object(location))
        summary_printf(sink, "location", TONE_PLAIN, "unverified: %s", problem != NULL ? problem : "not listed yet");
    if (oldest_s > 0 && newest_s > 0)
        summary_printf(sink, "history", TONE_PLAIN, "%s from %s to %s", is_continuous ? "restorable" : "snapshots",
                       utc_time_text(oldest_s, UTC_RFC3339, oldest), utc_time_text(newest_s, UTC_RFC3339, newest));
}

static void print_snapshots(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *snapshots = json_object_get(status, "snapshots"), *last = json_object_get(snapshots, "last");
    enum tone tone = value_is_true(snapshots, "is_late") ? TONE_BAD : TONE_PLAIN;
    char age[32], size[CELL_BYTES];

    if (!json_is_object(snapshots))
        return;
    if (json_is_object(last)) {
        const char *place = json_text_of(last, "place");
        /* The size is the database's, and a list of the location shows the file's. */
        const char *size_note = strstr(place, ".db.gz") != NULL ? " before compression" : "";

        write_age(value_count(last, "age_seconds"), age);
        display_write_size(value_count(last, "bytes"), size);
        summary_printf(sink, "snapshot", tone, "%s ago, %s%s, revision %lld: %.2000s", age, size, size_note,
                       value_count(last, "revision"), place);
    } else {
        summary_printf(sink, "snapshot", tone, "none yet%s",
                       value_is_true(snapshots, "is_taking") ? "; the first snapshot is in progress" : "");
    }
    if (json_is_object(json_object_get(snapshots, "changes")))
        print_changes(display, json_object_get(snapshots, "changes"), sink);
    if (json_is_object(last))
        print_location(json_object_get(snapshots, "location"), json_is_object(json_object_get(snapshots, "changes")),
                       sink);
    print_snapshot_failures(display, status, sink);
}

/* Skips our own member, whose disk is among the warnings. */
static void print_disks(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member, *disk = json_object_get(member, "disk");
        char name[CELL_BYTES], commit[64] = "";
        if (strcmp(json_text_of(member, "id"), json_text_of(status, "member_id")) == 0)
            continue;
        display_name(display, i, name);
        if (value_seconds(disk, "commit_seconds") > 0)
            snprintf(commit, sizeof commit, ", and a database commit %.1f ms",
                     value_seconds(disk, "commit_seconds") * 1000);
        if (json_text_is(disk, "state", "stalled"))
            summary_printf(sink, "disk", TONE_BAD,
                           "%s completes no write to its disk: check its volume, node and network", name);
        else if (json_text_is(disk, "state", "slow"))
            summary_printf(sink, "disk", TONE_WARNING, "%s has a slow disk: on average a WAL fsync takes %.1f ms%s",
                           name, value_seconds(disk, "fsync_seconds") * 1000, commit);
    }
}

static void print_newer_data(const struct display *display, const struct summary_sink *sink)
{
    for (size_t i = 0; i < display->count; i++) {
        struct message message;
        char name[CELL_BYTES];
        if (!value_is_true(display->rows[i].member, "has_newer_data"))
            continue;
        display_name(display, i, name);
        message_set(&message, "%s has newer data than the running members (cluster-is-older)", name);
        message_next(&message, "keep its volume, and run `etcd-usher status` on that member to see the choices");
        print_message(sink, "warning", TONE_BAD, message.text);
    }
}

/* Other archives are deleted automatically, so they need no attention. */
static void print_archives(const json_t *status, const struct summary_sink *sink)
{
    const json_t *archives = json_object_get(status, "archives");
    json_int_t count = value_count(archives, "replaced_count");
    char size[CELL_BYTES];

    if (count <= 0)
        return;
    display_write_size(value_count(archives, "replaced_bytes"), size);
    summary_printf(sink, "old data", TONE_PLAIN,
                   "%s on this volume, from before %lld restore%s; `etcd-usher archives --delete-replaced` deletes it",
                   size, count, count == 1 ? "" : "s");
}

/* Prints the learners of other pods, as their own sidecars report them, or else as ours sees them. */
static void print_other_learners(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *other = json_object_get(status, "other_learner");
    bool is_printed = false;

    for (size_t i = 0; i < display->count; i++) {
        const json_t *member = display->rows[i].member, *learner = json_object_get(member, "learner");
        char name[CELL_BYTES];
        if (!json_is_object(learner) || strcmp(json_text_of(member, "id"), json_text_of(status, "member_id")) == 0)
            continue;
        is_printed = true;
        display_name(display, i, name);
        print_learner(learner, name, sink);
    }
    if (!json_is_object(other) || is_printed)
        return;
    summary_printf(sink, "joining", TONE_WARNING, "%s", json_text_of(other, "text"));
    if (!value_is_true(other, "is_started") && value_seconds(other, "seconds") >= (double)NOT_STARTED_SECONDS)
        summary_printf(sink, "next", TONE_STRONG,
                       "start the learner, or remove it with `etcd-usher remove-member %.20s`; it blocks other joins",
                       json_text_of(other, "id"));
}

void display_summarize(const struct display *display, const json_t *status, const struct summary_sink *sink)
{
    const json_t *warnings = json_object_get(status, "warnings");
    bool next_is_printed;

    if (value_is_true(status, "split_brain"))
        summary_printf(sink, "cluster", TONE_BAD,
                       "SPLIT BRAIN: a second cluster accepts writes (see the warning below)");
    print_quorum(display, status, sink);
    next_is_printed = is_being_replaced(status) || print_missing_voters(display, status, sink);
    display_summarize_sites(display, status, sink);
    display_summarize_nodes(display, status, sink);
    display_summarize_network(display, sink);
    print_disks(display, status, sink);
    print_newer_data(display, sink);
    print_other_learners(display, status, sink);
    print_pod(display, status, next_is_printed, sink);
    print_clients(status, sink);
    print_snapshots(display, status, sink);
    print_archives(status, sink);
    for (size_t i = 0; i < json_array_size(warnings); i++)
        if (json_is_string(json_array_get(warnings, i)))
            print_message(sink, "warning", TONE_WARNING, json_string_value(json_array_get(warnings, i)));
}
