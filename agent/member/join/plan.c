#include "usher/member/join/plan.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_settings.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/facts_json.h"
#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"
#include "usher/volume/wal_header.h"

enum { PLAN_FILE_BYTES = 64 * 1024, FACTS_FILE_BYTES = 1024 * 1024, PLAN_MODE = 0640 };
enum { URLS_BYTES = MEMBER_URLS_MAX * URL_BYTES };

const char *plan_dir_path(const struct settings *settings, const char *name, char out[PLAN_PATH_BYTES])
{
    snprintf(out, PLAN_PATH_BYTES, "%s/%s", settings->plan_dir, name);
    return out;
}

static enum text_file_state plan_dir_read(const struct settings *settings, const char *name,
                                          struct bounded_text *out_text)
{
    char path[PLAN_PATH_BYTES];

    return text_file_read(plan_dir_path(settings, name, path), out_text->max_bytes, out_text, NULL);
}

bool plan_dir_read_text(const struct settings *settings, const char *name, char *out, size_t out_bytes)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = out_bytes - 1};
    bool is_read = plan_dir_read(settings, name, &text) == TEXT_FILE_READ;

    snprintf(out, out_bytes, "%s", is_read ? bounded_text_c(&text) : "");
    return is_read;
}

/* Not fsynced: the plan directory lasts only as long as this pod, and init rewrites it after a power failure. */
bool plan_dir_write(const struct settings *settings, const char *name, const char *text, size_t length_bytes,
                    struct usher_error *err)
{
    char path[PLAN_PATH_BYTES];

    return text_file_write(plan_dir_path(settings, name, path), text, length_bytes, PLAN_MODE, false, err);
}

bool plan_dir_remove(const struct settings *settings, const char *name, struct usher_error *err)
{
    char path[PLAN_PATH_BYTES];

    return text_file_remove(plan_dir_path(settings, name, path), err);
}

static const char *join_urls(const struct url_list *urls, char out[URLS_BYTES])
{
    out[0] = '\0';
    for (size_t i = 0; i < urls->count; i++)
        text_append(out, URLS_BYTES, ",", "%s", urls->url[i]);
    return out;
}

/* Replaces line breaks, which would end the value. */
static void add_one_line(struct bounded_text *text, const char *value)
{
    for (; *value != '\0'; value++)
        bounded_text_add(text, *value == '\n' || *value == '\r' ? " " : value, 1);
}

static const char *state_of_cluster(const struct plan *plan)
{
    return plan->is_new && !plan->restores ? "new" : "existing";
}

static void render_restore(struct bounded_text *text, const struct settings *settings, const struct plan *plan)
{
    if (plan->restores)
        bounded_text_printf(text, "\nrestore-from=%s/" RESTORE_SNAPSHOT, settings->data_dir);
    else
        bounded_text_printf(text, "\ntrial-snapshot=%s\ntrial-scheme=%s", plan->trial_snapshot,
                            url_is_https(settings->local_endpoint) ? "https" : "http");
    bounded_text_printf(text, "\nrestore-bump=%llu", (unsigned long long)plan->revision_bump);
    if (plan->snapshot_version[0] != '\0')
        bounded_text_printf(text, "\nrestore-version=%s", plan->snapshot_version);
}

static void render_launch(struct bounded_text *text, const struct settings *settings, const struct plan *plan)
{
    /* a number, or plan_check_etcd_config() would have refused it */
    const char *quota = getenv("ETCD_QUOTA_BACKEND_BYTES");
    bool runs_etcd = plan->state == PLAN_START || plan->trial_snapshot != NULL;
    char urls[URLS_BYTES];

    bounded_text_printf(text, "format=%d\nstate=%s\nreason=%s\nmessage=", plan->restores ? 2 : 1,
                        plan_state_name(plan->state), plan->reason);
    add_one_line(text, plan->message);
    bounded_text_add_c(text, "\n");
    if (runs_etcd)
        bounded_text_printf(text, "initial-cluster=%s\ninitial-cluster-state=%s\ninitial-cluster-token=%s\n",
                            plan->initial_cluster, state_of_cluster(plan), plan->token);
    bounded_text_printf(text, "name=%s\ndata-dir=%s\nwal-dir=%s", settings->join.name, settings->data_dir,
                        settings->wal_dir);
    bounded_text_printf(text, "\ninitial-advertise-peer-urls=%s", join_urls(&settings->join.peer_urls, urls));
    bounded_text_printf(text, "\nadvertise-client-urls=%s", join_urls(&settings->client_urls, urls));
    if (plan->state == PLAN_START && plan->etcd_versions[0] != '\0')
        bounded_text_printf(text, "\netcd-versions=%s", plan->etcd_versions);
    if (plan->database_bytes > 0)
        bounded_text_printf(text, "\ndatabase-bytes=%lld", (long long)plan->database_bytes);
    if (runs_etcd && settings->render_config)
        bounded_text_printf(text, "\nquota-backend-bytes=%s", quota != NULL && quota[0] != '\0' ? quota : "0");
    if (plan->restores || plan->trial_snapshot != NULL)
        render_restore(text, settings, plan);
    bounded_text_add_c(text, "\nend=1\n");
}

/* KEY='value' lines: a single quote inside a value is written as '\'' (systemd and sh read both). */
static void add_env(struct bounded_text *text, const char *key, const char *value)
{
    bounded_text_printf(text, "%s='", key);
    for (; *value != '\0'; value++)
        bounded_text_add(text, *value == '\'' ? "'\\''" : value, *value == '\'' ? 4 : 1);
    bounded_text_add_c(text, "'\n");
}

static void render_env(struct bounded_text *text, const struct settings *settings, const struct plan *plan)
{
    char urls[URLS_BYTES];

    add_env(text, "ETCD_NAME", settings->join.name);
    add_env(text, "ETCD_DATA_DIR", settings->data_dir);
    if (settings->wal_dir[0] != '\0')
        add_env(text, "ETCD_WAL_DIR", settings->wal_dir);
    add_env(text, "ETCD_INITIAL_ADVERTISE_PEER_URLS", join_urls(&settings->join.peer_urls, urls));
    if (settings->client_urls.count > 0)
        add_env(text, "ETCD_ADVERTISE_CLIENT_URLS", join_urls(&settings->client_urls, urls));
    add_env(text, "ETCD_INITIAL_CLUSTER", plan->initial_cluster);
    add_env(text, "ETCD_INITIAL_CLUSTER_STATE", state_of_cluster(plan));
    add_env(text, "ETCD_INITIAL_CLUSTER_TOKEN", plan->token);
}

static bool write_if_changed(const struct settings *settings, const char *name, const struct bounded_text *text,
                             struct usher_error *err)
{
    struct bounded_text old USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};

    if (text->overflowed)
        return usher_error_set(err, "the start plan is longer than %d bytes: %s/%s", PLAN_FILE_BYTES,
                               settings->plan_dir, name);
    if (plan_dir_read(settings, name, &old) == TEXT_FILE_READ && old.length_bytes == text->length_bytes &&
        memcmp(bounded_text_c(&old), bounded_text_c(text), text->length_bytes) == 0)
        return true;
    return plan_dir_write(settings, name, bounded_text_c(text), text->length_bytes, err);
}

static bool write_plan_json(const struct settings *settings, const struct plan *plan, struct usher_error *err)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};
    json_t *root =
        json_pack("{s:i, s:s, s:s, s:o, s:s, s:s, s:s, s:s}", "version", 1, "state", plan_state_name(plan->state),
                  "reason", plan->reason, "message", foreign_text(plan->message), "name", settings->join.name,
                  "initial-cluster", plan->initial_cluster, "initial-cluster-state",
                  plan->state == PLAN_START ? state_of_cluster(plan) : "", "initial-cluster-token", plan->token);
    char *dump = root == NULL ? NULL : json_dumps(root, JSON_INDENT(2));

    json_decref(root);
    if (dump == NULL)
        return usher_error_set(err, "cannot render plan.json");
    bounded_text_printf(&text, "%s\n", dump);
    free(dump);
    return write_if_changed(settings, "plan.json", &text, err);
}

static bool urls_are_lines(const struct url_list *urls)
{
    for (size_t i = 0; i < urls->count; i++)
        if (strpbrk(urls->url[i], "\n\r") != NULL)
            return false;
    return true;
}

/* The launcher and systemd read lines, so a line break in a value would inject another setting. The configuration and
 * etcd's member list are checked earlier for the same reason; this is the final check. */
static bool values_are_lines(const struct settings *settings, const struct plan *plan)
{
    const char *const values[] = {plan->initial_cluster, plan->token, settings->join.name, settings->data_dir,
                                  settings->wal_dir};

    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        if (strpbrk(values[i], "\n\r") != NULL)
            return false;
    return urls_are_lines(&settings->join.peer_urls) && urls_are_lines(&settings->client_urls);
}

bool plan_write(const struct settings *settings, const struct plan *plan, struct usher_error *err)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};
    bool is_written;

    if (!values_are_lines(settings, plan))
        return usher_error_set(
            err, "cannot write the start plan: a value contains a line break and would be read as two settings");
    if (plan->state == PLAN_START) {
        render_env(&text, settings, plan);
        is_written = write_if_changed(settings, "etcd.env", &text, err);
    } else { /* a hold must leave no files to start etcd from */
        is_written = plan_dir_remove(settings, "etcd.env", err) && plan_dir_remove(settings, "etcd.json", err);
    }
    is_written = is_written && write_plan_json(settings, plan, err);
    bounded_text_reset(&text);
    render_launch(&text, settings, plan);
    if (!is_written || !write_if_changed(settings, "launch", &text, err))
        return usher_error_wrap(
            err, "cannot write the start plan in %s (the agent needs write permission there; etcd waits for the plan)",
            settings->plan_dir);
    return true;
}

bool plan_save_facts(const struct settings *settings, const struct join_facts *facts, struct usher_error *err)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = FACTS_FILE_BYTES};

    if (facts_json_write(facts, &text, err) &&
        plan_dir_write(settings, "facts.json", bounded_text_c(&text), text.length_bytes, err))
        return true;
    return usher_error_wrap(err, "cannot write facts.json in %s", settings->plan_dir);
}

/* True if the plan is another member's whose etcd runs: we would overwrite it, and its `leave` would remove us. */
static bool belongs_to_other_member(const struct settings *settings, char out_data_dir[PATH_BYTES])
{
    static const char key[] = "\ndata-dir=";
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};
    const char *at =
        plan_dir_read(settings, "launch", &text) == TEXT_FILE_READ ? strstr(bounded_text_c(&text), key) : NULL;

    if (at == NULL)
        return false;
    snprintf(out_data_dir, PATH_BYTES, "%.*s", (int)strcspn(at + strlen(key), "\n"), at + strlen(key));
    return strcmp(out_data_dir, settings->data_dir) != 0 && !text_file_is_same(out_data_dir, settings->data_dir) &&
           wal_etcd_holds_lock(out_data_dir) == TRI_YES;
}

bool plan_dir_prepare(const struct settings *settings, struct usher_error *err)
{
    char other[PATH_BYTES];

    if ((mkdir(settings->plan_dir, 0755) != 0 && errno != EEXIST) || access(settings->plan_dir, W_OK | X_OK) != 0)
        usher_error_errno(err, errno, "cannot write to --plan-dir=%s, which the agent shares with etcd",
                          settings->plan_dir);
    else if (belongs_to_other_member(settings, other))
        usher_error_set(
            err, "--plan-dir=%s is in use by the member with the data directory %s: give each member its own directory",
            settings->plan_dir, other);
    else
        return true;
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

bool plan_discard(const struct settings *settings, struct usher_error *err)
{
    static const char *const names[] = {"launch", "etcd.env", "etcd.json", "plan.json", "facts.json", "question.json"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (!plan_dir_remove(settings, names[i], err))
            return usher_error_wrap(err, "cannot delete the start plan of a previous run in %s", settings->plan_dir);
    return true;
}

static const char restores[] = "\nrestore-from=";

bool plan_contains(const struct settings *settings, const char *wanted)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};

    return plan_dir_read(settings, "launch", &text) == TEXT_FILE_READ && strstr(bounded_text_c(&text), wanted) != NULL;
}

bool plan_restores(const struct settings *settings) { return plan_contains(settings, restores); }

enum plan_file_state plan_read(const struct settings *settings, enum plan_state *out_state, bool *out_is_new)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = PLAN_FILE_BYTES};
    enum text_file_state state = plan_dir_read(settings, "launch", &text);
    const char *body = bounded_text_c(&text);

    if (state != TEXT_FILE_READ || strstr(body, "\nend=1\n") == NULL)
        return state == TEXT_FILE_ABSENT ? PLAN_FILE_ABSENT : PLAN_FILE_UNREADABLE;
    *out_state = PLAN_UNKNOWN;
    for (enum plan_state candidate = PLAN_START; candidate <= PLAN_REFUSED; candidate++) {
        char line[32];
        snprintf(line, sizeof line, "\nstate=%s\n", plan_state_name(candidate));
        if (strstr(body, line) != NULL)
            *out_state = candidate;
    }
    *out_is_new = strstr(body, "\ninitial-cluster-state=new\n") != NULL || strstr(body, restores) != NULL;
    return PLAN_FILE_READ;
}

static const char *pod_uid(const struct settings *settings)
{
    return settings->pod_uid[0] != '\0' ? settings->pod_uid : "-";
}

bool plan_remember_removed(const struct settings *settings, struct usher_error *err)
{
    char path[PLAN_PATH_BYTES];

    return text_file_write(plan_dir_path(settings, "removed", path), pod_uid(settings), strlen(pod_uid(settings)),
                           PLAN_MODE, true, err);
}

bool plan_was_removed(const struct settings *settings)
{
    char uid[NAME_BYTES + 1];

    return plan_dir_read_text(settings, "removed", uid, sizeof uid) && strcmp(uid, pod_uid(settings)) == 0;
}

/* --render-config: with a config file etcd ignores flags and environment, so a partial one would silently drop TLS.
 * Every ETCD_* variable of this container goes into the file, and one that we cannot write is refused. */

enum { VARIABLE_BYTES = 128, VARIABLES_BYTES = 60 * 1024 };

/* Reports all problems at once. `out_used_or_null` receives the variables put into `root`, each zero-terminated. */
static bool put_environment(json_t *root, const struct settings *settings, char *const environment[],
                            struct bounded_text *out_used_or_null, struct usher_error *err)
{
    struct etcd_version etcd = version_parse(settings->etcd_version);
    char problems[MESSAGE_BYTES] = "";

    for (; *environment != NULL; environment++) {
        const char *equals = strchr(*environment, '=');
        char variable[VARIABLE_BYTES];
        struct usher_error problem = {0};
        enum config_field field;
        if (equals == NULL || strncmp(*environment, "ETCD_", 5) != 0 || equals - *environment >= VARIABLE_BYTES)
            continue;
        snprintf(variable, sizeof variable, "%.*s", (int)(equals - *environment), *environment);
        field = config_put(root, variable, equals + 1, etcd, &problem);
        if (field == CONFIG_WRITTEN && out_used_or_null != NULL) /* the caller checks for an overflow */
            (void)bounded_text_add(out_used_or_null, *environment, strlen(*environment) + 1);
        if (field == CONFIG_REFUSED)
            text_append(problems, sizeof problems, "\n", "%s", problem.text);
    }
    if (problems[0] == '\0')
        return true;
    usher_error_set(err, "--render-config cannot write etcd's config file:\n%.4000s", problems);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

bool plan_check_etcd_config(const struct settings *settings, char *const environment[], struct usher_error *err)
{
    json_t *root = settings->render_config ? json_object() : NULL;
    bool is_good = root == NULL || put_environment(root, settings, environment, NULL, err);

    json_decref(root);
    return is_good;
}

bool plan_write_config_variables(const struct settings *settings, char *const environment[], struct usher_error *err)
{
    json_t *root = json_object();
    struct bounded_text used USHER_CLEANUP(bounded_text_done) = {.max_bytes = VARIABLES_BYTES};
    bool is_done;

    if (root == NULL)
        return usher_error_set(err, "out of memory");

    is_done = put_environment(root, settings, environment, &used, err) &&
              (used.overflowed ? plan_dir_remove(settings, ETCD_CONFIG_VARIABLES_FILE, err)
                               : plan_dir_write(settings, ETCD_CONFIG_VARIABLES_FILE, bounded_text_c(&used),
                                                used.length_bytes, err));
    json_decref(root);
    return is_done;
}

bool plan_write_etcd_config(const struct settings *settings, const struct plan *plan, char *const environment[],
                            struct usher_error *err)
{
    json_t *root = json_pack("{s:s, s:s, s:s, s:s, s:s, s:b}", "name", settings->join.name, "data-dir",
                             settings->data_dir, "initial-cluster", plan->initial_cluster, "initial-cluster-state",
                             state_of_cluster(plan), "initial-cluster-token", plan->token, "enable-grpc-gateway", 1);
    char urls[URLS_BYTES], *dump;
    bool is_written;

    if (root == NULL)
        return usher_error_set(err, "cannot render etcd.json");
    if (!put_environment(root, settings, environment, NULL, err)) {
        json_decref(root);
        return false;
    }
    if (settings->wal_dir[0] != '\0')
        json_object_set_new(root, "wal-dir", json_string(settings->wal_dir));
    if (settings->join.peer_urls.count > 0)
        json_object_set_new(root, "initial-advertise-peer-urls",
                            json_string(join_urls(&settings->join.peer_urls, urls)));
    if (settings->client_urls.count > 0)
        json_object_set_new(root, "advertise-client-urls", json_string(join_urls(&settings->client_urls, urls)));
    dump = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    if (dump == NULL)
        return usher_error_set(err, "out of memory");
    is_written = plan_dir_write(settings, "etcd.json", dump, strlen(dump), err);
    free(dump);
    return is_written;
}
