#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "usher/store/location.h"

static const char shape[] = "etcd-DDDDDDDDTDDDDDDZ-";

void snapshot_name_write(const struct snapshot_name *name, char out_text[SNAPSHOT_NAME_BYTES])
{
    snprintf(out_text, SNAPSHOT_NAME_BYTES, "etcd-%08" PRIu64 "T%06" PRIu64 "Z-%" PRIu64 "-%016" PRIx64 ".db",
             name->time / 1000000, name->time % 1000000, name->revision, name->cluster.value);
}

/* The parsed name is formatted again and must match exactly, so that another tool's similar name is not accepted. */
bool snapshot_name_read(const char *text, struct snapshot_name *out)
{
    struct snapshot_name name = {0};
    char again[SNAPSHOT_NAME_BYTES], *end = NULL;

    for (size_t i = 0; shape[i] != '\0'; i++) {
        bool is_digit = text[i] >= '0' && text[i] <= '9';
        if (shape[i] == 'D' ? !is_digit : text[i] != shape[i])
            return false;
        if (is_digit)
            name.time = name.time * 10 + (uint64_t)(text[i] - '0');
    }
    name.revision = strtoull(text + sizeof shape - 1, &end, 10);
    name.cluster.value = *end == '-' ? strtoull(end + 1, NULL, 16) : 0;
    snapshot_name_write(&name, again);
    if (strcmp(again, text) != 0 || !cluster_id_is_known(name.cluster))
        return false;
    *out = name;
    return true;
}

uint64_t snapshot_time_now(void) { return snapshot_time_from_unix(time(NULL)); }

int64_t snapshot_time_to_unix(uint64_t digits)
{
    struct tm utc = {.tm_year = (int)(digits / 10000000000 % 10000) - 1900,
                     .tm_mon = (int)(digits / 100000000 % 100) - 1,
                     .tm_mday = (int)(digits / 1000000 % 100),
                     .tm_hour = (int)(digits / 10000 % 100),
                     .tm_min = (int)(digits / 100 % 100),
                     .tm_sec = (int)(digits % 100)};
    time_t time_s = timegm(&utc);

    return time_s > 0 ? time_s : 0;
}

uint64_t snapshot_time_from_unix(int64_t time_s)
{
    time_t moment = time_s;
    struct tm utc = {0};
    char digits[16] = "0";

    if (time_s <= 0 || gmtime_r(&moment, &utc) == NULL || strftime(digits, sizeof digits, "%Y%m%d%H%M%S", &utc) == 0)
        return 0;
    return strtoull(digits, NULL, 10);
}
