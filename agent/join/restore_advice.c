/* During an outage: which source is the newest, and which command restores it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/core/remove/seat.h"
#include "usher/join/restore.h"

enum { ASK_EVERY_MS = 10 * 1000, SOURCE_TEXT_BYTES = 400 };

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

/* Without --gone: the command itself names the members that it has to be told about, and what that means. */
void restore_add_command(struct bounded_text *text, const struct settings *settings, const struct restore_source *source)
{
    bool has_plugin = strncmp(settings->set_record, "configmap:", 10) == 0;

    if (source->is_volume) {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher rescue" : "`etcd-usher restore --from-volume");
    } else {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher restore --from " : "`etcd-usher restore ");
        add_quoted(text, source->name);
    }
    if (has_plugin)
        bounded_text_printf(text, " -n %s --set %s", settings->pod_namespace, stateful_set_named(settings->join.slot_name).name);
    bounded_text_add_c(text, "`");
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
    bounded_text_init(&text, sizeof usher->advice - 1);
    bounded_text_printf(&text, "the newest known data is %s", source);
    if (unknown > 0)
        bounded_text_printf(&text, "; %zu volume%s not reported, and may be newer", unknown, unknown == 1 ? " has" : "s have");
    bounded_text_add_c(&text, ". If the missing members cannot be brought back, run ");
    restore_add_command(&text, usher->settings, newest);
    if (!text.overflowed) /* half a command is worse than none */
        snprintf(usher->advice, sizeof usher->advice, "%s", bounded_text_c(&text));
    bounded_text_done(&text);
}

const char *restore_advice(struct usher *usher)
{
    int64_t now_ms = usher->world->now_ms(usher->world->self);
    struct survey *survey;

    if (usher->record.state != RECORD_CLUSTER)
        return "";
    if (now_ms < usher->advice_again_at_ms)
        return usher->advice;
    usher->advice_again_at_ms = now_ms + ASK_EVERY_MS;
    usher->advice[0] = '\0';
    survey = calloc(1, sizeof *survey);
    if (survey != NULL) {
        observe_volumes(usher, &survey->asked);
        rescue_gather(survey->asked.volumes, survey->asked.count, &usher->record, &survey->volumes);
        restore_sources_gather(&survey->volumes, &usher->record, &survey->sources);
        write_advice(usher, survey);
    }
    free(survey);
    return usher->advice;
}
