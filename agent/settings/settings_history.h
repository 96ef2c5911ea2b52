/* Parsers of the settings that name a moment in a cluster's history. An error's text says what is allowed. */
#pragma once

#include "usher/settings/settings.h"

bool set_from_time(struct settings *settings, const char *text, struct usher_error *err);
bool set_from_revision(struct settings *settings, const char *text, struct usher_error *err);
bool set_from_cluster(struct settings *settings, const char *text, struct usher_error *err);
bool set_to_revision(struct settings *settings, const char *text, struct usher_error *err);
bool set_to_time(struct settings *settings, const char *text, struct usher_error *err);
bool set_snapshot_changes(struct settings *settings, const char *text, struct usher_error *err);

/* Adds a problem for each combination of these settings that `command` cannot carry out. */
void check_history(enum settings_command command, const struct settings *settings, struct usher_error *problems);
