/* During an outage: which source is the newest, and which command restores it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/core/cluster/record_restore.h"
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

/* Omits --gone: the command itself reports which members need that flag, and what it implies. */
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
        count += volumes->statuses[i] == VOLUME_UNRESPONSIVE || volumes->statuses[i] == VOLUME_UNREAD ? 1 : 0;
    return count;
}

static void write_advice(struct usher *usher, const struct survey *survey)
{
    const struct restore_source *newest = restore_sources_newest(&survey->sources, &usher->record);
    size_t unknown = count_unknown(&survey->volumes);
    char source[SOURCE_TEXT_BYTES];
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = sizeof usher->advice.text - 1};

    if (newest == NULL || survey->volumes.has_quorum)
        return;
    restore_describe_source(newest, source, sizeof source);
    bounded_text_printf(&text, "the newest known data is %s", source);
    if (unknown > 0)
        bounded_text_printf(&text, "; %zu volume%s not reported, and may be newer", unknown,
                            unknown == 1 ? " has" : "s have");
    bounded_text_add_c(&text, ". If the missing members cannot be brought back, run ");
    restore_add_command(&text, usher->settings, newest);
    if (!text.overflowed) /* half a command is worse than none */
        snprintf(usher->advice.text, sizeof usher->advice.text, "%s", bounded_text_c(&text));
}

/* Another restore at this site would create a second successor, and with it a split brain. */
static bool write_advice_to_join(struct usher *usher, const struct asked_volumes *asked)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = sizeof usher->advice.text - 1};
    size_t at = 0;

    while (at < asked->count && !volume_report_replaced(&asked->volumes[at], usher->record.cluster))
        at++;
    if (at == asked->count)
        return false;
    bounded_text_printf(&text,
                        "a restore at another site (%s) has replaced this cluster. To archive the data here and join "
                        "the new one, run %s",
                        asked->urls[at],
                        uses_plugin(usher->settings) ? "`kubectl usher restore --join" : "`etcd-usher restore --join");
    end_command(&text, usher->settings);
    snprintf(usher->advice.text, sizeof usher->advice.text, "%s", text.overflowed ? "" : bounded_text_c(&text));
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
