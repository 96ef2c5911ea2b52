/* Settings: every flag and its environment variables, their precedence, and the defaults. */
#include "settings_bench.h"

/* Adds the flags that the command requires. */
static void must_read(enum settings_command command, const char *arguments, const char *variables)
{
    char all[4096];
    struct usher_error err;

    snprintf(all, sizeof all, "%s%s", command == SETTINGS_FOR_STATUS || command == SETTINGS_FOR_LEAVE ? "" : REQUIRED,
             arguments);
    if (!read_arguments(command, all, variables, &err))
        fail_msg("%s [%s]: %s", arguments, variables, err.text);
}

#define TEXT_ROW(flag, variable, value, field)                                                                         \
    {                                                                                                                  \
        flag, variable, value, offsetof(struct settings, field), 0, true                                               \
    }
#define LONG_ROW(flag, variable, value, field, number)                                                                 \
    {                                                                                                                  \
        flag, variable, value, offsetof(struct settings, field), number, false                                         \
    }
#define INT_ROW(flag, variable, value, field, number)                                                                  \
    {                                                                                                                  \
        flag, variable, value, offsetof(struct settings, field), (number) | INT_MARK, false                            \
    }
#define INT_MARK ((int64_t)1 << 62)

/* Each setting is tested separately: as a flag, as USHER_<FLAG>, and as etcd's or etcdctl's own variable. */
static const struct row {
    const char *flag, *variable, *value;
    size_t offset;
    int64_t number;
    bool is_text;
} rows[] = {
    TEXT_ROW("name", "ETCD_NAME", "etcd-7", join.name),
    TEXT_ROW("peer-url", "ETCD_INITIAL_ADVERTISE_PEER_URLS", "https://p:2380", join.peer_urls.url[0]),
    TEXT_ROW("client-url", "ETCD_ADVERTISE_CLIENT_URLS", "https://c:2379", client_urls.url[0]),
    TEXT_ROW("s3-endpoint", "AWS_ENDPOINT_URL_S3", "https://minio:9000", s3.endpoint),
    TEXT_ROW("s3-region", "AWS_REGION", "eu-central-1", s3.region),
    TEXT_ROW("s3-cacert", "AWS_CA_BUNDLE", "/ca.crt", s3.cacert),
    TEXT_ROW("s3-credentials", "AWS_SHARED_CREDENTIALS_FILE", "/aws/credentials", s3.credentials_file),
    TEXT_ROW("s3-sse-kms-key-id", NULL, "alias/backups", s3.kms_key_id),
    INT_ROW("s3-sse", NULL, "aws:kms", s3.encryption, S3_ENCRYPTION_KMS),
    INT_ROW("s3-identity", NULL, "gke", s3.identity, S3_IDENTITY_GKE),
    INT_ROW("s3-addressing", NULL, "virtual", s3.addressing, S3_ADDRESSING_VIRTUAL),
    TEXT_ROW("data-dir", "ETCD_DATA_DIR", "/d", data_dir),
    TEXT_ROW("wal-dir", "ETCD_WAL_DIR", "/w", wal_dir),
    TEXT_ROW("endpoints", "ETCDCTL_ENDPOINTS", "dns:headless:2379", endpoints[0]),
    TEXT_ROW("remote-endpoints", NULL, "srv:example.org", remote_endpoints[0]),
    TEXT_ROW("local-endpoint", NULL, "http://127.0.0.1:9", local_endpoint),
    TEXT_ROW("etcd-version", NULL, "3.6.14", etcd_version),
    TEXT_ROW("initial-cluster-token", "ETCD_INITIAL_CLUSTER_TOKEN", "tok", cluster_token),
    TEXT_ROW("cacert", "ETCDCTL_CACERT", "/ca", tls.cacert),
    TEXT_ROW("tls-server-name", NULL, "sni", tls.server_name),
    TEXT_ROW("remote-cacert", NULL, "/rca", remote_tls.cacert),
    TEXT_ROW("remote-tls-server-name", NULL, "rsni", remote_tls.server_name),
    TEXT_ROW("plan-dir", NULL, "/p", plan_dir),
    TEXT_ROW("set-record", NULL, "file:/r", set_record),
    TEXT_ROW("leader-preference", NULL, "a", leader_preferences[0]),
    INT_ROW("leader-side", NULL, "ours", wants_to_lead, 1),
    INT_ROW("leader-disk", NULL, "fast", wants_fast_leader, 1),
    TEXT_ROW("listen", NULL, "127.0.0.1:1", listen),
    TEXT_ROW("pod-name", "POD_NAME", "pod-1", pod_name),
    TEXT_ROW("pod-name", "POD_NAME", "pod-1", join.slot_name),
    TEXT_ROW("pod-namespace", "POD_NAMESPACE", "ns", pod_namespace),
    TEXT_ROW("pod-uid", "POD_UID", "uid", pod_uid),
    INT_ROW("bootstrap", NULL, "once:x", join.bootstrap, BOOTSTRAP_ONCE),
    INT_ROW("bootstrap", NULL, "never", join.bootstrap, BOOTSTRAP_NEVER),
    LONG_ROW("expect-cluster-id", NULL, "0df818194e3a8c32", join.expected_cluster.value, 0x0df818194e3a8c32),
    INT_ROW("leave", NULL, "proven", leave, LEAVE_PROVEN),
    INT_ROW("leave", NULL, "always", leave, LEAVE_ALWAYS),
    INT_ROW("leave", NULL, "never", leave, LEAVE_NEVER),
    LONG_ROW("leave-timeout", NULL, "7s", leave_timeout_ms, 7000),
    INT_ROW("rejoin", NULL, "never", join.rejoin, REJOIN_NEVER),
    INT_ROW("rejoin", NULL, "always", join.rejoin, REJOIN_ALWAYS),
    INT_ROW("stale-data", NULL, "refuse", join.stale_data, DATA_POLICY_REFUSE),
    INT_ROW("lost-data", NULL, "refuse", join.lost_data, DATA_POLICY_REFUSE),
    INT_ROW("unreadable-data", NULL, "archive", join.unreadable_data, DATA_POLICY_ACT),
    INT_ROW("keep-archives", NULL, "0", keep_archives, 0),
    INT_ROW("promote-samples", NULL, "9", promote_samples, 9),
    LONG_ROW("orphan-after", NULL, "250ms", orphan_after_ms, 250),
    LONG_ROW("ghost-after", NULL, "2h", ghost_after_ms, 7200000),
    INT_ROW("min-voters", NULL, "5", min_voters, 5),
    TEXT_ROW("restore-from", NULL, "file:/backup.db", restore_from),
    INT_ROW("restore-bump", NULL, "0", restore_bump, 0),
    INT_ROW("snapshot-keep", NULL, "7", snapshot_keep, 7),
    LONG_ROW("snapshot-keep-for", NULL, "30d", snapshot_keep_for_ms, 2592000000),
    TEXT_ROW("snapshot-namespace", NULL, "production", snapshot_namespace),
    INT_ROW("snapshot-at", NULL, "02:30", snapshot_at_minute, 150),
    LONG_ROW("timeout", NULL, "3m", timeout_ms, 180000),
    INT_ROW("log-format", NULL, "text", log_format, LOG_FORMAT_TEXT),
    INT_ROW("log-level", NULL, "debug", log_level, LOG_LEVEL_DEBUG),
};

static void assert_row(const struct row *row, const char *how)
{
    const char *at = (const char *)&settings + row->offset;
    int64_t number = 0;

    if (row->is_text) {
        if (strcmp(at, row->value) != 0)
            fail_msg("--%s as %s: \"%s\"", row->flag, how, at);
        return;
    }
    if ((row->number & INT_MARK) != 0) {
        int value;
        memcpy(&value, at, sizeof value);
        number = value | INT_MARK;
    } else {
        memcpy(&number, at, sizeof number);
    }
    if (number != row->number)
        fail_msg("--%s=%s as %s: another value", row->flag, row->value, how);
}

static void usher_variable(const struct row *row, char out[128])
{
    snprintf(out, 128, "USHER_%s=%s", row->flag, row->value);
    for (char *at = out; *at != '='; at++)
        *at = *at == '-' ? '_' : *at >= 'a' && *at <= 'z' ? (char)(*at - 'a' + 'A') : *at;
}

/* Writes the required flags, except `flag` itself. */
static void required_flags_except(const char *flag, char out[512])
{
    static const char *const needed[] = {"name=a", "peer-url=http://a:2380", "endpoints=http://b:2379"};

    out[0] = '\0';
    for (size_t i = 0; i < 3; i++)
        if (strncmp(needed[i], flag, strlen(flag)) != 0 || needed[i][strlen(flag)] != '=')
            snprintf(out + strlen(out), 512 - strlen(out), "--%s ", needed[i]);
}

static void every_flag_has_its_variables(void **state)
{
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char arguments[1024], rest[512], variable[128], own[256];
        required_flags_except(rows[i].flag, rest);
        snprintf(arguments, sizeof arguments, "%s--%s=%s", rest, rows[i].flag, rows[i].value);
        if (!read_arguments(SETTINGS_FOR_SIDECAR, arguments, "", &err))
            fail_msg("%s: %s", arguments, err.text);
        assert_row(&rows[i], "a flag");
        snprintf(arguments, sizeof arguments, "%s--%s %s", rest, rows[i].flag, rows[i].value);
        assert_true(read_arguments(SETTINGS_FOR_SIDECAR, arguments, "", &err));
        assert_row(&rows[i], "two words");
        usher_variable(&rows[i], variable);
        if (!read_arguments(SETTINGS_FOR_SIDECAR, rest, variable, &err))
            fail_msg("%s: %s", variable, err.text);
        assert_row(&rows[i], variable);
        if (rows[i].variable == NULL)
            continue;
        snprintf(own, sizeof own, "%s=%s", rows[i].variable, rows[i].value);
        assert_true(read_arguments(SETTINGS_FOR_SIDECAR, rest, own, &err));
        assert_row(&rows[i], own);
    }
}

static void the_defrag_window_is_parsed(void **state)
{
    static const struct {
        const char *text;
        int from, until; /* both -1: refused */
    } hours[] = {{"off", 0, 0},
                 {"02:00-05:00", 120, 300},
                 {"2:00-5:30", 120, 330},
                 {"23:00-01:00", 23 * 60, 60},
                 {"00:00-24:00", 0, 24 * 60},
                 {"02:00", -1, -1},
                 {"2-5", -1, -1},
                 {"02:00-02:00", -1, -1},
                 {"02:00-24:01", -1, -1},
                 {"25:00-26:00", -1, -1},
                 {"02:60-05:00", -1, -1},
                 {"-2:00-05:00", -1, -1},
                 {"", -1, -1}};

    (void)state;
    for (size_t i = 0; i < sizeof hours / sizeof hours[0]; i++) {
        struct usher_error err = {0};
        char arguments[128];
        bool is_accepted;
        snprintf(arguments, sizeof arguments, REQUIRED "--shrink-at=%s", hours[i].text);
        is_accepted = read_arguments(SETTINGS_FOR_SIDECAR, arguments, "", &err);
        if (is_accepted != (hours[i].from >= 0))
            fail_msg("\"%s\": %s", hours[i].text, is_accepted ? "taken" : err.text);
        if (is_accepted && (settings.defrag_at.from != hours[i].from || settings.defrag_at.until != hours[i].until))
            fail_msg("\"%s\": %d to %d", hours[i].text, settings.defrag_at.from, settings.defrag_at.until);
    }
}

static void shrink_at_is_an_alias_of_defrag_at(void **state)
{
    static const char *const same[][2] = {
        {"--defrag-at=02:00-05:00", ""},
        {"--shrink-at 02:00-05:00", ""},
        {"", "USHER_DEFRAG_AT=02:00-05:00"},
        {"", "USHER_SHRINK_AT=02:00-05:00 USHER_DEFRAG_AT="},
        {"--defrag-at=02:00-05:00 --shrink-at=02:00-05:00", ""},
        {"", "USHER_DEFRAG_AT=02:00-05:00 USHER_SHRINK_AT=02:00-05:00"},
        {"--defrag-at=02:00-05:00", "USHER_SHRINK_AT=off"}, /* a flag overrides a variable */
        {"--shrink-at=02:00-05:00", "USHER_DEFRAG_AT=off"},
    };
    static const char *const refused[][4] = {
        {REQUIRED "--shrink-at=off --defrag-at=02:00-05:00", "", "--defrag-at=02:00-05:00", "--shrink-at=off"},
        {REQUIRED, "USHER_DEFRAG_AT=off USHER_SHRINK_AT=02:00-05:00", "USHER_DEFRAG_AT=off",
         "USHER_SHRINK_AT=02:00-05:00"},
        {REQUIRED, "USHER_SHRINK_AT=night", "USHER_SHRINK_AT", "night"},
        {REQUIRED "--shrink-a=off", "", "--shrink-a:", "--defrag-at"},
    };
    struct usher_error err;
    char meant[64];

    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        must_read(SETTINGS_FOR_SIDECAR, same[i][0], same[i][1]);
        assert_int_equal(settings.defrag_at.from, 120);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        if (read_arguments(SETTINGS_FOR_SIDECAR, refused[i][0], refused[i][1], &err) ||
            strstr(err.text, refused[i][2]) == NULL || strstr(err.text, refused[i][3]) == NULL)
            fail_msg("%s [%s]: %s", refused[i][0], refused[i][1], err.text);
    assert_false(settings_is_typo("USHER_SHRINK_AT=off", meant));
    assert_true(settings_is_typo("USHER_SHRNK_AT=off", meant));
}

#define LOGIN "--set-record=file:/record --user=root:secret "

static void restore_resets_the_password_only_by_its_flag(void **state)
{
    static const char *const refused[] = {REQUIRED "--set-record=file:/record --reset-root-password a.db",
                                          REQUIRED LOGIN "--reset-root-password --join",
                                          REQUIRED LOGIN "--reset-root-password --cancel"};
    struct usher_error err;

    (void)state;
    must_read(SETTINGS_FOR_SIDECAR, "", "");
    assert_false(settings.resets_root_password);
    must_read(SETTINGS_FOR_SIDECAR, "", "USHER_RESET_ROOT_PASSWORD=true"); /* without a user, the agent still starts */
    assert_true(settings.resets_root_password);
    must_read(SETTINGS_FOR_RESTORE, LOGIN "a.db", "USHER_RESET_ROOT_PASSWORD=true");
    assert_false(settings.resets_root_password);
    must_read(SETTINGS_FOR_RESTORE, LOGIN "--from-volume --reset-root-password", "");
    assert_true(settings.resets_root_password);
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        if (read_arguments(SETTINGS_FOR_RESTORE, refused[i], "", &err) ||
            strstr(err.text, "--reset-root-password needs") == NULL)
            fail_msg("%s: %s", refused[i], err.text);
}

/* The table above has every flag that --help shows, except those with their own tests. */
static void help_shows_every_flag(void **state)
{
    static const char *const others[] = {"from-cluster",
                                         "cert",
                                         "key",
                                         "user",
                                         "password-file",
                                         "remote-cert",
                                         "remote-key",
                                         "remote-user",
                                         "janitor-after",
                                         "restart-hung-after",
                                         "remote-password-file",
                                         "promote-orphans",
                                         "render-config",
                                         "with-init",
                                         "check-settings",
                                         "snapshot-every",
                                         "snapshot-to",
                                         "snapshot-changes",
                                         "snapshot-compress",
                                         "snapshot-recipients",
                                         "decryption-key",
                                         "defrag-at",
                                         "shrink-at",
                                         "enable-auth",
                                         "users-file",
                                         "ignore-checks",
                                         "reset-root-password"};
    char *text = NULL, *line, *rest;
    size_t length = 0, shown = 0;
    FILE *memory = open_memstream(&text, &length);

    (void)state;
    assert_non_null(memory);
    settings_print_flags(memory, SETTINGS_FOR_SIDECAR, "", HELP_COMPLETE);
    fclose(memory);
    for (line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        char flag[64];
        bool is_known = false;
        if (strncmp(line, "  --", 4) != 0)
            continue;
        shown++;
        assert_int_equal(sscanf(line, "  --%63[a-z0-9-]", flag), 1);
        for (size_t i = 0; i < sizeof rows / sizeof rows[0] && !is_known; i++)
            is_known = strcmp(rows[i].flag, flag) == 0;
        for (size_t i = 0; i < sizeof others / sizeof others[0] && !is_known; i++)
            is_known = strcmp(others[i], flag) == 0;
        if (!is_known)
            fail_msg("--%s has no test", flag);
    }
    assert_true(shown > 40);
    free(text);
}

static void defaults_are_as_documented(void **state)
{
    (void)state;
    must_read(SETTINGS_FOR_SIDECAR, "", "");
    assert_string_equal(settings.data_dir, "/var/lib/etcd");
    assert_string_equal(settings.wal_dir, "");
    assert_string_equal(settings.plan_dir, "/run/etcd-usher");
    assert_string_equal(settings.listen, ":2383");
    assert_string_equal(settings.cluster_token, "etcd-cluster");
    assert_string_equal(settings.local_endpoint, "http://127.0.0.1:2379");
    assert_string_equal(settings.join.slot_name, "a");
    assert_int_equal(settings.join.bootstrap, BOOTSTRAP_NEVER);
    assert_int_equal(settings.join.rejoin, REJOIN_AT_START);
    assert_int_equal(settings.join.stale_data, DATA_POLICY_ACT);
    assert_int_equal(settings.join.unreadable_data, DATA_POLICY_REFUSE);
    assert_int_equal(settings.join.lost_data, DATA_POLICY_REFUSE);
    assert_int_equal(settings.leave, LEAVE_ASKED);
    assert_int_equal(settings.leave_timeout_ms, 25000);
    assert_int_equal(settings.orphan_after_ms, 30000);
    assert_int_equal(settings.ghost_after_ms, 300000);
    assert_int_equal(settings.janitor_after_ms, 0);
    assert_int_equal(settings.keep_archives, 1);
    assert_int_equal(settings.promote_samples, 2);
    assert_int_equal(settings.min_voters, 3);
    assert_int_equal(settings.timeout_ms, 0);
    assert_true(settings.promotes_orphans);
    assert_false(settings.wants_to_lead);
    assert_false(settings.render_config || settings.with_init || settings.in_kubernetes);
    assert_int_equal(settings.log_level, LOG_LEVEL_INFO);
    /* Defaults that depend on other settings and on the environment. */
    must_read(SETTINGS_FOR_SIDECAR, "--client-url=https://c:2379 --set-record=file:/shared/r",
              "KUBERNETES_SERVICE_HOST=10.0.0.1");
    assert_string_equal(settings.local_endpoint, "https://127.0.0.1:2379");
    assert_int_equal(settings.leave, LEAVE_PROVEN);
    assert_int_equal(settings.join.lost_data, DATA_POLICY_ACT);
    assert_true(settings.join.has_set_record);
}

static void a_flag_beats_a_variable_and_the_last_flag_counts(void **state)
{
    struct usher_error err;

    (void)state;
    must_read(SETTINGS_FOR_INIT, "--data-dir=/flag", "USHER_DATA_DIR=/usher ETCD_DATA_DIR=/etcd");
    assert_string_equal(settings.data_dir, "/flag");
    must_read(SETTINGS_FOR_INIT, "", "ETCD_DATA_DIR=/etcd USHER_DATA_DIR=/usher");
    assert_string_equal(settings.data_dir, "/usher");
    must_read(SETTINGS_FOR_INIT, "", "USHER_DATA_DIR= ETCD_DATA_DIR=/etcd"); /* an empty variable counts as unset */
    assert_string_equal(settings.data_dir, "/etcd");
    must_read(SETTINGS_FOR_INIT, "--data-dir=/one --data-dir /two/", "");
    assert_string_equal(settings.data_dir, "/two");
    must_read(SETTINGS_FOR_INIT, "--bootstrap=once:x", "");
    assert_string_equal(settings.join.bootstrap_once_name, "x");
    must_read(SETTINGS_FOR_INIT, "--render-config",
              "ETCD_LISTEN_CLIENT_URLS=http://a:1 ETCD_LISTEN_PEER_URLS=http://a:2");
    assert_true(settings.render_config);
    must_read(SETTINGS_FOR_INIT, "--render-config=false", "USHER_RENDER_CONFIG=true");
    assert_false(settings.render_config);
    must_read(SETTINGS_FOR_SIDECAR, "--check-settings", "");
    assert_true(settings.only_checks_settings);
    must_read(SETTINGS_FOR_SIDECAR, "", "USHER_CHECK_SETTINGS=true"); /* the pod would never start */
    assert_false(settings.only_checks_settings);
    must_read(SETTINGS_FOR_SIDECAR, "--with-init --promote-orphans=never --janitor-after=off", "");
    assert_true(settings.with_init);
    assert_false(settings.promotes_orphans);
    /* An invalid variable is ignored if a flag overrides it. */
    must_read(SETTINGS_FOR_INIT, "--timeout=1s", "USHER_TIMEOUT=soon");
    /* A variable for another command's flag is not an error, because a pod's commands share their environment. */
    must_read(SETTINGS_FOR_INIT, "", "USHER_LISTEN=nonsense USHER_MIN_VOTERS=x");
    must_read(SETTINGS_FOR_STATUS, "--plan-dir=/x", "USHER_PEER_URL=nonsense");
    assert_false(read_arguments(SETTINGS_FOR_INIT, REQUIRED, "USHER_TIMEOUT=soon", &err));
    assert_string_equal(
        err.text, "USHER_TIMEOUT: invalid value \"soon\": expected a duration such as 250ms, 5s, 1h30m, 1.5h or 1d");
}

/* `preflight` accepts and requires the same flags as `init`. With --reach it requires no others. */
static void preflight_takes_what_init_takes(void **state)
{
    struct usher_error err;

    (void)state;
    must_read(SETTINGS_FOR_PREFLIGHT,
              "--bootstrap=never --listen-for=90s --output=json --etcd-flags=--snapshot-count=5", "USHER_DATA_DIR=/d");
    assert_string_equal(settings.data_dir, "/d");
    assert_string_equal(settings.etcd_flags, "--snapshot-count=5");
    assert_int_equal(settings.listen_for_ms, 90000);
    assert_int_equal(settings.output, STATUS_OUTPUT_JSON);
    assert_false(read_arguments(SETTINGS_FOR_PREFLIGHT, "--name=a", "", &err));
    assert_true(read_arguments(SETTINGS_FOR_PREFLIGHT, "--reach=http://a:2380,https://b:2380", "", &err));
    assert_int_equal(settings.reach_urls.count, 2);
    assert_false(read_arguments(SETTINGS_FOR_INIT, REQUIRED "--reach=http://a:2380", "", &err));
}

static void lists_and_credentials_are_split(void **state)
{
    (void)state;
    must_read(SETTINGS_FOR_SIDECAR, "--endpoints=http://a:1,,https://[::1]:2/,dns:x.y:3,srv:z", "");
    assert_int_equal(settings.endpoint_count, 4);
    assert_string_equal(settings.endpoints[1], "https://[::1]:2/");
    must_read(SETTINGS_FOR_SIDECAR, "--leader-preference=a,\t8e9e05c52164694d,", "");
    assert_int_equal(settings.leader_preference_count, 2);
    assert_string_equal(settings.leader_preferences[1], "8e9e05c52164694d");
    must_read(SETTINGS_FOR_SIDECAR, "--cert=/c --key=/k --remote-cert=/rc --remote-key=/rk", "ETCDCTL_USER=root:a:b");
    assert_string_equal(settings.tls.cert, "/c");
    assert_string_equal(settings.tls.key, "/k");
    assert_string_equal(settings.remote_tls.cert, "/rc");
    assert_string_equal(settings.remote_tls.key, "/rk");
    assert_string_equal(settings.tls.user, "root");
    assert_string_equal(settings.tls.password, "a:b");
    must_read(SETTINGS_FOR_SIDECAR, "--user=u --remote-user=r --remote-password-file=/rp", "ETCDCTL_PASSWORD=pw");
    assert_string_equal(settings.tls.password, "pw");
    assert_string_equal(settings.remote_tls.user, "r");
    assert_string_equal(settings.remote_tls.password_file, "/rp");
    must_read(SETTINGS_FOR_SIDECAR, "--user=u --password-file=/p", "");
    assert_string_equal(settings.tls.password_file, "/p");
}

static void durations_are_parsed(void **state)
{
    struct usher_error err;
    int64_t value = -7;

    (void)state;
    assert_true(duration_parse("0", &value, &err) && value == 0);
    assert_true(duration_parse("87600h", &value, &err) && value == 315360000000);
    value = -7;
    assert_false(duration_parse("1w", &value, &err));
    assert_false(duration_parse("", &value, &err));
    assert_false(duration_parse(" 1s", &value, NULL));
    assert_int_equal(value, -7);
}

static void the_grace_period_counts_unless_a_limit_is_given(void **state)
{
    (void)state;
    must_read(SETTINGS_FOR_SIDECAR, "", "");
    assert_true(settings.uses_grace_period);
    must_read(SETTINGS_FOR_SIDECAR, "--leave-timeout=25s", "");
    assert_false(settings.uses_grace_period);
    must_read(SETTINGS_FOR_SIDECAR, "", "USHER_LEAVE_TIMEOUT=25s");
    assert_false(settings.uses_grace_period);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_flag_has_its_variables),
        cmocka_unit_test(the_defrag_window_is_parsed),
        cmocka_unit_test(shrink_at_is_an_alias_of_defrag_at),
        cmocka_unit_test(restore_resets_the_password_only_by_its_flag),
        cmocka_unit_test(help_shows_every_flag),
        cmocka_unit_test(defaults_are_as_documented),
        cmocka_unit_test(a_flag_beats_a_variable_and_the_last_flag_counts),
        cmocka_unit_test(preflight_takes_what_init_takes),
        cmocka_unit_test(lists_and_credentials_are_split),
        cmocka_unit_test(the_grace_period_counts_unless_a_limit_is_given),
        cmocka_unit_test(durations_are_parsed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
