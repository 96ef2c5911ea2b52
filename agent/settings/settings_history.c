#include "settings_history.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "settings_parse.h"
#include "usher/util/typed_text.h"

/* A segment is closed once per interval, so a shorter one only multiplies the objects. */
enum { CHANGES_MIN_MS = 1000, CHANGES_MAX_MS = 60 * 60 * 1000 };

static bool parse_revision(const char *text, uint64_t *out, struct usher_error *err)
{
    uint64_t revision;

    if (!typed_text_number(text, INT64_MAX, &revision) || revision == 0)
        return usher_error_set(err, "a revision in digits only, such as 4711");
    *out = revision;
    return true;
}

bool set_from_revision(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_revision(text, &settings->history.from_revision, err);
}

bool set_to_revision(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_revision(text, &settings->history.to.revision, err);
}

/* Takes exactly `count` digits from the start of *text. */
static bool take_number(const char **text, size_t count, int *out)
{
    if (strspn(*text, "0123456789") < count)
        return false;
    for (*out = 0; count > 0; count--)
        *out = *out * 10 + (*(*text)++ - '0');
    return true;
}

/* Takes one of `characters` from the start of *text, if it is there. */
static bool take_one_of(const char **text, const char *characters)
{
    bool is_there = **text != '\0' && strchr(characters, **text) != NULL;

    *text += is_there ? 1 : 0;
    return is_there;
}

/* The separators are optional, so that the time in a snapshot's name can be pasted. The fields are as typed. */
static bool take_date_and_time(const char **text, struct tm *out, int *out_ms)
{
    int *const fields[] = {&out->tm_year, &out->tm_mon, &out->tm_mday, &out->tm_hour, &out->tm_min};
    static const char *const separators[] = {"-", "-", "Tt ", ":", ""};

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (!take_number(text, i == 0 ? 4 : 2, fields[i]))
            return false;
        (void)take_one_of(text, separators[i]);
    }
    if (!take_one_of(text, ":") && strspn(*text, "0123456789") == 0)
        return true;
    if (!take_number(text, 2, &out->tm_sec))
        return false;
    if (!take_one_of(text, ".,"))
        return true;
    for (int weight = 100, digit = 0; take_number(text, 1, &digit); weight /= 10)
        *out_ms += weight * digit;
    return true;
}

/* Abbreviations such as CST stand for several zones, so only UTC's are known. */
static bool parse_zone(const char *text, int *out_offset_s)
{
    int sign, hours = 0, minutes = 0;

    text += strspn(text, " ");
    *out_offset_s = 0;
    if (strcasecmp(text, "Z") == 0 || strcasecmp(text, "UTC") == 0 || strcasecmp(text, "GMT") == 0)
        return true;
    sign = text[0] == '-' ? -1 : 1;
    if (!take_one_of(&text, "+-") || !take_number(&text, 2, &hours))
        return false;
    if ((take_one_of(&text, ":") || strspn(text, "0123456789") > 0) && !take_number(&text, 2, &minutes))
        return false;
    *out_offset_s = sign * (hours * 3600 + minutes * 60);
    return hours <= 14 && minutes < 60 && (text[0] == '\0' || (*out_offset_s == 0 && strcmp(text, " UTC") == 0));
}

bool set_to_time(struct settings *settings, const char *text, struct usher_error *err)
{
    struct tm typed = {0}, valid;
    int ms = 0, offset_s = 0;
    int64_t time_s;

    if (!take_date_and_time(&text, &typed, &ms))
        return usher_error_set(err, "a date, a time and a zone, such as 2026-12-31T23:59:00Z");
    if (!parse_zone(text, &offset_s))
        return usher_error_set(err, "a time zone after the time: Z for UTC, or an offset such as +02:00. The pod's "
                                    "zone may not be yours, so none is assumed");
    typed.tm_year -= 1900;
    typed.tm_mon--;
    valid = typed;
    time_s = (int64_t)timegm(&valid) - offset_s;
    if (time_s <= 0 || valid.tm_mon != typed.tm_mon || valid.tm_mday != typed.tm_mday ||
        valid.tm_hour != typed.tm_hour || valid.tm_min != typed.tm_min)
        return usher_error_set(err, "a date and time that exist, as YEAR-MONTH-DAY and after 1970");
    if (time_s > time(NULL))
        return usher_error_set(err, "a time in the past, by the clock of this machine: check the date and the zone");
    settings->history.to.time_ms = time_s * 1000 + ms;
    return true;
}

bool set_snapshot_changes(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t every_ms = 0;

    if (!is_off(text) &&
        (!duration_parse(text, &every_ms, NULL) || every_ms < CHANGES_MIN_MS || every_ms > CHANGES_MAX_MS))
        return usher_error_set(err, "off, or a duration from 1s to 1h, such as 10s");
    settings->snapshot_changes_ms = every_ms;
    return true;
}

static void check_snapshot(const struct settings *settings, const char *target, struct usher_error *problems)
{
    const char *file = settings->history.write_to;

    if (file[0] == '\0') {
        if (target != NULL)
            settings_problem(problems, "%s needs --write=FILE, and a snapshot or backup location to read", target);
        return;
    }
    if (settings->only_checks || settings->only_lists || settings->from_volume || settings->is_scheduled)
        settings_problem(problems, "--write cannot be combined with --check, --list, --from-volume or --scheduled");
    if (settings->operand_count > 1 || (settings->operand_count == 1 && strcmp(settings->operands[0], "-") == 0))
        settings_problem(problems,
                         "--write reads one snapshot file or backup location, not a member or standard input");
    if (strcmp(file, "-") == 0 || strncmp(file, "s3:", 3) == 0 || strncmp(file, "file:", 5) == 0)
        settings_problem(problems, "--write needs the path of a local file, not a backup location or standard output");
}

static void check_restore_target(const struct settings *settings, const char *target, struct usher_error *problems)
{
    bool is_input = settings->operand_count > 0 && strcmp(settings->operands[0], "-") == 0;

    if (settings->operand_count == 0 && !settings->from_volume)
        settings_problem(problems, "%s needs a snapshot, a backup location or --from-volume", target);
    if (settings->history.to.time_ms != 0 && (is_input || settings->from_volume))
        settings_problem(problems, "--to-time needs a backup location: only a continuous backup records times. Use "
                                   "--to-revision for a volume or an uploaded file");
}

void check_history(enum settings_command command, const struct settings *settings, struct usher_error *problems)
{
    const struct history_settings *history = &settings->history;
    const char *target = history->to.revision != 0 ? "--to-revision" : history->to.time_ms != 0 ? "--to-time" : NULL;

    if (command == SETTINGS_FOR_SNAPSHOT)
        check_snapshot(settings, target, problems);
    if (command == SETTINGS_FOR_RESTORE && target != NULL)
        check_restore_target(settings, target, problems);
    if (history->to.revision != 0 && history->to.time_ms != 0)
        settings_problem(problems, "--to-revision and --to-time cannot be combined");
    if ((command == SETTINGS_FOR_UNDELETE || command == SETTINGS_FOR_CHANGES) && settings->has_prefix &&
        settings->operand_count > 0)
        settings_problem(problems, "KEY and --prefix cannot be combined: give one key, or --prefix=PREFIX");
    if (command == SETTINGS_FOR_CHANGES && history->to.time_ms != 0 &&
        (history->from[0] == '\0' || strcmp(history->from, "-") == 0))
        settings_problem(problems, "--to-time needs --from=LOCATION: only a continuous backup records times");
    if (history->to.revision != 0 && history->from_revision > history->to.revision)
        settings_problem(problems, "--from-revision is higher than --to-revision");
    if (command == SETTINGS_FOR_UNDELETE && !settings->has_prefix && settings->operand_count == 0)
        settings_problem(problems, "KEY or --prefix=PREFIX is missing: the keys to bring back");
    if (command == SETTINGS_FOR_SIDECAR && settings->snapshot_changes_ms > 0 && settings->snapshot_every_ms == 0)
        settings_problem(problems, "--snapshot-changes needs --snapshot-every: a restore starts from a snapshot");
}
