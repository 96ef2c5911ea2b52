/* The password of the agent's etcd user. */
#pragma once

#include "usher/settings/settings.h"

/* Reads the first line of --password-file, or else the environment's password; false if none. Cleanse `out` later. */
USHER_MUST_CHECK bool password_read(const struct tls_settings *settings, char out[NAME_BYTES]);

/* Checks whether an etcd restored from the snapshot at `path` would accept the agent's user and password. Returns
 * TRI_UNKNOWN if the agent has no password, or the user's entry cannot be read. Costs one bcrypt hash, about 60 ms. */
enum tri password_matches_snapshot(const struct tls_settings *settings, const char *path);
