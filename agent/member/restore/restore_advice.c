/* During an outage: which source is the newest, and which command restores it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/record_restore.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_members.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/member/tasks/rules/member_owner.h"
#include "usher/record/record_json.h"
#include "usher/util/log.h"

/* The advice waits for the listing of the backup location only briefly. A later result corrects it. */
enum { LIST_EVERY_MS = 60 * 1000, LIST_LIMIT_MS = 30 * 1000, LIST_WAIT_MS = 3000 };
enum { ADVICE_LINE_EVERY_MS = 60 * 1000 };

/* A location comes from the set record, and the command is copied into a shell. */
static void add_quoted(struct bounded_text *text, const char *word)
{
    bool is_plain = word[strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:/._-,")] == '\0';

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

static bool is_encrypted(const struct settings *settings, const struct restore_source *source)
{
    const char *suffix = strrchr(source->name, '.');

    return source->is_continuous ? settings->encoding.recipients[0] != '\0'
                                 : suffix != NULL && strcmp(suffix, ".age") == 0;
}

static void begin_command(struct bounded_text *text, const struct settings *settings,
                          const struct restore_source *source)
{
    bool has_plugin = uses_plugin(settings);

    if (source->is_volume) {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher rescue" : "`etcd-usher restore --from-volume");
    } else {
        bounded_text_add_c(text, has_plugin ? "`kubectl usher restore --from " : "`etcd-usher restore ");
        add_quoted(text, source->name);
        bounded_text_add_c(text, is_encrypted(settings, source) ? " --decryption-key=KEY_FILE" : "");
    }
}

void restore_add_backup_command(struct bounded_text *text, const struct settings *settings, const char *snapshot,
                                uint64_t revision)
{
    struct restore_source source = {0};

    snprintf(source.name, sizeof source.name, "%s", snapshot);
    begin_command(text, settings, &source);
    if (revision > 0)
        bounded_text_printf(text, " --to-revision=%" PRIu64, revision);
    if (settings->tls.password_file[0] != '\0') /* a reinstalled release may have generated another password */
        bounded_text_add_c(text, " --reset-root-password");
    end_command(text, settings);
}

void restore_add_command(struct bounded_text *text, const struct settings *settings,
                         const struct restore_source *source, const char *gone)
{
    begin_command(text, settings, source);
    if (gone[0] != '\0') {
        bounded_text_add_c(text, " --gone=");
        add_quoted(text, gone);
    }
    end_command(text, settings);
}

void restore_add_join_command(struct bounded_text *text, const struct settings *settings, struct cluster_id cluster)
{
    bounded_text_add_c(text, uses_plugin(settings) ? "`kubectl usher restore --join" : "`etcd-usher restore --join");
    if (cluster_id_is_known(cluster))
        bounded_text_printf(text, "=%" PRIx64, cluster.value);
    end_command(text, settings);
}

static bool has_unusable_volume(const struct member_facts *member)
{
    return member->is_ours &&
           (member->abilities.is_writable == TRI_NO || member_lacks_space(member, RESTORE_LOG_BYTES));
}

/* The command refuses until --gone names these. In an init container, our own agent has no port to answer on. */
static bool needs_gone(const struct usher *usher, const struct restore_members *members, size_t index)
{
    const struct member_facts *member = &members->of[index];

    return has_unusable_volume(member) || (member->presence == PRESENCE_UNRESPONSIVE && !member->is_empty &&
                                           index != restore_members_find(members, usher->settings->join.slot_name));
}

/* A restore would have to give up that volume's data, which may be the newest. */
static bool write_advice_to_repair(const struct usher *usher, const struct restore_members *members,
                                   struct bounded_text *text)
{
    char id[ID_TEXT_BYTES];

    for (size_t i = 0; i < members->list.count; i++) {
        if (!has_unusable_volume(&members->of[i]) || members->of[i].is_empty)
            continue;
        bounded_text_printf(text,
                            "the volume of %s is nearly full or read-only, and may hold the newest data. Grow or "
                            "repair each such volume, which loses nothing. Only if that is impossible, run ",
                            restore_members_name(members, i, id));
        restore_add_command(text, usher->settings, &(struct restore_source){.is_volume = true}, "");
        bounded_text_add_c(text, ". It compares the sources, and restores nothing without your consent");
        return true;
    }
    return false;
}

/* Writes the value of --gone. Returns false if it does not fit. */
static bool list_gone(const struct usher *usher, struct site_survey *survey, struct bounded_text *out)
{
    for (size_t i = 0; i < survey->members.list.count; i++) {
        const struct member *volume = member_list_find(&survey->volumes.list, survey->members.list.members[i].id);
        char id[ID_TEXT_BYTES];
        if (!needs_gone(usher, &survey->members, i))
            continue;
        bounded_text_printf(out, "%s%s", bounded_text_c(out)[0] != '\0' ? "," : "",
                            restore_members_name(&survey->members, i, id));
        if (volume == NULL)
            continue;
        survey->volumes.is_gone[volume - survey->volumes.list.members] = true;
        survey->volumes.revisions[volume - survey->volumes.list.members] = 0; /* it is no source */
    }
    return !out->overflowed;
}

static void gather_sources(const struct usher *usher, const struct site_survey *survey, struct restore_sources *out)
{
    const struct taken_snapshot *listed = &usher->advice.listed;
    struct restore_source backup = {.cluster = listed->cluster, .revision = listed->revision, .at_s = listed->at_s};

    memcpy(backup.name, listed->location, sizeof backup.name);
    restore_sources_gather(&survey->volumes, &usher->record, out);
    restore_sources_add(out, &backup);
}

static void describe_newest(struct bounded_text *text, const struct usher *usher, const struct restore_source *newest)
{
    char age[24];

    restore_age_text(newest->at_s, age);
    if (newest->is_volume)
        bounded_text_printf(text, "the newest known data is the volume of %s (revision %" PRIu64 ", age %s)",
                            newest->name, newest->revision, age);
    else
        bounded_text_printf(text, "the newest known data is a snapshot%s (revision %" PRIu64 ", age %s)",
                            cluster_id_differs(newest->cluster, usher->record.cluster) ? " from before the last restore"
                                                                                       : "",
                            newest->revision, age);
}

static const char *condition_text(const struct rescue_facts *volumes, const char *gone)
{
    if (gone[0] != '\0')
        return ". Bring the missing members back if you can. --gone asserts that they are down, and gives up their "
               "data, which may be newer; if they still run, you get a split brain. If you are sure, run ";
    return rescue_has_quorum_of_volumes(volumes) ? ". If the cause cannot be repaired, run "
                                                 : ". If the missing members cannot be brought back, run ";
}

static void write_advice(const struct usher *usher, struct site_survey *survey, struct bounded_text *text)
{
    struct bounded_text gone USHER_CLEANUP(bounded_text_done) = {.max_bytes = RESTORE_ADVICE_BYTES};
    struct restore_sources sources;
    struct restore_source folder = {.is_continuous = true};
    const struct restore_source *newest;

    survey->volumes.is_election_over = usher->advice.outage_lasts;
    if (!list_gone(usher, survey, &gone) || rescue_decide(&survey->volumes).reason == REASON_RESCUE_NOT_NEEDED)
        return;
    if (rescue_decide(&survey->volumes).reason == REASON_CLUSTER_IS_OLDER) {
        bounded_text_add_c(
            text, "the volumes have two histories. The pod that reports cluster-is-older says how to choose one");
        return;
    }
    if (write_advice_to_repair(usher, &survey->members, text))
        return;
    gather_sources(usher, survey, &sources);
    newest = restore_sources_newest(&sources, &usher->record);
    if (newest == NULL)
        return;
    if (rescue_has_quorum_of_volumes(&survey->volumes))
        bounded_text_add_c(text, RESCUE_PREFER_REPAIR "; ");
    if (rescue_decide(&survey->volumes).reason == REASON_RESCUE_UNREAD)
        bounded_text_add_c(text, "a volume that may be newer is unreported or damaged, so first follow the warning in "
                                 "its pod's status or log; ");
    describe_newest(text, usher, newest);
    if (!newest->is_volume && usher->settings->snapshot_changes_ms > 0) { /* a named snapshot lacks the segments */
        bounded_text_add_c(text, ", with the later changes of the continuous backup");
        snprintf(folder.name, sizeof folder.name, "%.1151s", usher->settings->snapshot_to);
        newest = &folder;
    }
    if (newest->is_volume && strstr(newest->name, "://") != NULL) {
        bounded_text_add_c(text, ". The status at that site names the command that restores it");
        return;
    }
    bounded_text_add_c(text, condition_text(&survey->volumes, bounded_text_c(&gone)));
    restore_add_command(text, usher->settings, newest, bounded_text_c(&gone));
}

/* Another restore at this site would create a second successor, and with it a split brain. */
static bool write_advice_to_join(const struct usher *usher, const struct site_survey *survey, struct bounded_text *text)
{
    const struct asked_volumes *asked = &survey->asked;
    const char *url = survey->members.relative_count > 0 ? survey->members.relatives[0].url : NULL;

    for (size_t i = 0; i < asked->count && url == NULL; i++)
        if (volume_report_replaced(&asked->volumes[i], usher->record.cluster))
            url = asked->urls[i];
    if (url == NULL)
        return false;
    bounded_text_printf(text,
                        "another site (%s) has continued with a cluster of its own. To archive the data here and join "
                        "that one, run ",
                        url);
    restore_add_join_command(text, usher->settings, (struct cluster_id){0});
    return true;
}

static void advise(struct usher *usher, struct site_survey *survey)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = sizeof usher->advice.text - 1};

    observe_survey(usher, survey);
    if (!write_advice_to_join(usher, survey, &text)) {
        if (restore_advice_awaits_report(&usher->advice.wait, survey->asked.volumes, survey->asked.count,
                                         usher->record.cluster, world_now_ms(usher->world)))
            usher->advice.again_at_ms = world_now_ms(usher->world) + ADVICE_ASK_EVERY_MS / 2;
        else
            write_advice(usher, survey, &text);
    }
    if (!text.overflowed) /* half a command is worse than none */
        snprintf(usher->advice.text, sizeof usher->advice.text, "%s", bounded_text_c(&text));
}

/* The record knows only the last scheduled snapshot, which may be of a replaced cluster. */
static const struct job list_job = {.command = "find-snapshot"};

static void start_listing(struct usher *usher, int64_t now_ms)
{
    const struct world *world = usher->world;
    const struct set_record *record = &usher->record;
    char clusters[(1 + FORGOTTEN_MAX) * ID_TEXT_BYTES];
    const char *const arguments[] = {usher->settings->snapshot_to, clusters, NULL};
    struct usher_error err = {0};

    id_to_hex(record->cluster.value, clusters);
    for (size_t i = 0; i < record->replaced_count; i++)
        text_append(clusters, sizeof clusters, ",", "%" PRIx64, record->replaced[i].value);
    usher->advice.list_at_ms = now_ms + LIST_EVERY_MS;
    usher->advice.listed = (struct taken_snapshot){0};
    if (!world->jobs.start(world->self, &list_job, arguments, LIST_LIMIT_MS, &err))
        log_failure(LOG_LEVEL_DEBUG, &err, "cannot list the backup location");
}

/* A failure is no cause for a warning: the credentials may be write-only, and the restore command reports that. */
static bool awaits_listing(struct usher *usher, int64_t now_ms)
{
    const struct world *world = usher->world;
    const struct json_t *result;
    struct usher_error err = {0};
    enum job_state state;

    if (now_ms >= usher->advice.list_at_ms)
        start_listing(usher, now_ms);
    state = world->jobs.poll(world->self, &list_job, &result, &err);
    if (state == JOB_FAILED)
        log_failure(LOG_LEVEL_DEBUG, &err, "cannot list the backup location");
    if (state == JOB_DONE && taken_snapshot_read(result, &usher->advice.listed))
        usher->advice.again_at_ms = 0;
    return state == JOB_RUNNING && now_ms < usher->advice.list_at_ms - LIST_EVERY_MS + LIST_WAIT_MS;
}

const char *restore_advice(struct usher *usher)
{
    int64_t now_ms = world_now_ms(usher->world);
    struct site_survey *survey;

    if (usher->record.state != RECORD_CLUSTER)
        return "";
    if (usher->settings->snapshot_to[0] != '\0' && awaits_listing(usher, now_ms))
        return now_ms < usher->advice.again_at_ms + LIST_WAIT_MS ? usher->advice.text : ""; /* not an old outage's */
    if (now_ms < usher->advice.again_at_ms)
        return usher->advice.text;
    usher->advice.again_at_ms = now_ms + ADVICE_ASK_EVERY_MS;
    usher->advice.text[0] = '\0';
    survey = calloc(1, sizeof *survey);
    if (survey != NULL)
        advise(usher, survey);
    free(survey);
    return usher->advice.text;
}

const char *restore_advise_in_outage(struct usher *usher, int64_t outage_ms, int64_t *line_at_ms)
{
    int64_t now_ms = world_now_ms(usher->world);
    /* The first condition spares a healthy cluster the read of a file. */
    bool is_due = outage_ms >= LAST_DATA_AFTER_MS &&
                  restore_advice_is_due(&usher->record, outage_ms, observe_election_timeout_ms(usher));
    const char *advice;

    usher->advice.outage_lasts = is_due && restore_advice_outage_lasts(outage_ms, observe_election_timeout_ms(usher));
    advice = is_due ? restore_advice(usher) : "";
    if (advice[0] != '\0' && now_ms >= *line_at_ms) {
        struct message warning;

        *line_at_ms = now_ms + ADVICE_LINE_EVERY_MS;
        message_set(&warning, "%s", reason_sentence(REASON_RESTORE_ADVICE));
        message_next(&warning, "%s", advice);
        log_message(LOG_LEVEL_WARN, reason_name(REASON_RESTORE_ADVICE), &warning);
    }
    return advice;
}
