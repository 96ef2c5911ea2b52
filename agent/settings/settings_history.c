#include "settings_history.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "settings_parse.h"

/* A segment is closed once per interval, so a shorter one only multiplies the objects. */
enum { CHANGES_MIN_MS = 1000, CHANGES_MAX_MS = 60 * 60 * 1000 };

static bool parse_revision(const char *text, uint64_t *out, struct usher_error *err)
{
    char *end = NULL;
    unsigned long long revision;

    errno = 0;
    revision = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0' || errno != 0 || revision == 0 || revision > INT64_MAX)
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

bool set_to_time(struct settings *settings, const char *text, struct usher_error *err)
{
    struct tm utc = {0};
    const char *end = strptime(text, "%Y-%m-%dT%H:%M:%SZ", &utc);

    if (end == NULL || *end != '\0')
        return usher_error_set(err, "a time with its zone, such as 2026-12-31T23:59:00Z");
    settings->history.to.time_ms = (int64_t)timegm(&utc) * 1000;
    return true;
}

bool set_snapshot_changes(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t every_ms = 0;

    if (strcmp(text, "off") != 0 &&
        (!duration_parse(text, &every_ms, NULL) || every_ms < CHANGES_MIN_MS || every_ms > CHANGES_MAX_MS))
        return usher_error_set(err, "off, or a duration from 1s to 1h, such as 10s");
    settings->snapshot_changes_ms = every_ms;
    return true;
}

void check_history(enum settings_command command, const struct settings *settings, struct usher_error *problems)
{
    const struct history_settings *history = &settings->history;

    if (history->to.revision != 0 && history->to.time_ms != 0)
        settings_problem(problems, "--to-revision and --to-time cannot be combined");
    if ((command == SETTINGS_FOR_UNDELETE || command == SETTINGS_FOR_CHANGES) && settings->has_prefix &&
        settings->operand_count > 0)
        settings_problem(problems, "KEY and --prefix cannot be combined: give one key, or --prefix=PREFIX");
    if (command == SETTINGS_FOR_UNDELETE && !settings->has_prefix && settings->operand_count == 0)
        settings_problem(problems, "KEY or --prefix=PREFIX is missing: the keys to bring back");
    if (command == SETTINGS_FOR_SIDECAR && settings->snapshot_changes_ms > 0 && settings->snapshot_every_ms == 0)
        settings_problem(problems, "--snapshot-changes needs --snapshot-every: a restore starts from a snapshot");
}
