/*
 * Reconciles etcd's settings with the plan. --initial-cluster, its state and its token are replaced if they are flags,
 * else set as variables (never both, which is fatal in etcd). The name, directories and URLs must match the plan, or
 * the decision was about a different member. The quota must allow the cluster to keep writing.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/cluster/etcd_flags.h"

/*
 * True if argv[at] is the flag, as "--flag=v", "-flag=v" or "--flag" "v". Then *out_value points to the value, and
 * *out_span is the number of arguments.
 */
static bool is_flag(char **argv, size_t at, const char *flag, const char **out_value, size_t *out_span)
{
    const char *word = argv[at];
    size_t length = strlen(flag);

    if (word[0] != '-')
        return false;
    word += word[1] == '-' ? 2 : 1;
    if (strncmp(word, flag, length) != 0)
        return false;
    if (word[length] == '=') {
        *out_value = word + length + 1;
        *out_span = 1;
        return true;
    }
    if (word[length] != '\0' || argv[at + 1] == NULL)
        return false;
    *out_value = argv[at + 1];
    *out_span = 2;
    return true;
}

const char *etcd_says(char **argv, const char *flag, const char *variable)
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

/* Strings built here live until exec, in a fixed-size arena instead of malloc. */
static _Alignas(16) char arena[4 * LAUNCH_FILE_BYTES];
static size_t arena_used;

static void *take(size_t bytes)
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
    const char *const parts[] = {a, b, c};
    char *out = take(strlen(a) + strlen(b) + strlen(c) + 1), *at = out;

    if (out == NULL)
        return NULL;
    for (size_t i = 0; i < 3; i++) {
        size_t length = strlen(parts[i]);
        memcpy(at, parts[i], length);
        at += length;
    }
    *at = '\0';
    return out;
}

bool replace_setting(char **argv, const struct etcd_setting *one)
{
    bool is_in_argv = false;
    const char *value;
    size_t span;

    for (size_t i = 1; argv[i] != NULL; i++) {
        if (!is_flag(argv, i, one->flag, &value, &span))
            continue;
        is_in_argv = true;
        if (span == 1)
            argv[i] = join3("--", one->flag, "=");
        if (argv[i] != NULL && span == 1)
            argv[i] = join3(argv[i], one->value, "");
        else if (span == 2)
            argv[i + 1] = join3(one->value, "", "");
        if (argv[i] == NULL || (span == 2 && argv[i + 1] == NULL))
            return false;
    }
    return (is_in_argv ? unsetenv(one->variable) : setenv(one->variable, one->value, 1)) == 0;
}

/* Compares URL lists, ignoring order and trailing slashes. */
static bool same_urls(const char *a, const char *b)
{
    for (int turn = 0; turn < 2; turn++) {
        const char *rest = turn == 0 ? a : b, *other = turn == 0 ? b : a;
        while (*rest != '\0') {
            size_t length = strcspn(rest, ",");
            size_t bare = length > 0 && rest[length - 1] == '/' ? length - 1 : length;
            bool is_found = false;
            for (const char *at = other; *at != '\0';) {
                size_t other_length = strcspn(at, ",");
                size_t other_bare = other_length > 0 && at[other_length - 1] == '/' ? other_length - 1 : other_length;
                is_found |= bare == other_bare && strncmp(rest, at, bare) == 0;
                at += other_length + (at[other_length] == ',' ? 1 : 0);
            }
            if (!is_found)
                return false;
            rest += length + (rest[length] == ',' ? 1 : 0);
        }
    }
    return true;
}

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

static bool compare(char **argv, const char *flag, const char *variable, const char *planned,
                    bool (*same)(const char *, const char *))
{
    const char *said = etcd_says(argv, flag, variable);

    if (said == NULL) /* etcd's default would differ from the plan */
        return planned[0] == '\0' || setenv(variable, planned, 1) == 0;
    if (planned[0] != '\0' ? same(said, planned) : strcmp(flag, "advertise-client-urls") == 0)
        return true;
    say("refused: etcd's --", flag, " does not match the start plan. Seen: etcd has \"", said,
        "\", and the plan has \"", planned,
        "\". Next: give etcd and the agent the same value; otherwise the plan describes a different member", END);
    return false;
}

/*
 * A quota below the database size raises the NOSPACE alarm at the first entry that this etcd applies, and then all
 * members reject writes. A NULL `actual` means that the quota is not set. That is 2 GiB if `is_complete` says that we
 * see all of etcd's settings; a script may add more.
 */
static bool fits_quota(const struct launch_plan *plan, const char *said, bool is_all)
{
    struct etcd_flags flags = {.is_whole = is_all};
    long long database_bytes = read_digits(plan->database_bytes, NULL);
    int64_t quota_bytes;

    if (said != NULL)
        etcd_flags_take(&flags, "--quota-backend-bytes", said);
    quota_bytes = etcd_flags_quota(&flags);
    if (database_bytes <= 0 || quota_bytes == 0 || quota_bytes > database_bytes)
        return true;
    say("refused: etcd's quota is below the database size, which would stop all writes (NOSPACE). Seen: the database "
        "is ",
        plan->database_bytes, " bytes, and --quota-backend-bytes is ",
        said != NULL && strcmp(said, "0") != 0 ? said : "not set (2 GiB)",
        ". Next: start this etcd with the same quota as the other members", END);
    return false;
}

/* Prints the name without the value, because a discovery token is a secret. */
static bool refuse_misleading(const char *setting, const char *where)
{
    char name[64] = "";

    memcpy(name, setting, strnlen(setting, sizeof name - 1));
    name[strcspn(name, "=")] = '\0';
    say("refused: ", name,
        " would bootstrap or discover a cluster outside the start plan, or start no member. Next: remove it from "
        "etcd's ",
        where, END);
    return false;
}

static bool refuse_forbidden(char **argv)
{
    const char *config = etcd_says(argv, "config-file", "ETCD_CONFIG_FILE");

    for (size_t i = 1; argv[i] != NULL; i++)
        if (etcd_flag_misleads(argv[i], argv[i + 1]))
            return refuse_misleading(argv[i], "flags");
    for (char **variable = environ; *variable != NULL; variable++)
        if (etcd_variable_misleads(*variable))
            return refuse_misleading(*variable, "environment");
    if (config != NULL && !etcd_config_is_planned(config, plan_directory())) {
        say("refused: with --config-file, etcd ignores all flags and environment variables. Seen: ", config,
            ". Next: use ", plan_directory(), "/" ETCD_CONFIG_NAME " (init --render-config), or flags", END);
        return false;
    }
    return true;
}

/* Returns the index of the script in `sh -c '...'`, or 0 if argv is no such call. */
static size_t script_index(char **argv)
{
    const char *program = strrchr(argv[0], '/') != NULL ? strrchr(argv[0], '/') + 1 : argv[0];
    static const char *const shells[] = {"sh", "bash", "ash", "dash"};
    bool is_shell = false;

    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++)
        is_shell |= strcmp(program, shells[i]) == 0;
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
static char **literal_words(const char *script)
{
    size_t count = 0, length = strlen(script);
    char *copy = join3(script, "", ""), *at = copy;
    char **words = take((length / 2 + 2) * sizeof *words);

    if (copy == NULL || words == NULL)
        return NULL;
    memset(words, 0, (length / 2 + 2) * sizeof *words);
    if (strpbrk(script, "$`\"'\\*?[]{}()<>|&;~#!") != NULL) {
        say("refused: a shell script with quotes, variables or other shell syntax cannot be rewritten safely. Seen: ",
            script, " . Next: call etcd without a shell: etcd-usher-exec -- etcd FLAGS...", END);
        return NULL;
    }
    while (*at != '\0') {
        at += strspn(at, " \t\n");
        if (*at == '\0')
            break;
        words[count++] = at;
        at += strcspn(at, " \t\n");
        if (*at != '\0')
            *at++ = '\0';
    }
    if (count > 0 && strcmp(words[0], "exec") == 0)
        words++;
    return words;
}

const char *program_of(char **argv)
{
    static char program[4096];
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

static char *join_words(char **words)
{
    char *script = join3("exec", "", "");

    for (size_t i = 0; words[i] != NULL && script != NULL; i++)
        script = join3(script, " ", words[i]);
    return script;
}

bool rewrite_words(const struct launch_plan *plan, char **argv)
{
    const struct etcd_setting all[] = {
        {"initial-cluster", "ETCD_INITIAL_CLUSTER", plan->initial_cluster},
        {"initial-cluster-state", "ETCD_INITIAL_CLUSTER_STATE", plan->initial_cluster_state},
        {"initial-cluster-token", "ETCD_INITIAL_CLUSTER_TOKEN", plan->token},
    };

    if (!refuse_forbidden(argv))
        return false;
    if (etcd_says(argv, "config-file", "ETCD_CONFIG_FILE") != NULL) /* our own etcd.json has all settings */
        return plan->quota_bytes[0] == '\0' || fits_quota(plan, plan->quota_bytes, true);
    if (!compare(argv, "name", "ETCD_NAME", plan->name, same_text) ||
        !compare(argv, "data-dir", "ETCD_DATA_DIR", plan->data_dir, same_path) ||
        !compare(argv, "wal-dir", "ETCD_WAL_DIR", plan->wal_dir, same_path) ||
        !compare(argv, "initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", plan->peer_urls, same_urls) ||
        !compare(argv, "advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", plan->client_urls, same_urls) ||
        !fits_quota(plan, etcd_says(argv, etcd_flag_name(FLAG_QUOTA), "ETCD_QUOTA_BACKEND_BYTES"), is_etcd(argv[0])))
        return false;
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (!replace_setting(argv, &all[i])) {
            say("out of memory", END);
            return false;
        }
    return true;
}

char **words_of(char **argv)
{
    size_t script = script_index(argv);
    char **words = script == 0 ? argv : literal_words(argv[script]);

    return words != NULL && words[0] != NULL ? words : NULL;
}

bool rewrite_for_plan(const struct launch_plan *plan, char **argv)
{
    size_t script = script_index(argv);
    char **words = words_of(argv);

    if (words == NULL || !rewrite_words(plan, words))
        return false;
    if (script == 0)
        return true;
    argv[script] = join_words(words);
    return argv[script] != NULL;
}
