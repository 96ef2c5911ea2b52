/* The error messages for invalid and misspelled settings. They never contain a secret. */
#include "settings_bench.h"

#define URLS_HINT "URLs of the form http(s)://HOST:PORT"
#define DURATION_HINT "a duration such as 250ms, 5s, 1h30m, 1.5h or 1d"

/* One invalid input per row, each with the complete message. */
static void each_invalid_input_has_its_exact_message(void **state)
{
    static const struct {
        enum settings_command command;
        const char *arguments, *message;
    } wrong[] = {
        {SETTINGS_FOR_INIT, "--bogus", "--bogus: no such flag (see -h)"},
        {SETTINGS_FOR_INIT, "--usr=root:secret", "--usr: no such flag; did you mean --user?"},
        {SETTINGS_FOR_INIT, "--data_dir=/x", "--data_dir: no such flag; did you mean --data-dir?"},
        {SETTINGS_FOR_INIT, "--tiemout=5s", "--tiemout: no such flag; did you mean --timeout?"},
        {SETTINGS_FOR_INIT, "--advertise-client-urls=http://a:1",
         "--advertise-client-urls: no such flag; did you mean --client-url?"},
        {SETTINGS_FOR_INIT, "--tiemuot=5s", "--tiemuot: no such flag (see -h)"},
        {SETTINGS_FOR_SIDECAR, "--enable-auth", "--enable-auth needs --user and --password-file"},
        {SETTINGS_FOR_INIT, "--peer=http://a:1", "--peer: no such flag; did you mean --peer-url?"},
        {SETTINGS_FOR_INIT, "-data-dir=/x", "-data-dir: no such flag; flags begin with two dashes (see -h)"},
        {SETTINGS_FOR_INIT, "-x", "-x: no such flag; flags begin with two dashes (see -h)"},
        {SETTINGS_FOR_INIT, "stray", "unexpected argument \"stray\": this command takes only flags"},
        {SETTINGS_FOR_INIT, "--endpoints http://a:1 http://b:1",
         "unexpected argument \"http://b:1\": this command takes only flags; separate URLs with commas"},
        {SETTINGS_FOR_SIDECAR, "--with-init false", "unexpected argument \"false\": this command takes only flags"},
        {SETTINGS_FOR_INIT, "--data-dir", "--data-dir needs a value"},
        {SETTINGS_FOR_INIT, "--data-dir --wal-dir=/w", "--data-dir needs a value"},
        {SETTINGS_FOR_INIT, "--min-voters=1", "--min-voters: not a flag of this command (see -h)"},
        {SETTINGS_FOR_STATUS, "--name=a", "--name: not a flag of this command (see -h)"},
        {SETTINGS_FOR_INIT, "--peer-url=a:2380", "--peer-url: invalid value \"a:2380\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://a", "--peer-url: invalid value \"http://a\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://a:0", "--peer-url: invalid value \"http://a:0\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://u@a:1",
         "--peer-url: invalid value \"http://u@a:1\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://a:1/x",
         "--peer-url: invalid value \"http://a:1/x\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://::1:2380",
         "--peer-url: invalid value \"http://::1:2380\": expected " URLS_HINT
         "; an IPv6 address needs brackets, as in [fd00::1] or [$(POD_IP)]"},
        {SETTINGS_FOR_INIT, "--peer-url=", "--peer-url: invalid value \"\": expected at least one URL"},
        {SETTINGS_FOR_INIT, "--endpoints=a:2379/v3",
         "--endpoints: invalid value \"a:2379/v3\": expected entries of the form http(s)://HOST:PORT, dns:NAME:PORT or "
         "srv:DOMAIN"},
        {SETTINGS_FOR_INIT, "--endpoints=dns:a",
         "--endpoints: invalid value \"dns:a\": expected entries of the form http(s)://HOST:PORT, dns:NAME:PORT or "
         "srv:DOMAIN"},
        {SETTINGS_FOR_INIT, "--peer-url=http://a\t:1",
         "--peer-url: invalid value \"http://a\t:1\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--peer-url=http://a\x7f:1",
         "--peer-url: invalid value \"http://a\x7f:1\": expected " URLS_HINT},
        {SETTINGS_FOR_INIT, "--endpoints=dns:a\nb:2379",
         "--endpoints: invalid value \"dns:a\nb:2379\": expected entries of the form http(s)://HOST:PORT, "
         "dns:NAME:PORT or srv:DOMAIN"},
        {SETTINGS_FOR_INIT, "--endpoints=dns::2379",
         "--endpoints: invalid value \"dns::2379\": expected entries of the form http(s)://HOST:PORT, dns:NAME:PORT or "
         "srv:DOMAIN"},
        {SETTINGS_FOR_INIT, "--endpoints=srv:a\vb",
         "--endpoints: invalid value \"srv:a\vb\": expected entries of the form http(s)://HOST:PORT, dns:NAME:PORT or "
         "srv:DOMAIN"},
        {SETTINGS_FOR_INIT, "--data-dir=x", "--data-dir: invalid value \"x\": expected an absolute path"},
        {SETTINGS_FOR_INIT, "--plan-dir=", "--plan-dir: invalid value \"\": expected an absolute path"},
        {SETTINGS_FOR_INIT, "--timeout=5", "--timeout: invalid value \"5\": expected " DURATION_HINT},
        {SETTINGS_FOR_INIT, "--timeout=-5s", "--timeout: invalid value \"-5s\": expected " DURATION_HINT},
        {SETTINGS_FOR_INIT, "--timeout=99999999999999999999s",
         "--timeout: invalid value \"99999999999999999999s\": expected a duration of at most ten years"},
        {SETTINGS_FOR_INIT, "--timeout=87601h",
         "--timeout: invalid value \"87601h\": expected a duration of at most ten years"},
        {SETTINGS_FOR_INIT, "--keep-archives=1001",
         "--keep-archives: invalid value \"1001\": expected an integer from 0 to 1000"},
        {SETTINGS_FOR_INIT, "--keep-archives=1x",
         "--keep-archives: invalid value \"1x\": expected an integer from 0 to 1000"},
        {SETTINGS_FOR_INIT, "--promote-samples=0", "--promote-samples: invalid value \"0\": expected at least 1"},
        {SETTINGS_FOR_INIT,
         "--bootstrap=once:", "--bootstrap: invalid value \"once:\": expected never, record or once:NAME"},
        {SETTINGS_FOR_INIT, "--bootstrap=record",
         "--bootstrap=record needs --set-record: the record shows whether a cluster was already bootstrapped"},
        {SETTINGS_FOR_INIT, "--lost-data=replace",
         "--lost-data=replace needs --set-record: the record proves that the member to replace belongs to this pod"},
        {SETTINGS_FOR_INIT, "--expect-cluster-id=0",
         "--expect-cluster-id: invalid value \"0\": expected a cluster ID in hex, as etcdctl shows it"},
        {SETTINGS_FOR_INIT, "--leave=maybe",
         "--leave: invalid value \"maybe\": expected proven, always, asked or never"},
        {SETTINGS_FOR_INIT, "--rejoin=", "--rejoin: invalid value \"\": expected at-start, always or never"},
        {SETTINGS_FOR_INIT, "--render-config=yes", "--render-config: invalid value \"yes\": expected true or false"},
        {SETTINGS_FOR_INIT, "--render-config",
         "--render-config needs all of etcd's settings as ETCD_* variables of this container, and "
         "ETCD_LISTEN_CLIENT_URLS or "
         "ETCD_LISTEN_PEER_URLS is missing"},
        {SETTINGS_FOR_INIT, "--log-level=loud",
         "--log-level: invalid value \"loud\": expected debug, info, warn or error"},
        {SETTINGS_FOR_INIT, "--name=a=b",
         "--name: invalid value \"a=b\": expected a name without \"=\" or \",\", the separators of --initial-cluster"},
        {SETTINGS_FOR_INIT, "--name=\xff", "--name: invalid value \"\xff\": expected valid UTF-8"},
        {SETTINGS_FOR_INIT, "--set-record=file:r",
         "--set-record: invalid value \"file:r\": expected configmap:NAME, or file:PATH with an absolute path"},
        {SETTINGS_FOR_INIT, "--set-record=configmap:x",
         "--set-record=configmap:x: needs the Kubernetes API (KUBERNETES_SERVICE_HOST is not set); outside Kubernetes, "
         "use file:PATH"},
        {SETTINGS_FOR_INIT, "--set-record=file:/var/lib/etcd/r",
         "--set-record: /var/lib/etcd/r is inside the data or WAL directory; the record must survive the loss of that "
         "volume"},
        {SETTINGS_FOR_INIT, "--cert=/c", "--cert and --key must be set together"},
        {SETTINGS_FOR_INIT, "--remote-key=/c", "--remote-cert and --remote-key must be set together"},
        {SETTINGS_FOR_INIT, "--user=root", "--user needs --password-file (or ETCDCTL_PASSWORD)"},
        {SETTINGS_FOR_INIT, "--local-endpoint=x",
         "--local-endpoint: invalid value \"x\": expected http(s)://HOST:PORT"},
        {SETTINGS_FOR_SIDECAR, "--leader-preference=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q",
         "--leader-preference: invalid value \"a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q\": expected at most 16 members"},
        {SETTINGS_FOR_SIDECAR, "--janitor-after=soon",
         "--janitor-after: invalid value \"soon\": expected off, or a duration of at least 1m, such as 24h"},
        {SETTINGS_FOR_SIDECAR, "--janitor-after=59s",
         "--janitor-after: invalid value \"59s\": expected off, or a duration of at least 1m, such as 24h"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        char arguments[1024];
        struct usher_error err;
        snprintf(arguments, sizeof arguments, "%s%s", wrong[i].command == SETTINGS_FOR_STATUS ? "" : REQUIRED,
                 wrong[i].arguments);
        if (read_arguments(wrong[i].command, arguments, "", &err))
            fail_msg("%s was taken", wrong[i].arguments);
        if (strcmp(err.text, wrong[i].message) != 0)
            fail_msg("%s says \"%s\"", wrong[i].arguments, err.text);
        assert_int_equal(err.exit, USHER_EXIT_USAGE);
    }
}

static unsigned lines_of(const char *text)
{
    unsigned lines = 1;
    for (; *text != '\0'; text++)
        lines += *text == '\n';
    return lines;
}

static void all_invalid_inputs_are_reported_at_once(void **state)
{
    struct usher_error err;

    (void)state;
    assert_false(read_arguments(SETTINGS_FOR_INIT, "", "", &err));
    assert_ptr_equal(strstr(err.text, "--peer-url is missing"), err.text);
    assert_ptr_equal(strstr(err.text, "\n--endpoints is missing"), strchr(err.text, '\n'));
    assert_ptr_equal(strrchr(err.text, '\n'), strchr(err.text, '\n'));
    assert_non_null(strchr(err.text, '\n'));
    assert_false(read_arguments(
        SETTINGS_FOR_INIT,
        "-q --bogus --peer-url=x --client-url=y --data-dir=d --wal-dir=w --endpoints=e --local-endpoint=l "
        "--bootstrap=b "
        "--set-record=s --expect-cluster-id=z --leave=l --leave-timeout=1 --rejoin=r --stale-data=s --lost-data=l "
        "--unreadable-data=u --keep-archives=k --promote-samples=p --timeout=t --render-config=r --log-format=f "
        "--log-level=l --cert=/c --name=a=b stray",
        "", &err));
    assert_int_equal(lines_of(err.text), 26);
    assert_null(strstr(err.text, "is missing")); /* an invalid setting is not also reported as missing */
    assert_null(strstr(err.text, "and more"));
}

static void a_truncated_error_list_ends_with_a_complete_line(void **state)
{
    char arguments[4096] = REQUIRED;
    struct usher_error err;

    (void)state;
    for (int i = 0; i < 48; i++) {
        size_t used = strlen(arguments);
        snprintf(arguments + used, sizeof arguments - used, " --%060d", i);
    }
    assert_false(read_arguments(SETTINGS_FOR_INIT, arguments, "", &err));
    assert_true(strlen(err.text) < sizeof err.text);
    assert_string_equal(strrchr(err.text, '\n') + 1, "(and more)");
    memset(arguments, 0, sizeof arguments);
    memset(arguments + snprintf(arguments, sizeof arguments, "%s--timeout=", REQUIRED), 'x', 2000);
    assert_false(read_arguments(SETTINGS_FOR_INIT, arguments, "", &err));
    assert_true(strlen(err.text) < 250 && strstr(err.text, "xxx...\": expected") != NULL);
}

static void a_misspelled_variable_is_detected(void **state)
{
    static const char *const others[] = {"USHER_BOOTSTRAP=never", "USHER_KEEP=1", "USHER_PORT=tcp://10.0.0.1:80",
                                         "USHER_SERVICE_HOST=x",  "USHER_",       "ETCD_NAM=a",
                                         "USHER_USERS_AND_MORE=x"};
    char meant[64];

    (void)state;
    assert_true(settings_is_typo("USHER_BOOSTRAP=never", meant));
    assert_string_equal(meant, "USHER_BOOTSTRAP");
    assert_true(settings_is_typo("USHER_ENDPOINT", meant));
    assert_string_equal(meant, "USHER_ENDPOINTS");
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (settings_is_typo(others[i], meant))
            fail_msg("%s: %s", others[i], meant);
}

static void secrets_are_not_echoed(void **state)
{
    static char password[2000];
    static char name[] = "init", *argv[] = {name, NULL};
    char *environment[] = {password, NULL};
    char arguments[1024];
    struct usher_error err;

    (void)state;
    snprintf(arguments, sizeof arguments, "%s--user=root:%0300d", REQUIRED, 7);
    assert_false(read_arguments(SETTINGS_FOR_INIT, arguments, "", &err));
    assert_non_null(strstr(err.text, "--user: invalid value \"...\": expected at most 255 bytes\n"));
    assert_null(strstr(err.text, "0007"));
    memset(password, 's', sizeof password - 1);
    memcpy(password, "ETCDCTL_PASSWORD=", 17);
    assert_false(settings_read(SETTINGS_FOR_INIT, 1, argv, environment, &settings, &err));
    assert_non_null(strstr(err.text, "ETCDCTL_PASSWORD: invalid value \"...\": expected at most 255 bytes"));
    assert_null(strstr(err.text, "sss"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_invalid_input_has_its_exact_message),
        cmocka_unit_test(all_invalid_inputs_are_reported_at_once),
        cmocka_unit_test(a_truncated_error_list_ends_with_a_complete_line),
        cmocka_unit_test(a_misspelled_variable_is_detected),
        cmocka_unit_test(secrets_are_not_echoed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
