#include "settings_time.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define DIGITS "0123456789"

enum { TIME_TEXT_BYTES = 128 };

/* Takes exactly `count` digits from the start of *text. */
static bool take_number(const char **text, size_t count, int *out)
{
    if (strspn(*text, DIGITS) < count)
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

static int take_fraction_ms(const char **text)
{
    int ms = 0;

    if (take_one_of(text, ".,"))
        for (int weight = 100, digit = 0; take_number(text, 1, &digit); weight /= 10)
            ms += weight * digit;
    return ms;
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
    if (!take_one_of(text, ":") && strspn(*text, DIGITS) == 0)
        return true;
    if (!take_number(text, 2, &out->tm_sec))
        return false;
    *out_ms = take_fraction_ms(text);
    return true;
}

/* Abbreviations such as CST stand for several zones, so only UTC's are known. After an offset, Go prints the zone's
 * name and sometimes its monotonic clock, which add nothing. */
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
    if ((take_one_of(&text, ":") || strspn(text, DIGITS) > 0) && !take_number(&text, 2, &minutes))
        return false;
    *out_offset_s = sign * (hours * 3600 + minutes * 60);
    if (take_one_of(&text, " "))
        text += strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ+-" DIGITS);
    return hours <= 14 && minutes < 60 && (text[0] == '\0' || strncmp(text, " m=", strlen(" m=")) == 0);
}

static bool parse_numeric_date(const char *text, int64_t *out_ms, struct usher_error *err)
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
    *out_ms = time_s * 1000 + ms;
    return true;
}

/* --- the output of `date` --- */
/* The order of the words depends on the locale. 0 or NULL = that word is missing. */
struct date_words {
    int year, month, day;
    const char *clock, *half_of_day, *zone;
};

/* Counts from 1; 0 = `word` is none of `names`, which have three letters each. */
static int find_name(const char *word, const char *names)
{
    for (size_t at = 0; strlen(word) == 3 && names[at] != '\0'; at += 3)
        if (strncasecmp(word, names + at, 3) == 0)
            return (int)at / 3 + 1;
    return 0;
}

/* False if the word has no place left. */
static bool add_word(struct date_words *date, const char *word)
{
    int month = find_name(word, "JanFebMarAprMayJunJulAugSepOctNovDec");
    size_t digits = strspn(word, DIGITS);

    if (month > 0 && date->month == 0)
        date->month = month;
    else if (digits == 4 && word[digits] == '\0' && date->year == 0)
        return take_number(&word, digits, &date->year);
    else if (digits <= 2 && word[digits] == '\0' && date->day == 0)
        return take_number(&word, digits, &date->day);
    else if (digits == 2 && word[digits] == ':' && date->clock == NULL)
        date->clock = word;
    else if ((strcasecmp(word, "AM") == 0 || strcasecmp(word, "PM") == 0) && date->half_of_day == NULL)
        date->half_of_day = word;
    else if (find_name(word, "MonTueWedThuFriSatSun") > 0)
        return true;
    else if (date->zone == NULL)
        date->zone = word;
    else
        return false;
    return true;
}

/* Rewrites "Thu Feb 29 01:00:00 PM UTC 2024" as "2024-02-29 13:00:00 UTC". False for any other kind of text. */
static bool rewrite_date_output(const char *text, char out[TIME_TEXT_BYTES])
{
    struct date_words date = {0};
    char copy[TIME_TEXT_BYTES];
    int hour = 0;

    if (strlen(text) >= sizeof copy)
        return false;
    memcpy(copy, text, strlen(text) + 1);
    for (size_t at = 0; at < strlen(text); at += strlen(copy + at) + 1) {
        copy[at + strcspn(copy + at, " ,")] = '\0';
        if (copy[at] != '\0' && !add_word(&date, copy + at))
            return false;
    }
    if (date.year == 0 || date.month == 0 || date.clock == NULL || !take_number(&date.clock, 2, &hour))
        return false;
    if (date.half_of_day != NULL && hour <= 12)
        hour = hour % 12 + (strcasecmp(date.half_of_day, "PM") == 0 ? 12 : 0);
    snprintf(out, TIME_TEXT_BYTES, "%04d-%02d-%02d %02d%.32s %.32s", date.year, date.month, date.day, hour, date.clock,
             date.zone != NULL ? date.zone : "");
    return true;
}

/* --- Unix time --- */
/* Any other number of digits is more likely a revision, or a date without separators. So is a time before 2017: a
 * restore raises the revision by 1,000,000,000. */
static bool parse_unix_time(const char *text, int64_t *out_ms)
{
    enum { SECOND_DIGITS = 10, MILLISECOND_DIGITS = 13 };
    size_t digits;
    int64_t ms;

    (void)take_one_of(&text, "@");
    digits = strspn(text, DIGITS);
    if ((digits != SECOND_DIGITS && digits != MILLISECOND_DIGITS) || strncmp(text, "15", 2) < 0)
        return false;
    ms = strtoll(text, NULL, 10);
    text += digits;
    if (digits == SECOND_DIGITS)
        ms = ms * 1000 + take_fraction_ms(&text);
    if (text[0] != '\0')
        return false;
    *out_ms = ms;
    return true;
}

bool parse_past_time(const char *text, int64_t *out_ms, struct usher_error *err)
{
    char rewritten[TIME_TEXT_BYTES];
    int64_t ms = 0;

    if (!parse_unix_time(text, &ms) &&
        !parse_numeric_date(rewrite_date_output(text, rewritten) ? rewritten : text, &ms, err))
        return false;
    if (ms / 1000 > time(NULL))
        return usher_error_set(err, "a time in the past, by the clock of this machine: check the date and the zone");
    *out_ms = ms;
    return true;
}
