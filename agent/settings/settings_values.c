#include "settings_values.h"

#include <string.h>

#include "settings_parse.h"
#include "usher/core/cluster/version.h"
#include "usher/core/sidecar/defrag_schedule_decision.h"
#include "usher/core/sidecar/schedule_decision.h"

static bool set_directory(char *out, const char *text, struct usher_error *err)
{
    if (text[0] != '/')
        return usher_error_set(err, "an absolute path");
    if (!parse_text(text, out, PATH_BYTES, err))
        return false;
    for (size_t length = strlen(out); length > 1 && out[length - 1] == '/'; length--)
        out[length - 1] = '\0';
    return true;
}

bool set_data_dir(struct settings *settings, const char *text, struct usher_error *err)
{
    return set_directory(settings->data_dir, text, err);
}

bool set_wal_dir(struct settings *settings, const char *text, struct usher_error *err)
{
    return text[0] == '\0' || set_directory(settings->wal_dir, text, err);
}

bool set_plan_dir(struct settings *settings, const char *text, struct usher_error *err)
{
    return set_directory(settings->plan_dir, text, err);
}

bool set_etcd_version(struct settings *settings, const char *text, struct usher_error *err)
{
    /* Charts pass their image tag, so a value that is not a version ("latest", a digest) means unknown, and is no
     * error. */
    (void)err;
    version_text(version_parse(text), settings->etcd_version, sizeof settings->etcd_version);
    return true;
}

bool set_endpoints(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_endpoints(text, settings->endpoints, &settings->endpoint_count, err);
}

bool set_remote_endpoints(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_endpoints(text, settings->remote_endpoints, &settings->remote_endpoint_count, err);
}

/* Splits etcdctl's form NAME:PASSWORD. The password never appears in a message. */
bool set_user(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *colon = strchr(text, ':');
    char name[NAME_BYTES];

    if (colon == NULL)
        return parse_text(text, settings->tls.user, sizeof settings->tls.user, err);
    if ((size_t)(colon - text) >= sizeof name)
        return usher_error_set(err, "a user name of at most %d bytes", NAME_BYTES - 1);
    memcpy(name, text, (size_t)(colon - text));
    name[colon - text] = '\0';
    return parse_text(name, settings->tls.user, sizeof settings->tls.user, err) &&
           parse_text(colon + 1, settings->tls.password, sizeof settings->tls.password, err);
}

bool set_bootstrap(struct settings *settings, const char *text, struct usher_error *err)
{
    if (strcmp(text, "never") == 0)
        settings->join.bootstrap = BOOTSTRAP_NEVER;
    else if (strcmp(text, "record") == 0)
        settings->join.bootstrap = BOOTSTRAP_RECORD;
    else if (strncmp(text, "once:", 5) == 0 && text[5] != '\0') {
        settings->join.bootstrap = BOOTSTRAP_ONCE;
        return parse_text(text + 5, settings->join.bootstrap_once_name, NAME_BYTES, err);
    } else
        return usher_error_set(err, "never, record or once:NAME");
    return true;
}

bool set_expected_cluster(struct settings *settings, const char *text, struct usher_error *err)
{
    return id_from_hex(text, &settings->join.expected_cluster.value) ||
           usher_error_set(err, "a cluster ID in hex, as etcdctl shows it");
}

static bool add_gone(void *self, const char *entry, struct usher_error *err)
{
    struct settings *settings = self;

    if (settings->gone_count >= MEMBERS_MAX)
        return usher_error_set(err, "at most %d members", MEMBERS_MAX);
    return parse_text(entry, settings->gone[settings->gone_count++], NAME_BYTES, err);
}

bool set_gone(struct settings *settings, const char *text, struct usher_error *err)
{
    return split_list(text, add_gone, settings, err);
}

static bool add_preference(void *self, const char *entry, struct usher_error *err)
{
    struct settings *settings = self;

    if (settings->leader_preference_count >= LEADER_PREFERENCES_MAX)
        return usher_error_set(err, "at most %d members", LEADER_PREFERENCES_MAX);
    return parse_text(entry, settings->leader_preferences[settings->leader_preference_count++], NAME_BYTES, err);
}

bool set_preference(struct settings *settings, const char *text, struct usher_error *err)
{
    return split_list(text, add_preference, settings, err);
}

bool set_restore_from(struct settings *settings, const char *text, struct usher_error *err)
{
    /* The store validates the rest (usher/store/location.h). */
    if (text[0] != '\0' && strncmp(text, "file:/", 6) != 0 && strncmp(text, "s3://", 5) != 0)
        return usher_error_set(
            err, "s3://BUCKET/PREFIX or file:/DIR for the newest snapshot, or a snapshot's full name, ending in .db");
    settings->join.restores = text[0] != '\0';
    return parse_text(text, settings->restore_from, sizeof settings->restore_from, err);
}

bool set_snapshot_every(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t every_ms = 0;

    if (strcmp(text, "off") != 0 && (!duration_parse(text, &every_ms, NULL) || every_ms < SCHEDULE_MIN_MS))
        return usher_error_set(err, "off, or a duration such as 6h");
    settings->snapshot_every_ms = every_ms;
    return true;
}

/* Parses "02:30" as 150 minutes and advances *at past it. Returns -1 if it is not a time. */
static int read_minute(const char **at)
{
    const char *text = *at, *colon = strchr(text, ':');
    unsigned hour = 0, minute = 0;
    char hours[3] = "", minutes[3] = "";

    if (colon == NULL || colon - text > 2 || strlen(colon) < 3)
        return -1;
    memcpy(hours, text, (size_t)(colon - text));
    memcpy(minutes, colon + 1, 2);
    *at = colon + 3;
    return parse_unsigned(hours, 24, &hour, NULL) && parse_unsigned(minutes, 59, &minute, NULL)
               ? (int)(hour * 60 + minute)
               : -1;
}

bool set_defrag_at(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *at = text;
    struct day_span span = {0, 0};

    settings->defrag_at = span;
    if (strcmp(text, "off") == 0)
        return true;
    span.from = read_minute(&at);
    span.until = span.from >= 0 && *at == '-' ? (at++, read_minute(&at)) : -1;
    if (span.until < 0 || *at != '\0' || span.from >= DAY_MINUTES || span.until > DAY_MINUTES ||
        span.from == span.until)
        return usher_error_set(err, "off, or a daily window in UTC, such as 02:00-05:00");
    settings->defrag_at = span;
    return true;
}

bool set_snapshot_to(struct settings *settings, const char *text, struct usher_error *err)
{
    size_t length = strlen(text);
    bool is_location = strncmp(text, "file:/", 6) == 0 || strncmp(text, "s3://", 5) == 0;

    if (text[0] != '\0' && (!is_location || (length > 3 && strcmp(text + length - 3, ".db") == 0)))
        return usher_error_set(
            err, "s3://BUCKET/PREFIX or file:/DIR, without a file name: snapshots are named automatically");
    return parse_text(text, settings->snapshot_to, sizeof settings->snapshot_to, err);
}

/* A prefix without the leading slash would match no key, and the import would still report success. */
bool set_prefix(struct settings *settings, const char *text, struct usher_error *err)
{
    if (text[0] != '\0' && text[0] != '/')
        return usher_error_set(err, "a v2 key, which starts with \"/\"");
    return parse_text(text, settings->prefix, sizeof settings->prefix, err);
}

bool set_dest_prefix(struct settings *settings, const char *text, struct usher_error *err)
{
    settings->has_dest_prefix = true;
    return parse_text(text, settings->dest_prefix, sizeof settings->dest_prefix, err);
}

bool set_samples(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_unsigned(text, 100, &settings->promote_samples, err) &&
           (settings->promote_samples > 0 || usher_error_set(err, "at least 1"));
}

bool set_keep_revisions(struct settings *settings, const char *text, struct usher_error *err)
{
    unsigned keep = 0;

    if (!parse_unsigned(text, UINT32_MAX, &keep, err))
        return false;
    settings->drops_history = true;
    settings->keep_revisions = keep;
    return true;
}

bool set_janitor_after(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t after_ms = 0;

    if (strcmp(text, "off") != 0 && (!duration_parse(text, &after_ms, NULL) || after_ms < JANITOR_MIN_MS))
        return usher_error_set(err, "off, or a duration of at least 1m, such as 24h");
    settings->janitor_after_ms = after_ms;
    return true;
}
