/* Rewrites etcd's settings for a trial, so that no client and no peer can reach it. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "trial.h"
#include "usher/cluster/etcd_flags.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/net/url.h"

enum trial_setup {
    TRIAL_NOT_POSSIBLE = 0, /* a limit of the launcher, which says nothing about etcd */
    TRIAL_READY,
    TRIAL_CANNOT_START, /* a listen address is unusable; the reason was printed */
};

enum { HOST_BYTES = 128, ADDRESSES_MAX = 64 };

struct listeners {
    size_t count;
    const char *addresses[ADDRESSES_MAX]; /* the distinct HOST:PORT of all listen URLs so far */
    const char *port;                     /* ":PORT" of their replacements */
    bool reuses_ports;                    /* --socket-reuse-port */
};

/* Parses "HOST:PORT". False if the host is neither an IP address nor localhost, which etcd rejects too. */
static bool read_address(const char *host, struct sockaddr_storage *out, socklen_t *out_length)
{
    struct url_parts parts = url_split(host);
    struct sockaddr_in *four = (struct sockaddr_in *)out;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)out;
    in_port_t port = htons(url_port(host));
    char text[HOST_BYTES];

    if (!parts.has_port || !url_span_copy(parts.host, text, sizeof text))
        return false;
    *out = (struct sockaddr_storage){0};
    if (parts.is_bracketed) {
        *six = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = port};
        *out_length = sizeof *six;
        return inet_pton(AF_INET6, text, &six->sin6_addr) == 1;
    }
    *four = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = port};
    *out_length = sizeof *four;
    return inet_pton(AF_INET, strcmp(text, "localhost") == 0 ? "127.0.0.1" : text, &four->sin_addr) == 1;
}

static bool can_bind(const struct listeners *listeners, const char *url, const char *host, const char *flag)
{
    struct sockaddr_storage address;
    socklen_t address_length;
    int fd, one = 1, problem = 0;

    if (!read_address(host, &address, &address_length)) {
        if (strchr(host, '%') != NULL) /* an IPv6 address with a zone is not checked */
            return true;
        print_message("expected IP in URL for binding (", url, ") of --", flag, END);
        return false;
    }
    fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
        (!listeners->reuses_ports || setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof one) == 0) &&
        bind(fd, (const struct sockaddr *)&address, address_length) != 0)
        problem = errno;
    close(fd);
    if (problem == 0)
        return true;
    print_message("cannot listen on ", url, " of --", flag, ": ", strerror(problem), END);
    return false;
}

/* etcd identifies a listener by the text of its address, and rejects some combinations on one address (gRPC and HTTP,
 * for example). So equal addresses stay equal, and different ones stay different: the n-th becomes 127.0.0.n. NULL if
 * there are too many. */
static const char *loopback_for(struct listeners *listeners, const char *host)
{
    size_t index = 0;
    char digits[NUMBER_TEXT_BYTES];

    while (index < listeners->count && strcmp(listeners->addresses[index], host) != 0)
        index++;
    if (index == ADDRESSES_MAX)
        return NULL;
    if (index == listeners->count)
        listeners->addresses[listeners->count++] = host;
    return join3("127.0.0.", format_number((long long)index + 1, digits), listeners->port);
}

/* The replacement for one listen URL. A malformed URL is returned unchanged, so that etcd reports the error. */
static enum trial_setup move_url(struct listeners *listeners, char *url, const char *flag, const char **out_url)
{
    struct url_parts parts = url_split(url);
    bool is_plain = url_span_is(parts.scheme, "http") || url_span_is(parts.scheme, "unix");
    bool is_unix = url_span_is(parts.scheme, "unix") || url_span_is(parts.scheme, "unixs");
    bool is_http = url_span_is(parts.scheme, "http") || url_span_is(parts.scheme, "https");
    const char *host = parts.authority.start, *loopback; /* includes the path of a Unix socket */

    *out_url = url;
    if (!is_unix && (!is_http || parts.path[0] != '\0'))
        return TRIAL_READY;
    if (is_http && !can_bind(listeners, url, host, flag))
        return TRIAL_CANNOT_START;
    loopback = loopback_for(listeners, host);
    *out_url = loopback != NULL ? join3(is_plain ? "http://" : "https://", loopback, "") : NULL;
    return *out_url != NULL ? TRIAL_READY : TRIAL_NOT_POSSIBLE;
}

/* etcd exits if a setting is given both as a flag and as a variable. The trial has to fail in the same way. */
static bool override(char **args, const struct etcd_setting *setting)
{
    const char *variable = getenv(setting->variable);
    bool was_set = variable != NULL && variable[0] != '\0';

    return setting->value != NULL && replace_setting(args, setting) &&
           (!was_set || setenv(setting->variable, setting->value, 1) == 0);
}

/* etcd ignores blanks around each URL of a list. */
static char *trim(char *text)
{
    size_t length = strlen(text);

    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        text[--length] = '\0';
    return text + strspn(text, " \t\r\n");
}

/* `setting->value` is etcd's default; "" = none. Default ports are not checked: `ask-version` may lack the flags. */
static enum trial_setup move_listeners(struct listeners *listeners, char **args, const struct etcd_setting *setting)
{
    const char *urls = etcd_setting_value(args, setting->flag, setting->variable), *moved = "";
    char *rest;

    if (urls == NULL && setting->value[0] != '\0') {
        const char *loopback = loopback_for(listeners, setting->value);
        moved = loopback != NULL ? join3("http://", loopback, "") : NULL;
    } else if (urls == NULL || urls[0] == '\0') {
        return TRIAL_READY;
    } else if ((rest = join3(urls, "", "")) == NULL) {
        return TRIAL_NOT_POSSIBLE;
    } else {
        while (rest != NULL && moved != NULL) {
            const char *url;
            enum trial_setup setup = move_url(listeners, trim(strsep(&rest, ",")), setting->flag, &url);
            if (setup != TRIAL_READY)
                return setup;
            moved = join3(moved, url, rest != NULL ? "," : "");
        }
    }
    return override(args, &(struct etcd_setting){setting->flag, setting->variable, moved}) ? TRIAL_READY
                                                                                           : TRIAL_NOT_POSSIBLE;
}

/* Its value is not parsed: a check that is too lenient cannot refuse a working etcd. */
static bool mentions_reuse_port(char **args)
{
    for (size_t i = 1; args[i] != NULL; i++)
        if (strstr(args[i], "-socket-reuse-port") != NULL)
            return true;
    return getenv("ETCD_SOCKET_REUSE_PORT") != NULL;
}

static bool add_client_url(char **args, const char *url)
{
    struct etcd_setting listen = {"listen-client-urls", "ETCD_LISTEN_CLIENT_URLS", url};
    const char *urls = etcd_setting_value(args, listen.flag, listen.variable);

    if (url != NULL && urls != NULL && urls[0] != '\0')
        listen.value = join3(urls, ",", url);
    return override(args, &listen);
}

/* Returns 0 for a value that is not a plain number. */
static long long milliseconds_of(char **args, const struct etcd_setting *setting, long long default_ms)
{
    const char *text = etcd_setting_value(args, setting->flag, setting->variable), *end;
    long long ms = text != NULL ? read_digits(text, &end) : default_ms;

    return text == NULL || (text[0] != '0' && *end == '\0') ? ms : 0;
}

/* A single member waits up to one election timeout before it elects itself. Timeouts that etcd would reject are kept,
 * so that the trial fails with its error. */
static bool shorten_election(char **args)
{
    enum { HEARTBEAT_DEFAULT_MS = 100, ELECTION_DEFAULT_MS = 1000, ELECTION_MAX_MS = 50000, HEARTBEATS_MIN = 5 };
    static const struct etcd_setting heartbeat = {"heartbeat-interval", "ETCD_HEARTBEAT_INTERVAL", "10"};
    static const struct etcd_setting election = {"election-timeout", "ETCD_ELECTION_TIMEOUT", "50"};
    long long heartbeat_ms = milliseconds_of(args, &heartbeat, HEARTBEAT_DEFAULT_MS);
    long long election_ms = milliseconds_of(args, &election, ELECTION_DEFAULT_MS);

    if (heartbeat_ms == 0 || election_ms > ELECTION_MAX_MS || election_ms < HEARTBEATS_MIN * heartbeat_ms)
        return true;
    return override(args, &heartbeat) && override(args, &election);
}

/* No peer reaches etcd's default peer listener. One that is set to localhost may be behind a proxy, and is accepted.
 * If no listener is set at all, `ask-version` may lack etcd's flags. */
static bool check_peer_listener(const struct launch_plan *plan, char **args)
{
    if (plan->peer_urls[0] == '\0' || url_is_host_local(plan->peer_urls) ||
        etcd_setting_value(args, "listen-peer-urls", "ETCD_LISTEN_PEER_URLS") != NULL ||
        etcd_setting_value(args, "listen-client-urls", "ETCD_LISTEN_CLIENT_URLS") == NULL)
        return true;
    print_message(
        "--listen-peer-urls (ETCD_LISTEN_PEER_URLS) is not set, so etcd would listen only on localhost:2380, ",
        "and no member could reach it at ", plan->peer_urls, END);
    return false;
}

/* Makes etcd a single member, in temporary directories, on loopback ports. All other settings are kept,
 * because any of them may prevent the start. The real ports are only bound and released. */
static enum trial_setup rewrite_for_trial(const struct launch_plan *plan, char **args, const struct trial_place *place)
{
    static const char nowhere[] = "http://127.0.0.1:1"; /* appears only in its own member list, and is never dialed */
    static const struct etcd_setting listen_flags[] = {
        {"listen-peer-urls", "ETCD_LISTEN_PEER_URLS", "localhost:2380"},
        {"listen-client-urls", "ETCD_LISTEN_CLIENT_URLS", "localhost:2379"},
        {"listen-client-http-urls", "ETCD_LISTEN_CLIENT_HTTP_URLS", ""},
        {"listen-metrics-urls", "ETCD_LISTEN_METRICS_URLS", ""},
    };
    bool advertises_clients = etcd_setting_value(args, "advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS") != NULL ||
                              etcd_setting_value(args, "listen-client-urls", "ETCD_LISTEN_CLIENT_URLS") == NULL;
    const struct etcd_setting all[] = {
        {"data-dir", "ETCD_DATA_DIR", place->data_dir},
        {"initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", nowhere},
        {"initial-cluster", "ETCD_INITIAL_CLUSTER", join3(plan->name, "=", nowhere)},
        {"initial-cluster-state", "ETCD_INITIAL_CLUSTER_STATE", place->has_data ? "existing" : "new"},
        {"initial-cluster-token", "ETCD_INITIAL_CLUSTER_TOKEN", "etcd-usher-trial"},
        {"wal-dir", "ETCD_WAL_DIR", plan->wal_dir[0] != '\0' ? place->wal_dir : ""},
        {"advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", advertises_clients ? nowhere : ""},
    };
    struct listeners listeners = {.reuses_ports = mentions_reuse_port(args),
                                  .port = join3(":", place->port != NULL ? place->port : "0", "")};
    enum trial_setup setup = listeners.port != NULL ? TRIAL_READY : TRIAL_NOT_POSSIBLE;

    if (!place->has_data && !check_peer_listener(plan, args))
        return TRIAL_CANNOT_START;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (all[i].value == NULL || (all[i].value[0] != '\0' && !override(args, &all[i])))
            return TRIAL_NOT_POSSIBLE;
    if (!place->has_data && !shorten_election(args))
        return TRIAL_NOT_POSSIBLE;
    for (size_t i = 0; i < sizeof listen_flags / sizeof listen_flags[0] && setup == TRIAL_READY; i++)
        setup = move_listeners(&listeners, args, &listen_flags[i]);
    if (setup == TRIAL_READY && place->port != NULL &&
        !add_client_url(args, join3(place->client_scheme, "://" TRIAL_CLIENT_HOST, listeners.port)))
        return TRIAL_NOT_POSSIBLE;
    return setup;
}

static bool unset_etcd_variables(void)
{
    for (size_t i = 0; environ[i] != NULL;) {
        char *name;
        if (strncmp(environ[i], "ETCD_", 5) != 0 || strchr(environ[i], '=') == NULL) {
            i++;
            continue;
        }
        name = join3(environ[i], "", "");
        if (name == NULL)
            return false;
        name[strcspn(name, "=")] = '\0';
        if (unsetenv(name) != 0)
            return false;
    }
    return true;
}

/* Replaces all ETCD_* variables with those from which the agent will render the config file. False if it has not
 * published them. */
static bool load_config_variables(void)
{
    static char text[LAUNCH_FILE_BYTES + 1]; /* putenv() keeps pointers into it */
    ssize_t length = read_in_plan_directory(ETCD_CONFIG_VARIABLES_FILE, text);

    if (length < 0 || length == LAUNCH_FILE_BYTES || !unset_etcd_variables())
        return false;
    for (char *variable = text; variable < text + length; variable += strlen(variable) + 1)
        if (putenv(variable) != 0)
            return false;
    return true;
}

/* With a config file etcd ignores its flags and variables. The file does not exist before the member is added, so the
 * trial uses the variables that it will be rendered from. Before `init` there is no plan, and those are our own, since
 * both run in one unit. */
static bool use_config_variables(const struct launch_plan *plan, char **args)
{
    args[1] = NULL;
    return (plan->state[0] == '\0' || load_config_variables()) && unsetenv("ETCD_CONFIG_FILE") == 0;
}

char **isolate_etcd(const struct launch_plan *plan, char **argv, const struct trial_place *place, int *out_exit)
{
    char **args = etcd_args_of(argv);
    const char *config = args != NULL ? etcd_config_file(args) : NULL;
    bool has_planned_config = config != NULL && etcd_config_is_planned(config, plan_directory());
    enum trial_setup setup;

    *out_exit = EXIT_CANNOT_TRY;
    if (has_planned_config && !use_config_variables(plan, args))
        return NULL;
    *out_exit = has_planned_config ? EXIT_FAILED : EXIT_REFUSED; /* the agent's variables can change while we wait */
    if (args == NULL || !rewrite_args(plan, args))
        return NULL;
    setup = rewrite_for_trial(plan, args, place);
    *out_exit = setup == TRIAL_CANNOT_START ? EXIT_FAILED : EXIT_CANNOT_TRY;
    return setup == TRIAL_READY ? args : NULL;
}
