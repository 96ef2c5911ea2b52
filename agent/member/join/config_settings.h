/* Converts one ETCD_* variable to a field of etcd's config file. Private to plan.c. */
#pragma once

#include <jansson.h>

#include "usher/cluster/version.h"
#include "usher/util/error.h"

enum config_field {
    CONFIG_REFUSED = 0, /* etcd would not start, or would silently ignore it; see err */
    CONFIG_LEFT_OUT,    /* we write it ourselves, or etcd does not read it */
    CONFIG_WRITTEN,
};

/* Adds the variable to `root` in the config file's format, which differs from the flag's. `etcd` is the version that
 * will read the file; zeroed = unknown. */
USHER_MUST_CHECK enum config_field config_put(json_t *root, const char *variable, const char *value,
                                              struct etcd_version etcd, struct usher_error *err);
