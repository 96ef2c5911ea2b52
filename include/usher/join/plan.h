/* Renders the start plan into the files of --plan-dir: `launch` (for the launcher), `etcd.env`, `plan.json` (for
 * people), and with
 * --render-config `etcd.json`. Each is written whole by rename, mode 0640; `launch` last, because the launcher acts on
 * it. */
#ifndef USHER_JOIN_PLAN_H
#define USHER_JOIN_PLAN_H

#include "usher/core/join/join_facts.h"
#include "usher/core/join/plan.h"
#include "usher/settings/settings.h"

/* Unchanged content is not written again (the launcher watches the file). Nothing is written when a value holds the end
 * of a line. */
USHER_MUST_CHECK bool plan_write(const struct settings *settings, const struct plan *plan, struct usher_error *err);

/* Makes the directory when only its last part is missing (a boot empties /run). False: nothing can be written there, or
 * it is the directory of another member that runs; err->exit is USAGE: waiting would not help. */
USHER_MUST_CHECK bool plan_dir_prepare(const struct settings *settings, struct usher_error *err);

/* Removes launch, etcd.env, etcd.json, plan.json, facts.json and question.json of an earlier life. */
USHER_MUST_CHECK bool plan_discard(const struct settings *settings, struct usher_error *err);

/* Does the plan that stands there found a cluster from a snapshot? */
bool plan_restores(const struct settings *settings);

/* What stands in `launch` now. ABSENT, READ or UNREADABLE (not whole); the state and whether it founds are filled for
 * READ. */
enum plan_file_state { PLAN_FILE_UNKNOWN = 0, PLAN_FILE_ABSENT, PLAN_FILE_READ, PLAN_FILE_UNREADABLE };
enum plan_file_state plan_read(const struct settings *settings, enum plan_state *out_state, bool *out_is_new);

/* facts.json: what the last decision looked at, read by `etcd-usher explain`. Not fsynced. */
USHER_MUST_CHECK bool plan_save_facts(const struct settings *settings, const struct join_facts *facts,
                                      struct usher_error *err);

/* "Removed while this pod ran": remembered by pod UID (or "-" outside Kubernetes) in the plan directory, file
 * `removed`. */
USHER_MUST_CHECK bool plan_remember_removed(const struct settings *settings, struct usher_error *err);
bool plan_was_removed(const struct settings *settings);

/* --render-config: publishes the variables that the config file will contain, for the trial start (trial_protocol.h).
 * If they are too long, nothing is published and the trial is skipped. */
USHER_MUST_CHECK bool plan_write_config_variables(const struct settings *settings, char *const environment[],
                                                  struct usher_error *err);
/* --render-config: a complete etcd config file from the ETCD_* settings of this container's environment;
 * enable-grpc-gateway on, because etcd 3.4 turns it off with a config file. Settings that lack etcd's own are refused
 * when they are read. */
USHER_MUST_CHECK bool plan_write_etcd_config(const struct settings *settings, const struct plan *plan,
                                             char *const environment[], struct usher_error *err);
/* With --render-config: can every ETCD_* setting stand in such a file? Asked before anything is registered. False: err
 * names each that cannot, exit = USAGE. */
USHER_MUST_CHECK bool plan_check_etcd_config(const struct settings *settings, char *const environment[],
                                             struct usher_error *err);

#endif
