/* The parsers of settings_table.c that no macro generates. Each stores its value in `settings`, or returns false with
 * err saying what is allowed. */
#ifndef USHER_SETTINGS_SETTINGS_VALUES_H
#define USHER_SETTINGS_SETTINGS_VALUES_H

#include "usher/settings/settings.h"

bool set_data_dir(struct settings *settings, const char *text, struct usher_error *err);
bool set_wal_dir(struct settings *settings, const char *text, struct usher_error *err);
bool set_plan_dir(struct settings *settings, const char *text, struct usher_error *err);
bool set_etcd_version(struct settings *settings, const char *text, struct usher_error *err);
bool set_endpoints(struct settings *settings, const char *text, struct usher_error *err);
bool set_remote_endpoints(struct settings *settings, const char *text, struct usher_error *err);
bool set_user(struct settings *settings, const char *text, struct usher_error *err);
bool set_bootstrap(struct settings *settings, const char *text, struct usher_error *err);
bool set_expected_cluster(struct settings *settings, const char *text, struct usher_error *err);
bool set_gone(struct settings *settings, const char *text, struct usher_error *err);
bool set_preference(struct settings *settings, const char *text, struct usher_error *err);
bool set_restore_from(struct settings *settings, const char *text, struct usher_error *err);
bool set_snapshot_every(struct settings *settings, const char *text, struct usher_error *err);
bool set_defrag_at(struct settings *settings, const char *text, struct usher_error *err);
bool set_snapshot_to(struct settings *settings, const char *text, struct usher_error *err);
bool set_prefix(struct settings *settings, const char *text, struct usher_error *err);
bool set_dest_prefix(struct settings *settings, const char *text, struct usher_error *err);
bool set_samples(struct settings *settings, const char *text, struct usher_error *err);
bool set_keep_revisions(struct settings *settings, const char *text, struct usher_error *err);
bool set_janitor_after(struct settings *settings, const char *text, struct usher_error *err);

#endif
