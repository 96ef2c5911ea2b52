/* The password of the agent's etcd user. */
#ifndef USHER_DISK_PASSWORD_H
#define USHER_DISK_PASSWORD_H

#include "usher/settings/settings.h"

/* From --password-file, up to its first line end, else from the environment. False if there is none. The caller
 * cleanses `out`. */
USHER_MUST_CHECK bool password_read(const struct tls_settings *settings, char out[NAME_BYTES]);

/* Would an etcd that runs on the snapshot at `path` accept our user and password? TRI_UNKNOWN if we have no password,
 * or the user's entry cannot be read. Costs one bcrypt computation, about 60 ms. */
enum tri password_fits_snapshot(const struct tls_settings *settings, const char *path);

#endif
