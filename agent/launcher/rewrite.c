/* Reconciles etcd's settings with the plan. --initial-cluster, its state and its token are replaced if they are flags,
 * else set as variables (never both, which is fatal in etcd). The name, directories and URLs must match the plan, or
 * the decision was about a different member. The quota must allow the cluster to keep writing. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/cluster/etcd_flags.h"

/* True if argv[at] is the flag, as "--flag=v", "-flag=v" or "--flag" "v". Then *out_value points to the value, and
 * *out_span is the number of arguments. */
static bool is_flag(char **argv, size_t at, const char *flag, const char **out_value, size_t *out_span)
{
    const char *arg = argv[at];
    size_t length = strlen(flag);

    if (arg[0] != '-')
        return false;
    arg += arg[1] == '-' ? 2 : 1;
    if (strncmp(arg, flag, length) != 0)
        return false;
    if (arg[length] == '=') {
        *out_value = arg + length + 1;
        *out_span = 1;
        return true;
    }
    if (arg[length] != '\0' || argv[at + 1] == NULL)
        return false;
    *out_value = argv[at + 1];
    *out_span = 2;
    return true;
}

const char *etcd_setting_value(char **argv, const char *flag, const char *variable)
{
    const char *found = NULL, *value;
    size_t span;

    for (size_t i = 1; argv[i] != NULL; i++)
        if (is_flag(argv, i, flag, &value, &span))
            found = value;
    if (found != NULL)
        return found;
    value = getenv(variable);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *etcd_config_file(char **argv) { return etcd_setting_value(argv, "config-file", "ETCD_CONFIG_FILE"); }

const char *etcd_quota(char **argv)
{
    return etcd_setting_value(argv, etcd_flag_name(FLAG_QUOTA), "ETCD_QUOTA_BACKEND_BYTES");
}

/* Strings built here live until exec, in a fixed-size arena instead of malloc. */
static _Alignas(16) char arena[4 * LAUNCH_FILE_BYTES];
static size_t arena_used;

static void *arena_alloc(size_t bytes)
{
    void *out = arena + arena_used;

    bytes = (bytes + 15) / 16 * 16;
    if (bytes > sizeof arena - arena_used)
        return NULL;
    arena_used += bytes;
    return out;
}

char *join3(const char *a, const char *b, const char *c)
{
    size_t bytes = strlen(a) + strlen(b) + strlen(c) + 1;
    char *out = arena_alloc(bytes);

    return out != NULL && concatenate(out, bytes, a, b, c, END) ? out : NULL;
}

bool replace_setting(char **args, const struct etcd_setting *setting)
{
    bool is_in_argv = false;
    const char *value;
    size_t span;

    for (size_t i = 1; args[i] != NULL; i++) {
        if (!is_flag(args, i, setting->flag, &value, &span))
            continue;
        is_in_argv = true;
        if (span == 1)
            args[i] = join3("--", setting->flag, "=");
        if (args[i] != NULL && span == 1)
            args[i] = join3(args[i], setting->value, "");
        else if (span == 2)
            args[i + 1] = join3(setting->value, "", "");
        if (args[i] == NULL || (span == 2 && args[i + 1] == NULL))
            return false;
    }
    return (is_in_argv ? unsetenv(setting->variable) : setenv(setting->variable, setting->value, 1)) == 0;
}

/* Advances past the next URL of a comma-separated list. Returns its length without a trailing slash. */
static size_t next_url(const char **list)
{
    const char *url = *list;
    size_t length = strcspn(url, ",");

    *list += length + (url[length] == ',' ? 1 : 0);
    return length > 0 && url[length - 1] == '/' ? length - 1 : length;
}

static bool contains_all_urls(const char *list, const char *wanted)
{
    while (*wanted != '\0') {
        const char *url = wanted;
        size_t length = next_url(&wanted);
        bool is_found = false;

        for (const char *rest = list; *rest != '\0' && !is_found;) {
            const char *candidate = rest;
            is_found = next_url(&rest) == length && strncmp(candidate, url, length) == 0;
        }
        if (!is_found)
            return false;
    }
    return true;
}

/* Compares URL lists, ignoring order and trailing slashes. */
static bool same_urls(const char *a, const char *b) { return contains_all_urls(a, b) && contains_all_urls(b, a); }

static bool same_path(const char *a, const char *b)
{
    size_t length_a = strlen(a), length_b = strlen(b);

    while (length_a > 1 && a[length_a - 1] == '/')
        length_a--;
    while (length_b > 1 && b[length_b - 1] == '/')
        length_b--;
    return length_a == length_b && strncmp(a, b, length_a) == 0;
}

static bool same_text(const char *a, const char *b) { return strcmp(a, b) == 0; }

static bool match_setting(char **argv, const char *flag, const char *variable, const char *planned,
                          bool (*same)(const char *, const char *))
{
    const char *actual = etcd_setting_value(argv, flag, variable);

    if (actual == NULL) /* etcd's default would differ from the plan */
        return planned[0] == '\0' || setenv(variable, planned, 1) == 0;
    if (planned[0] != '\0' ? same(actual, planned) : strcmp(flag, "advertise-client-urls") == 0)
        return true;
    print_message("refused: etcd's --", flag, " does not match the start plan. Seen: etcd has \"", actual,
                  "\", and the plan has \"", planned,
                  "\". Next: give etcd and the agent the same value; otherwise the plan describes a different member",
                  END);
    return false;
}

/* A quota below the database size raises the NOSPACE alarm at the first entry that this etcd applies, and then all
 * members reject writes. A NULL `actual` means that the quota is not set. That is 2 GiB if `is_complete` says that we
 * see all of etcd's settings; a script may add more. */
static bool fits_quota(const struct launch_plan *plan, const char *actual, bool is_complete)
{
    struct etcd_flags flags = {.is_whole = is_complete};
    long long database_bytes = read_digits(plan->database_bytes, NULL);
    int64_t quota_bytes;

    if (actual != NULL)
        etcd_flags_parse_argument(&flags, "--quota-backend-bytes", actual);
    quota_bytes = etcd_flags_quota(&flags);
    if (database_bytes <= 0 || quota_bytes == 0 || quota_bytes > database_bytes)
        return true;
    print_message("refused: etcd's quota is below the database size, which would stop all writes (NOSPACE)",
                  ". Seen: the database is ", plan->database_bytes, " bytes, and --quota-backend-bytes is ",
                  actual != NULL && strcmp(actual, "0") != 0 ? actual : "not set (2 GiB)",
                  ". Next: start this etcd with the same quota as the other members", END);
    return false;
}

/* Prints the name without the value, because a discovery token is a secret. */
static bool refuse_override(const char *setting, const char *where)
{
    char name[64] = "";

    memcpy(name, setting, strnlen(setting, sizeof name - 1));
    name[strcspn(name, "=")] = '\0';
    print_message("refused: ", name,
                  " would bootstrap or discover a cluster outside the start plan, or start no member",
                  ". Next: remove it from etcd's ", where, END);
    return false;
}

static bool check_no_overrides(char **argv)
{
    const char *config = etcd_config_file(argv);

    for (size_t i = 1; argv[i] != NULL; i++)
        if (etcd_flag_overrides_plan(argv[i], argv[i + 1]))
            return refuse_override(argv[i], "flags");
    for (char **variable = environ; *variable != NULL; variable++)
        if (etcd_variable_overrides_plan(*variable))
            return refuse_override(*variable, "environment");
    if (config != NULL && !etcd_config_is_planned(config, plan_directory())) {
        print_message("refused: with --config-file, etcd ignores all flags and environment variables. Seen: ", config,
                      ". Next: use ", plan_directory(), "/" ETCD_CONFIG_NAME " (init --render-config), or flags", END);
        return false;
    }
    return true;
}

/* Returns the index of the script in `sh -c '...'`, or 0 if argv is no such call. */
static size_t script_index(char **argv)
{
    static const char *const shells[] = {"sh", "bash", "ash", "dash"};
    bool is_shell = false;

    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++)
        is_shell |= strcmp(base_name(argv[0]), shells[i]) == 0;
    for (size_t i = 1; is_shell && argv[i] != NULL; i++) {
        size_t length = strlen(argv[i]);
        if (argv[i][0] != '-')
            return 0;
        if (argv[i][1] != '-' && length > 1 && argv[i][length - 1] == 'c' && argv[i + 1] != NULL)
            return i + 1;
    }
    return 0;
}

/* Splits a script of literal words into an argv. If it has any shell syntax, prints a refusal and returns NULL. */
static char **split_literal_script(const char *script)
{
    size_t count = 0, length = strlen(script);
    char *rest = join3(script, "", "");
    char **args = arena_alloc((length / 2 + 2) * sizeof *args);

    if (rest == NULL || args == NULL)
        return NULL;
    memset(args, 0, (length / 2 + 2) * sizeof *args);
    if (strpbrk(script, "$`\"'\\*?[]{}()<>|&;~#!") != NULL) {
        print_message(
            "refused: a shell script with quotes, variables or other shell syntax cannot be rewritten safely. Seen: ",
            script, " . Next: call etcd without a shell: etcd-usher-exec -- etcd FLAGS...", END);
        return NULL;
    }
    for (char *word; (word = strsep(&rest, " \t\n")) != NULL;)
        if (word[0] != '\0')
            args[count++] = word;
    if (count > 0 && strcmp(args[0], "exec") == 0)
        args++;
    return args;
}

const char *program_of(char **argv)
{
    static char program[PATH_TEXT_BYTES];
    size_t script = script_index(argv), length;
    const char *at;

    if (script == 0)
        return argv[0];
    at = argv[script] + strspn(argv[script], " \t\n");
    if (strncmp(at, "exec", 4) == 0 && at[4] == ' ')
        at += 4 + strspn(at + 4, " \t\n");
    length = strcspn(at, " \t\n");
    if (length >= sizeof program)
        return NULL;
    memcpy(program, at, length);
    program[length] = '\0';
    return program;
}

static char *join_args(char **args)
{
    char *script = join3("exec", "", "");

    for (size_t i = 0; args[i] != NULL && script != NULL; i++)
        script = join3(script, " ", args[i]);
    return script;
}

/* Bitnami's chart sets this variable for its scripts. etcd logs every unknown ETCD_* variable with its value. */
static void hide_root_password(const char *program)
{
    if (is_etcd(program))
        (void)unsetenv("ETCD_ROOT_PASSWORD"); /* fails only for an invalid name */
}

bool rewrite_args(const struct launch_plan *plan, char **args)
{
    const struct etcd_setting all[] = {
        {"initial-cluster", "ETCD_INITIAL_CLUSTER", plan->initial_cluster},
        {"initial-cluster-state", "ETCD_INITIAL_CLUSTER_STATE", plan->initial_cluster_state},
        {"initial-cluster-token", "ETCD_INITIAL_CLUSTER_TOKEN", plan->token},
    };

    if (!check_no_overrides(args))
        return false;
    hide_root_password(args[0]);
    if (etcd_config_file(args) != NULL) /* our own etcd.json has all settings */
        return plan->quota_bytes[0] == '\0' || fits_quota(plan, plan->quota_bytes, true);
    if (!match_setting(args, "name", "ETCD_NAME", plan->name, same_text) ||
        !match_setting(args, "data-dir", "ETCD_DATA_DIR", plan->data_dir, same_path) ||
        !match_setting(args, "wal-dir", "ETCD_WAL_DIR", plan->wal_dir, same_path) ||
        !match_setting(args, "initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", plan->peer_urls,
                       same_urls) ||
        !match_setting(args, "advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", plan->client_urls, same_urls) ||
        !fits_quota(plan, etcd_quota(args), is_etcd(args[0])))
        return false;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (!replace_setting(args, &all[i])) {
            print_message("out of memory", END);
            return false;
        }
    return true;
}

char **etcd_args_of(char **argv)
{
    size_t script = script_index(argv);
    char **args = script == 0 ? argv : split_literal_script(argv[script]);

    return args != NULL && args[0] != NULL ? args : NULL;
}

bool rewrite_for_plan(const struct launch_plan *plan, char **argv)
{
    size_t script = script_index(argv);
    char **args = etcd_args_of(argv);

    if (args == NULL || !rewrite_args(plan, args))
        return false;
    if (script == 0)
        return true;
    argv[script] = join_args(args);
    return argv[script] != NULL;
}
