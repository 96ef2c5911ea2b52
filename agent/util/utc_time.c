#include "usher/util/utc_time.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* Returns 0 on failure. */
static size_t format_parts(const struct tm *parts, enum utc_form form, char out[UTC_TIME_BYTES])
{
    switch (form) {
    case UTC_RFC3339: return strftime(out, UTC_TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", parts);
    case UTC_COMPACT: return strftime(out, UTC_TIME_BYTES, "%Y%m%dT%H%M%SZ", parts);
    case UTC_DIGITS: return strftime(out, UTC_TIME_BYTES, "%Y%m%d%H%M%S", parts);
    case UTC_MINUTES: return strftime(out, UTC_TIME_BYTES, "%Y-%m-%d %H:%M UTC", parts);
    case UTC_FORM_UNKNOWN: break;
    }
    return 0;
}

const char *utc_time_text(int64_t time_s, enum utc_form form, char out[UTC_TIME_BYTES])
{
    const time_t moment = time_s;
    struct tm parts;

    if (gmtime_r(&moment, &parts) == NULL || format_parts(&parts, form, out) == 0)
        out[0] = '\0';
    return out;
}

const char *utc_time_text_ms(int64_t time_ms, char out[UTC_TIME_BYTES])
{
    size_t zone_at;

    if (time_ms < 0) {
        out[0] = '\0';
        return out;
    }
    zone_at = strcspn(utc_time_text(time_ms / 1000, UTC_RFC3339, out), "Z");
    if (zone_at > 0)
        snprintf(out + zone_at, UTC_TIME_BYTES - zone_at, ".%03dZ", (int)(time_ms % 1000));
    return out;
}

const char *utc_time_read(const char *text, int64_t *out_s)
{
    struct tm parts = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);

    if (rest != NULL)
        *out_s = timegm(&parts);
    return rest;
}

const char *utc_time_read_compact(const char *text, int64_t *out_s)
{
    struct tm parts = {0};
    const char *rest = strptime(text, "%Y%m%dT%H%M%SZ", &parts);

    if (rest != NULL)
        *out_s = timegm(&parts);
    return rest;
}

bool utc_time_parse_rfc3339(const char *text, int64_t *out_s)
{
    int64_t local_s = 0;
    struct tm zone = {0};
    const char *rest = utc_time_read(text, &local_s);

    if (rest == NULL)
        return false;
    if (rest[0] == '.')
        rest += 1 + strspn(rest + 1, "0123456789");
    rest = strptime(rest, "%z", &zone);
    if (rest == NULL || rest[0] != '\0')
        return false;
    *out_s = local_s - zone.tm_gmtoff;
    return true;
}
