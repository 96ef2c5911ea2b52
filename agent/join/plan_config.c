/* --render-config: a complete etcd config file. With a config file etcd ignores flags and environment, so a partial one
 * would silently drop TLS: every ETCD_* setting of this container's environment goes in, and one that we do not know
 * how to write is refused. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config_settings.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/join/plan.h"
#include "usher/util/text_file.h"

enum { VARIABLE_BYTES = 128, CONFIG_MODE = 0640, VARIABLES_BYTES = 60 * 1024 };

/* Reports all problems at once. `out_used_or_null` receives the variables that went into `root`, each followed by a
 * zero byte. */
static bool put_environment(json_t *root, const struct settings *settings, char *const environment[],
                            struct bounded_text *out_used_or_null, struct usher_error *err)
{
    struct etcd_version etcd = version_parse(settings->etcd_version);
    struct usher_error problem, problems = {0};
    size_t length = 0;

    for (; *environment != NULL; environment++) {
        const char *equals = strchr(*environment, '=');
        char variable[VARIABLE_BYTES];
        enum config_field field;
        if (equals == NULL || strncmp(*environment, "ETCD_", 5) != 0 || equals - *environment >= VARIABLE_BYTES)
            continue;
        snprintf(variable, sizeof variable, "%.*s", (int)(equals - *environment), *environment);
        problem = (struct usher_error){0};
        field = config_put(root, variable, equals + 1, etcd, &problem);
        if (field == CONFIG_WRITTEN && out_used_or_null != NULL)
            (void)bounded_text_add(out_used_or_null, *environment,
                                   strlen(*environment) + 1); /* the caller checks for an overflow */
        if (field == CONFIG_REFUSED && length + 1 < sizeof problems.text)
            length += (size_t)snprintf(problems.text + length, sizeof problems.text - length, "%s%s",
                                       length > 0 ? "\n" : "", problem.text);
    }
    if (length == 0)
        return true;
    usher_error_set(err, "--render-config cannot write etcd's config file:\n%.4000s", problems.text);
    if (err != NULL)
        err->exit = USHER_EXIT_USAGE;
    return false;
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
    struct bounded_text used;
    char path[PATH_BYTES + 32];
    bool is_done;

    if (root == NULL)
        return usher_error_set(err, "out of memory");
    snprintf(path, sizeof path, "%s/" ETCD_CONFIG_VARIABLES_FILE, settings->plan_dir);
    bounded_text_init(&used, VARIABLES_BYTES);
    is_done =
        put_environment(root, settings, environment, &used, err) &&
        (used.overflowed ? text_file_remove(path, err)
                         : text_file_write(path, bounded_text_c(&used), used.length_bytes, CONFIG_MODE, false, err));
    bounded_text_done(&used);
    json_decref(root);
    return is_done;
}

static void put_urls(json_t *root, const char *key, const struct url_list *urls)
{
    struct bounded_text text;

    bounded_text_init(&text, MEMBER_URLS_MAX * URL_BYTES);
    for (size_t i = 0; i < urls->count; i++)
        bounded_text_printf(&text, "%s%s", i > 0 ? "," : "", urls->url[i]);
    if (urls->count > 0)
        json_object_set_new(root, key, json_string(bounded_text_c(&text)));
    bounded_text_done(&text);
}

bool plan_write_etcd_config(const struct settings *settings, const struct plan *plan, char *const environment[],
                            struct usher_error *err)
{
    json_t *root = json_pack("{s:s, s:s, s:s, s:s, s:s, s:b}", "name", settings->join.name, "data-dir",
                             settings->data_dir, "initial-cluster", plan->initial_cluster, "initial-cluster-state",
                             plan->is_new && !plan->restores ? "new" : "existing", "initial-cluster-token", plan->token,
                             "enable-grpc-gateway", 1);
    char path[PATH_BYTES + 32];
    char *dump;
    bool is_written;

    if (root == NULL)
        return usher_error_set(err, "cannot render etcd.json");
    if (!put_environment(root, settings, environment, NULL, err)) {
        json_decref(root);
        return false;
    }
    if (settings->wal_dir[0] != '\0')
        json_object_set_new(root, "wal-dir", json_string(settings->wal_dir));
    put_urls(root, "initial-advertise-peer-urls", &settings->join.peer_urls);
    put_urls(root, "advertise-client-urls", &settings->client_urls);
    dump = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    if (dump == NULL)
        return usher_error_set(err, "out of memory");
    snprintf(path, sizeof path, "%s/etcd.json", settings->plan_dir);
    is_written = text_file_write(path, dump, strlen(dump), CONFIG_MODE, false, err);
    free(dump);
    return is_written;
}
