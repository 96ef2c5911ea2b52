/* --to-revision, --to-time and --write. */
#include "settings_bench.h"

static bool read_time(const char *text, struct usher_error *err)
{
    char program[] = "x", source[] = "file:/b", file[] = "--write=a.db", flag[100];
    char *argv[] = {program, source, file, flag, NULL}, *environment[] = {NULL};

    snprintf(flag, sizeof flag, "--to-time=%s", text);
    memset(&settings, 0, sizeof settings);
    *err = (struct usher_error){.text = ""};
    return settings_read(SETTINGS_FOR_SNAPSHOT, 4, argv, environment, &settings, err);
}

static void a_time_is_read_as_people_type_it(void **state)
{
    static const int64_t NOON_MS = 1709208000000; /* 2024-02-29T12:00:00Z */
    static const struct {
        const char *text;
        int64_t after_noon_ms;
    } rows[] = {
        {"2024-02-29T12:00:00Z", 0},
        {"2024-02-29t12:00z", 0},
        {"2024-02-29 12:00:07 UTC", 7000},
        {"2024-02-29T14:00:00+02:00", 0},
        {"2024-02-29 06:30:00 -0530", 0},
        {"2024-03-01T01:00+13", 0},
        {"2024-02-29T12:00:00.5Z", 500},
        {"2024-02-29T12:00:00,123456789+00:00", 123},
        {"20240229T120001Z", 1000},
        {"2024-02-29 12:00:00.25 +0000 UTC", 250},
        {"2024-02-29 13:00:00.25 +0100 CET", 250},
        {"2024-02-29 09:00:00 -0300 -03 m=+0.000031", 0},
        {"Thu Feb 29 12:00:07 UTC 2024", 7000},
        {"Thu Feb 29 12:00:07 PM UTC 2024", 7000},
        {"Fri  1 Mar 2024 12:00:00 AM +12", 0},
        {"Thu, 29 Feb 2024 01:00:00 pm +0100", 0},
        {"1709208001", 1000},
        {"@1709208000.25", 250},
        {"1709208000123", 123},
    };
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (!read_time(rows[i].text, &err) || settings.history.to.time_ms != NOON_MS + rows[i].after_noon_ms)
            fail_msg("%s: %s", rows[i].text, err.text);
}

static void a_wrong_time_is_refused_with_its_cause(void **state)
{
    static const char *const rows[][2] = {
        {"2024-02-29T12:00:00", "time zone"},
        {"2024-02-29 12:00:00 CST", "time zone"},
        {"2024-02-29T12:00:00 02:00", "time zone"},
        {"2024-02-29T12:00:00+25:00", "time zone"},
        {"2024-02-29T12:00:00+02:0", "time zone"},
        {"Thu Feb 29 12:00:00 CST 2024", "time zone"},
        {"Thu Feb 29 12:00:00 2024", "time zone"},
        {"Thu Feb 30 12:00:00 UTC 2024", "that exist"},
        {"4711", "a date, a time"},
        {"1000004711", "a date, a time"},
        {"9709208000", "in the past"},
        {"2024-02-29", "a date, a time"},
        {"10 minutes ago", "a date, a time"},
        {"", "a date, a time"},
        {"2023-02-29T12:00:00Z", "that exist"},
        {"2024-13-01T12:00:00Z", "that exist"},
        {"2024-02-29T24:00:00Z", "that exist"},
        {"2024-02-29T12:00:61Z", "that exist"},
        {"1970-01-01T00:00:00Z", "that exist"},
        {"2999-01-01T00:00:00Z", "in the past"},
        {"2024-02-29T12:00:00Z\r", "Windows line ending"},
    };
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (read_time(rows[i][0], &err) || strstr(err.text, rows[i][1]) == NULL)
            fail_msg("%s: %s", rows[i][0], err.text);
}

#define RESTORE REQUIRED "--set-record=file:/record "

static void a_target_is_never_ignored(void **state)
{
    static const struct {
        enum settings_command command;
        const char *arguments, *problem; /* NULL = accepted */
    } rows[] = {
        {SETTINGS_FOR_SNAPSHOT, "a.db --to-revision=5 --write=b.db", NULL},
        {SETTINGS_FOR_SNAPSHOT, "a.db --to-revision=5", "needs --write"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --to-revision=5 --list", "needs --write"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --to-time=2024-02-29T12:00Z --check", "needs --write"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --write=b.db --check", "cannot be combined"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --write=b.db --from-volume", "cannot be combined"},
        {SETTINGS_FOR_SNAPSHOT, "a.db etcd-1 --write=b.db", "not a member"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --write=-", "local file"},
        {SETTINGS_FOR_SNAPSHOT, "a.db --write=s3://b/c.db", "local file"},
        {SETTINGS_FOR_RESTORE, RESTORE "- --to-revision=5", NULL},
        {SETTINGS_FOR_RESTORE, RESTORE "file:/b --from-cluster=a1 --to-revision=5", NULL},
        {SETTINGS_FOR_RESTORE, RESTORE "--from-volume --from-cluster=a1", "needs a backup location"},
        {SETTINGS_FOR_RESTORE, RESTORE "file:/b --from-cluster=prod", "a cluster ID in hex"},
        {SETTINGS_FOR_SNAPSHOT, "file:/b --from-cluster=a1", "needs --check or --write"},
        {SETTINGS_FOR_RESTORE, RESTORE "--from-volume --to-revision=5", NULL},
        {SETTINGS_FOR_RESTORE, RESTORE "--to-revision=5", "needs a snapshot"},
        {SETTINGS_FOR_RESTORE, RESTORE "--cancel --to-revision=5", "needs a snapshot"},
        {SETTINGS_FOR_RESTORE, RESTORE "--join --to-revision=5", "needs a snapshot"},
        {SETTINGS_FOR_RESTORE, RESTORE "- --to-time=2024-02-29T12:00Z", "needs a backup location"},
        {SETTINGS_FOR_RESTORE, RESTORE "a.db --to-time=2024-02-29T12:00Z --to-revision=5", "cannot be combined"},
    };
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (read_arguments(rows[i].command, rows[i].arguments, "", &err) != (rows[i].problem == NULL) ||
            (rows[i].problem != NULL && strstr(err.text, rows[i].problem) == NULL))
            fail_msg("%s: %s", rows[i].arguments, err.text);
}

static void variables_do_not_change_a_scheduled_snapshot(void **state)
{
    struct usher_error err;

    (void)state;
    assert_true(read_arguments(SETTINGS_FOR_SNAPSHOT, "file:/b --scheduled",
                               "USHER_TO_REVISION=5 USHER_TO_TIME=soon USHER_WRITE=a.db", &err));
    assert_int_equal(settings.history.to.revision, 0);
    assert_string_equal(settings.history.write_to, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_time_is_read_as_people_type_it),
        cmocka_unit_test(a_wrong_time_is_refused_with_its_cause),
        cmocka_unit_test(a_target_is_never_ignored),
        cmocka_unit_test(variables_do_not_change_a_scheduled_snapshot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
