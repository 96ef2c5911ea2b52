#include "usher/join/plan.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/core/join/trial_protocol.h"
#include "usher/disk/wal_header.h"
#include "usher/join/facts_json.h"
#include "usher/util/foreign_text.h"
#include "usher/util/text_file.h"

enum { PLAN_FILE_BYTES = 64 * 1024, FACTS_FILE_BYTES = 1024 * 1024, PLAN_MODE = 0640 };

static bool path_in_plan_dir(const struct settings *settings, const char *name, char out[PATH_BYTES + 32])
{
    int length = snprintf(out, PATH_BYTES + 32, "%s/%s", settings->plan_dir, name);
    return length > 0 && length < PATH_BYTES + 32;
}

static void add_urls(struct bounded_text *text, const struct url_list *urls)
{
    for (size_t i = 0; i < urls->count; i++) {
        if (i > 0)
            bounded_text_add_c(text, ",");
        bounded_text_add_c(text, urls->url[i]);
    }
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
    bounded_text_printf(text, "\nrestore-from=%s/" RESTORE_SNAPSHOT "\nrestore-bump=%llu", settings->data_dir,
                        (unsigned long long)plan->revision_bump);
    if (plan->snapshot_version[0] != '\0')
        bounded_text_printf(text, "\nrestore-version=%s", plan->snapshot_version);
}

static void render_launch(struct bounded_text *text, const struct settings *settings, const struct plan *plan)
{
    /* a number, or plan_check_etcd_config() would have refused it */
    const char *quota = getenv("ETCD_QUOTA_BACKEND_BYTES");

    bounded_text_printf(text, "format=%d\nstate=%s\nreason=%s\nmessage=", plan->restores ? 2 : 1,
                        plan_state_name(plan->state), plan->reason);
    add_one_line(text, plan->message);
    bounded_text_add_c(text, "\n");
    if (plan->state == PLAN_START) {
        bounded_text_printf(text, "initial-cluster=%s\n", plan->initial_cluster);
        bounded_text_printf(text, "initial-cluster-state=%s\n", state_of_cluster(plan));
        bounded_text_printf(text, "initial-cluster-token=%s\n", plan->token);
    }
    bounded_text_printf(text, "name=%s\ndata-dir=%s\nwal-dir=%s\ninitial-advertise-peer-urls=", settings->join.name,
                        settings->data_dir, settings->wal_dir);
    add_urls(text, &settings->join.peer_urls);
    bounded_text_add_c(text, "\nadvertise-client-urls=");
    add_urls(text, &settings->client_urls);
    if (plan->state == PLAN_START && plan->etcd_versions[0] != '\0')
        bounded_text_printf(text, "\netcd-versions=%s", plan->etcd_versions);
    if (plan->database_bytes > 0)
        bounded_text_printf(text, "\ndatabase-bytes=%lld", (long long)plan->database_bytes);
    if (plan->state == PLAN_START && settings->render_config)
        bounded_text_printf(text, "\nquota-backend-bytes=%s", quota != NULL && quota[0] != '\0' ? quota : "0");
    if (plan->restores)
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
    struct bounded_text urls;

    add_env(text, "ETCD_NAME", settings->join.name);
    add_env(text, "ETCD_DATA_DIR", settings->data_dir);
    if (settings->wal_dir[0] != '\0')
        add_env(text, "ETCD_WAL_DIR", settings->wal_dir);
    bounded_text_init(&urls, MEMBER_URLS_MAX * URL_BYTES);
    add_urls(&urls, &settings->join.peer_urls);
    add_env(text, "ETCD_INITIAL_ADVERTISE_PEER_URLS", bounded_text_c(&urls));
    bounded_text_reset(&urls);
    add_urls(&urls, &settings->client_urls);
    if (settings->client_urls.count > 0)
        add_env(text, "ETCD_ADVERTISE_CLIENT_URLS", bounded_text_c(&urls));
    bounded_text_done(&urls);
    add_env(text, "ETCD_INITIAL_CLUSTER", plan->initial_cluster);
    add_env(text, "ETCD_INITIAL_CLUSTER_STATE", state_of_cluster(plan));
    add_env(text, "ETCD_INITIAL_CLUSTER_TOKEN", plan->token);
}

static bool write_if_changed(const char *path, const struct bounded_text *text, struct usher_error *err)
{
    struct bounded_text old;
    bool is_same;

    if (text->overflowed)
        return usher_error_set(err, "the start plan is longer than %d bytes: %s", PLAN_FILE_BYTES, path);
    bounded_text_init(&old, PLAN_FILE_BYTES);
    is_same = text_file_read(path, PLAN_FILE_BYTES, &old, NULL) == TEXT_FILE_READ &&
              old.length_bytes == text->length_bytes &&
              memcmp(bounded_text_c(&old), bounded_text_c(text), text->length_bytes) == 0;
    bounded_text_done(&old);
    /* Not fsynced: the plan directory lasts only as long as this pod, and init rewrites it after a power failure. */
    return is_same || text_file_write(path, bounded_text_c(text), text->length_bytes, PLAN_MODE, false, err);
}

static bool write_plan_json(const struct settings *settings, const struct plan *plan, struct usher_error *err)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    json_t *root =
        json_pack("{s:i, s:s, s:s, s:o, s:s, s:s, s:s, s:s}", "version", 1, "state", plan_state_name(plan->state),
                  "reason", plan->reason, "message", foreign_text(plan->message), "name", settings->join.name,
                  "initial-cluster", plan->initial_cluster, "initial-cluster-state",
                  plan->state == PLAN_START ? state_of_cluster(plan) : "", "initial-cluster-token", plan->token);
    char *dump = root == NULL ? NULL : json_dumps(root, JSON_INDENT(2));
    bool is_written;

    json_decref(root);
    if (dump == NULL || !path_in_plan_dir(settings, "plan.json", path)) {
        free(dump);
        return usher_error_set(err, "cannot render plan.json");
    }
    bounded_text_init(&text, PLAN_FILE_BYTES);
    bounded_text_add_c(&text, dump);
    bounded_text_add_c(&text, "\n");
    free(dump);
    is_written = write_if_changed(path, &text, err);
    bounded_text_done(&text);
    return is_written;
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
    char launch_path[PATH_BYTES + 32], env_path[PATH_BYTES + 32], config_path[PATH_BYTES + 32];
    struct bounded_text text;
    bool is_written;

    if (!path_in_plan_dir(settings, "launch", launch_path) || !path_in_plan_dir(settings, "etcd.env", env_path) ||
        !path_in_plan_dir(settings, "etcd.json", config_path))
        return usher_error_set(err, "--plan-dir is too long");
    if (!values_are_lines(settings, plan))
        return usher_error_set(
            err, "cannot write the start plan: a value contains a line break and would be read as two settings");
    bounded_text_init(&text, PLAN_FILE_BYTES);
    if (plan->state == PLAN_START) {
        render_env(&text, settings, plan);
        is_written = write_if_changed(env_path, &text, err);
    } else { /* a hold must leave no files to start etcd from */
        is_written = text_file_remove(env_path, err) && text_file_remove(config_path, err);
    }
    is_written = is_written && write_plan_json(settings, plan, err);
    bounded_text_reset(&text);
    render_launch(&text, settings, plan);
    is_written = is_written && write_if_changed(launch_path, &text, err);
    bounded_text_done(&text);
    if (!is_written)
        return usher_error_wrap(
            err, "cannot write the start plan in %s (the agent needs write permission there; etcd waits for the plan)",
            settings->plan_dir);
    return true;
}

bool plan_save_facts(const struct settings *settings, const struct join_facts *facts, struct usher_error *err)
{
    struct bounded_text text;
    char path[PATH_BYTES + 32];
    bool is_saved;

    bounded_text_init(&text, FACTS_FILE_BYTES);
    is_saved = path_in_plan_dir(settings, "facts.json", path) && facts_json_write(facts, &text, err) &&
               text_file_write(path, bounded_text_c(&text), text.length_bytes, PLAN_MODE, false, err);
    bounded_text_done(&text);
    return is_saved || usher_error_wrap(err, "cannot write facts.json in %s", settings->plan_dir);
}

static bool is_same_directory(const char *a, const char *b)
{
    struct stat first, second;

    return strcmp(a, b) == 0 || (stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
                                 first.st_ino == second.st_ino);
}

/* True if the existing plan belongs to another member whose etcd is running. We would overwrite its plan, and its
 * `leave` would remove our member. */
static bool belongs_to_other_member(const struct settings *settings, char out_data_dir[PATH_BYTES])
{
    static const char key[] = "\ndata-dir=";
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    const char *at = NULL;

    bounded_text_init(&text, PLAN_FILE_BYTES);
    if (path_in_plan_dir(settings, "launch", path) &&
        text_file_read(path, PLAN_FILE_BYTES, &text, NULL) == TEXT_FILE_READ)
        at = strstr(bounded_text_c(&text), key);
    if (at != NULL)
        snprintf(out_data_dir, PATH_BYTES, "%.*s", (int)strcspn(at + strlen(key), "\n"), at + strlen(key));
    bounded_text_done(&text);
    return at != NULL && !is_same_directory(out_data_dir, settings->data_dir) &&
           wal_etcd_holds_lock(out_data_dir) == TRI_YES;
}

bool plan_dir_prepare(const struct settings *settings, struct usher_error *err)
{
    char other[PATH_BYTES];

    if ((mkdir(settings->plan_dir, 0755) == 0 || errno == EEXIST) && access(settings->plan_dir, W_OK | X_OK) == 0) {
        if (!belongs_to_other_member(settings, other))
            return true;
        usher_error_set(
            err, "--plan-dir=%s is in use by the member with the data directory %s: give each member its own directory",
            settings->plan_dir, other);
        if (err != NULL)
            err->exit = USHER_EXIT_USAGE;
        return false;
    }
    usher_error_errno(err, errno, "cannot write to --plan-dir=%s, which the agent shares with etcd",
                      settings->plan_dir);
    if (err != NULL)
        err->exit = USHER_EXIT_USAGE;
    return false;
}

bool plan_discard(const struct settings *settings, struct usher_error *err)
{
    static const char *const names[] = {"launch", "etcd.env", "etcd.json", "plan.json", "facts.json", "question.json"};
    char path[PATH_BYTES + 32];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (!path_in_plan_dir(settings, names[i], path) || !text_file_remove(path, err))
            return usher_error_wrap(err, "cannot delete the start plan of a previous run in %s", settings->plan_dir);
    return true;
}

static const char restores[] = "\nrestore-from=";

bool plan_restores(const struct settings *settings)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    bool is_found;

    bounded_text_init(&text, PLAN_FILE_BYTES);
    is_found = path_in_plan_dir(settings, "launch", path) &&
               text_file_read(path, PLAN_FILE_BYTES, &text, NULL) == TEXT_FILE_READ &&
               strstr(bounded_text_c(&text), restores) != NULL;
    bounded_text_done(&text);
    return is_found;
}

enum plan_file_state plan_read(const struct settings *settings, enum plan_state *out_state, bool *out_is_new)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    enum text_file_state state;
    const char *body;

    if (!path_in_plan_dir(settings, "launch", path))
        return PLAN_FILE_UNREADABLE;
    bounded_text_init(&text, PLAN_FILE_BYTES);
    state = text_file_read(path, PLAN_FILE_BYTES, &text, NULL);
    body = bounded_text_c(&text);
    if (state == TEXT_FILE_READ && strstr(body, "\nend=1\n") != NULL) {
        *out_state = PLAN_UNKNOWN;
        for (enum plan_state candidate = PLAN_START; candidate <= PLAN_REFUSED; candidate++) {
            char line[32];
            snprintf(line, sizeof line, "\nstate=%s\n", plan_state_name(candidate));
            if (strstr(body, line) != NULL)
                *out_state = candidate;
        }
        *out_is_new = strstr(body, "\ninitial-cluster-state=new\n") != NULL || strstr(body, restores) != NULL;
    } else if (state == TEXT_FILE_READ) {
        state = TEXT_FILE_UNREADABLE;
    }
    bounded_text_done(&text);
    return state == TEXT_FILE_READ     ? PLAN_FILE_READ
           : state == TEXT_FILE_ABSENT ? PLAN_FILE_ABSENT
                                       : PLAN_FILE_UNREADABLE;
}

static const char *pod_uid(const struct settings *settings)
{
    return settings->pod_uid[0] != '\0' ? settings->pod_uid : "-";
}

bool plan_remember_removed(const struct settings *settings, struct usher_error *err)
{
    char path[PATH_BYTES + 32];

    if (!path_in_plan_dir(settings, "removed", path))
        return usher_error_set(err, "--plan-dir is too long");
    return text_file_write(path, pod_uid(settings), strlen(pod_uid(settings)), PLAN_MODE, true, err);
}

bool plan_was_removed(const struct settings *settings)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text;
    bool was_removed;

    if (!path_in_plan_dir(settings, "removed", path))
        return false;
    bounded_text_init(&text, NAME_BYTES);
    was_removed = text_file_read(path, NAME_BYTES, &text, NULL) == TEXT_FILE_READ &&
                  strcmp(bounded_text_c(&text), pod_uid(settings)) == 0;
    bounded_text_done(&text);
    return was_removed;
}
