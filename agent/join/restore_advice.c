/* The messages of a restore: its evidence and, during an outage, which source is the newest and which command restores
 * it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "usher/core/cluster/record_restore.h"
#include "usher/core/join/restore_objection.h"
#include "usher/core/sidecar/member_owner.h"
#include "usher/join/restore.h"
#include "usher/util/log.h"

enum { ASK_EVERY_MS = 10 * 1000, SOURCE_TEXT_BYTES = 400 };
/* A restart or an election is over by then, and every agent reports its volume. */
enum { ADVISE_AFTER_MS = 3 * LAST_DATA_AFTER_MS, ADVICE_LINE_EVERY_MS = 60 * 1000 };

struct survey {
    struct asked_volumes asked;
    struct rescue_facts volumes;
    struct restore_sources sources;
};

enum { MB = 1000 * 1000, MINUTE_S = 60, HOUR_S = 60 * MINUTE_S, DAY_S = 24 * HOUR_S };

static const char *describe_volume(const struct join_facts *facts)
{
    if (facts->wal.is_denied)
        return "permission denied on the data directory: run etcd-usher as the user that owns it";
    if (facts->volume.is_readable != TRI_YES)
        return "usher.json in the data directory cannot be read";
    return "this volume holds the data of another cluster or pod: restore on another member (the plugin skips a pod "
           "named by --gone)";
}

void restore_describe_objection(const struct join_facts *facts, char *out, size_t out_bytes)
{
    const char *text = "";

    switch (restore_object(facts)) {
    case OBJECTION_TOO_NEW:
        snprintf(out, out_bytes, "the snapshot is from etcd %s, but this pod runs %s", facts->snapshot.version,
                 facts->etcd_version);
        return;
    case OBJECTION_QUOTA:
        snprintf(out, out_bytes,
                 "the snapshot is %" PRId64 " MB, and etcd's quota here is %" PRId64
                 " MB: raise --quota-backend-bytes on all members",
                 facts->snapshot.bytes / MB, facts->quota_bytes / MB);
        return;
    case OBJECTION_SPACE:
        snprintf(out, out_bytes,
                 "the restore needs %" PRId64 " MB on the data volume, but only %" PRId64
                 " MB are free: enlarge the volume, or delete old data (`etcd-usher archives`)",
                 restore_needed_bytes(facts) / MB, facts->free_bytes / MB);
        return;
    case OBJECTION_NO_SNAPSHOT:
        text = "the verified snapshot is no longer on this volume";
        break;
    case OBJECTION_NO_TOOL:
        text = "the etcd image has no etcdutl next to etcd (up to etcd 3.5, etcdctl also works): use an image that "
               "includes it";
        break;
    case OBJECTION_CREDENTIALS:
        text = "authentication is enabled in the snapshot, and it does not accept etcd-usher's credentials: set --user "
               "and --password-file "
               "(chart: auth.*) to the root password that was valid when the snapshot was taken";
        break;
    case OBJECTION_VOLUME:
        text = describe_volume(facts);
        break;
    case OBJECTION_NONE:
        break;
    }
    snprintf(out, out_bytes, "%s", text);
}

static void describe_stopping(const struct usher *usher, char *out, size_t out_bytes)
{
    const char *awaited = set_record_restore_awaited(&usher->record);

    if (awaited != NULL) {
        snprintf(out, out_bytes, "%s has not confirmed that its etcd has stopped", awaited);
        return;
    }
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        if (cluster_id_equals(usher->view.endpoints[i].cluster, usher->record.cluster))
            snprintf(out, out_bytes, "a member of the old cluster still responds at %s",
                     usher->view.endpoints[i].address);
}

void restore_describe_decision(const struct usher *usher, const struct join_decision *decision, char *out,
                               size_t out_bytes)
{
    const struct restore_request *request = &usher->record.restore;

    out[0] = '\0';
    if (!set_record_is_restoring(&usher->record))
        return;
    if (decision->reason == REASON_RESTORE_UNUSABLE)
        restore_describe_objection(&usher->facts, out, out_bytes);
    else if (decision->reason == REASON_RESTORE_OLDER)
        snprintf(out, out_bytes, "a member stopped at revision %" PRIu64 ", and the snapshot has revision %" PRIu64,
                 restore_request_highest_stopped(request), request->revision);
    else if (decision->reason == REASON_RESTORE_STOPPING || decision->reason == REASON_RESTORE_SITE_RUNS)
        describe_stopping(usher, out, out_bytes);
    else if (decision->reason == REASON_RESTORE_AWAITED)
        snprintf(out, out_bytes, "%s bootstraps the restored cluster from %.600s", request->slot, request->location);
}

const char *restore_age_text(int64_t at_s, char out[24])
{
    int64_t now_s = time(NULL), age_s = now_s > at_s ? now_s - at_s : 0;

    if (at_s <= 0)
        snprintf(out, 24, "unknown");
    else if (age_s < 2 * MINUTE_S)
        snprintf(out, 24, "%" PRId64 "s", age_s);
    else if (age_s < 2 * HOUR_S)
        snprintf(out, 24, "%" PRId64 "m", age_s / MINUTE_S);
    else if (age_s < 2 * DAY_S)
        snprintf(out, 24, "%" PRId64 "h", age_s / HOUR_S);
    else
        snprintf(out, 24, "%" PRId64 "d", age_s / DAY_S);
    return out;
}

void restore_describe_source(const struct restore_source *source, char *out, size_t out_bytes)
{
    char age[24];

    if (source->is_volume)
        snprintf(out, out_bytes, "the volume of %.300s (revision %" PRIu64 ")", source->name, source->revision);
    else
        snprintf(out, out_bytes, "snapshot %.300s (revision %" PRIu64 ", age %s)", source->name, source->revision,
                 restore_age_text(source->at_s, age));
}

/* A location comes from the set record, and the command is copied into a shell. */
static void add_quoted(struct bounded_text *text, const char *word)
{
    bool is_plain = word[strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:/._-")] == '\0';

    bounded_text_add_c(text, is_plain ? "" : "'");
    for (; *word != '\0'; word++)
        bounded_text_add(text, *word == '\'' ? "'\\''" : word, *word == '\'' ? 4 : 1);
    bounded_text_add_c(text, is_plain ? "" : "'");
}

static bool uses_plugin(const struct settings *settings)
{
    return strncmp(settings->set_record, "configmap:", 10) == 0;
}

static void end_command(struct bounded_text *text, const struct settings *settings)
{
    if (uses_plugin(settings))
        bounded_text_printf(text, " -n %s --set %s", settings->pod_namespace,
                            stateful_set_named(settings->join.slot_name).name);
    bounded_text_add_c(text, "`");
}

/* Without --gone: the command itself names the members that it has to be told about, and what that means. */
void restore_add_command(struct bounded_text *text, const struct settings *settings,
                         const struct restore_source *source)
{
    bool has_plugin = uses_plugin(settings);

    if (source->is_volume) {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher rescue" : "`etcd-usher restore --from-volume");
    } else {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher restore --from " : "`etcd-usher restore ");
        add_quoted(text, source->name);
    }
    end_command(text, settings);
}

static size_t count_unknown(const struct rescue_facts *volumes)
{
    size_t count = 0;

    for (size_t i = 0; i < volumes->list.count; i++)
        count += volumes->fates[i] == VOLUME_SILENT || volumes->fates[i] == VOLUME_UNREAD ? 1 : 0;
    return count;
}

static void write_advice(struct usher *usher, const struct survey *survey)
{
    const struct restore_source *newest = restore_sources_newest(&survey->sources, &usher->record);
    size_t unknown = count_unknown(&survey->volumes);
    char source[SOURCE_TEXT_BYTES];
    struct bounded_text text;

    if (newest == NULL || survey->volumes.has_quorum)
        return;
    restore_describe_source(newest, source, sizeof source);
    bounded_text_init(&text, sizeof usher->advice.text - 1);
    bounded_text_printf(&text, "the newest known data is %s", source);
    if (unknown > 0)
        bounded_text_printf(&text, "; %zu volume%s not reported, and may be newer", unknown,
                            unknown == 1 ? " has" : "s have");
    bounded_text_add_c(&text, ". If the missing members cannot be brought back, run ");
    restore_add_command(&text, usher->settings, newest);
    if (!text.overflowed) /* half a command is worse than none */
        snprintf(usher->advice.text, sizeof usher->advice.text, "%s", bounded_text_c(&text));
    bounded_text_done(&text);
}

/* Another restore at this site would create a second successor, and with it a split brain. */
static bool write_advice_to_join(struct usher *usher, const struct asked_volumes *asked)
{
    struct bounded_text text;
    size_t at = 0;

    while (at < asked->count && !volume_report_replaced(&asked->volumes[at], usher->record.cluster))
        at++;
    if (at == asked->count)
        return false;
    bounded_text_init(&text, sizeof usher->advice.text - 1);
    bounded_text_printf(&text,
                        "a restore at another site (%s) has replaced this cluster. To archive the data here and join "
                        "the new one, run %s",
                        asked->urls[at],
                        uses_plugin(usher->settings) ? "`kubectl usher restore --join" : "`etcd-usher restore --join");
    end_command(&text, usher->settings);
    snprintf(usher->advice.text, sizeof usher->advice.text, "%s", text.overflowed ? "" : bounded_text_c(&text));
    bounded_text_done(&text);
    return true;
}

const char *restore_advice(struct usher *usher)
{
    int64_t now_ms = world_now_ms(usher->world);
    struct survey *survey;

    if (usher->record.state != RECORD_CLUSTER)
        return "";
    if (now_ms < usher->advice.again_at_ms)
        return usher->advice.text;
    usher->advice.again_at_ms = now_ms + ASK_EVERY_MS;
    usher->advice.text[0] = '\0';
    survey = calloc(1, sizeof *survey);
    if (survey != NULL) {
        observe_volumes(usher, &survey->asked);
        rescue_gather(survey->asked.volumes, survey->asked.count, &usher->record, &survey->volumes);
        restore_sources_gather(&survey->volumes, &usher->record, &survey->sources);
        if (!write_advice_to_join(usher, &survey->asked))
            write_advice(usher, survey);
    }
    free(survey);
    return usher->advice.text;
}

const char *restore_advise_in_outage(struct usher *usher, int64_t outage_ms, int64_t *line_at_ms)
{
    int64_t now_ms = world_now_ms(usher->world);
    const char *advice =
        outage_ms < ADVISE_AFTER_MS || set_record_is_restoring(&usher->record) ? "" : restore_advice(usher);

    if (advice[0] != '\0' && now_ms >= *line_at_ms) {
        struct message warning;

        *line_at_ms = now_ms + ADVICE_LINE_EVERY_MS;
        message_set(&warning, "%s", reason_sentence(REASON_RESTORE_ADVICE));
        message_next(&warning, "%s", advice);
        log_message(LOG_LEVEL_WARN, reason_name(REASON_RESTORE_ADVICE), &warning);
    }
    return advice;
}
