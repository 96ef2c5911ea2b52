/* Renders the start plan into the files of --plan-dir: `launch` (for the launcher), `etcd.env`, `plan.json` (for
 * operators), and with --render-config `etcd.json`. Each is replaced atomically, with mode 0640. `launch` is written
 * last, because the launcher acts on it. */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/cluster/plan_state.h"
#include "usher/settings/settings.h"

enum { PLAN_PATH_BYTES = PATH_BYTES + 32 };

/* These access one file in the plan directory. `name` has at most 30 characters. */
const char *plan_dir_path(const struct settings *settings, const char *name, char out[PLAN_PATH_BYTES]);
/* Returns false and stores "" if the file is absent, unreadable or too large for `out`. */
bool plan_dir_read_text(const struct settings *settings, const char *name, char *out, size_t out_bytes);
USHER_MUST_CHECK bool plan_dir_write(const struct settings *settings, const char *name, const char *text,
                                     size_t length_bytes, struct usher_error *err);
USHER_MUST_CHECK bool plan_dir_remove(const struct settings *settings, const char *name, struct usher_error *err);

/* Skips unchanged files, since the launcher watches `launch`. Fails without writing if a value has a line break. */
USHER_MUST_CHECK bool plan_write(const struct settings *settings, const struct plan *plan, struct usher_error *err);

/* Creates the plan directory if only its last component is missing (a reboot empties /run). Fails if it is not
 * writable, or belongs to another running member; err->exit is then USAGE, because waiting would not help. */
USHER_MUST_CHECK bool plan_dir_prepare(const struct settings *settings, struct usher_error *err);

/* Removes launch, etcd.env, etcd.json, plan.json, facts.json and question.json of a previous run. */
USHER_MUST_CHECK bool plan_discard(const struct settings *settings, struct usher_error *err);

/* True if the current plan bootstraps a cluster from a snapshot. */
bool plan_restores(const struct settings *settings);
/* Returns true if the `launch` file can be read and contains this text. */
bool plan_contains(const struct settings *settings, const char *wanted);

/* UNREADABLE includes an incomplete `launch`. For READ, the outputs are the plan's state and whether it bootstraps. */
enum plan_file_state { PLAN_FILE_UNKNOWN = 0, PLAN_FILE_ABSENT, PLAN_FILE_READ, PLAN_FILE_UNREADABLE };
enum plan_file_state plan_read(const struct settings *settings, enum plan_state *out_state, bool *out_is_new);

/* Saves the inputs of the last decision as facts.json, for `etcd-usher explain`. Not fsynced. */
USHER_MUST_CHECK bool plan_save_facts(const struct settings *settings, const struct join_facts *facts,
                                      struct usher_error *err);

/* Records that the member was removed while this pod ran: `removed` holds the pod's UID, or "-" outside Kubernetes. */
USHER_MUST_CHECK bool plan_remember_removed(const struct settings *settings, struct usher_error *err);
bool plan_was_removed(const struct settings *settings);

/* --render-config: publishes the variables that the config file will contain, for the trial start (trial_protocol.h).
 * If they are too long, nothing is published and the trial is skipped. */
USHER_MUST_CHECK bool plan_write_config_variables(const struct settings *settings, char *const environment[],
                                                  struct usher_error *err);
/* --render-config: writes a complete etcd config file from the ETCD_* variables of this container. It sets
 * enable-grpc-gateway, which etcd 3.4 otherwise turns off with a config file. Missing etcd settings are rejected
 * earlier, when the settings are read. */
USHER_MUST_CHECK bool plan_write_etcd_config(const struct settings *settings, const struct plan *plan,
                                             char *const environment[], struct usher_error *err);
/* --render-config: checks that the config file can express every ETCD_* variable. Call it before adding a member. On
 * failure err names each offending variable, and err->exit is USAGE. */
USHER_MUST_CHECK bool plan_check_etcd_config(const struct settings *settings, char *const environment[],
                                             struct usher_error *err);
