/* One ETCD_* variable as a field of etcd's config file, for plan_config.c alone. */
#ifndef USHER_JOIN_CONFIG_SETTINGS_H
#define USHER_JOIN_CONFIG_SETTINGS_H

#include <jansson.h>

#include "usher/core/cluster/version.h"
#include "usher/util/error.h"

enum config_field {
    CONFIG_REFUSED = 0, /* err says why: etcd would not start, or would drop it in silence */
    CONFIG_LEFT_OUT,    /* we write it ourselves, or etcd reads it nowhere */
    CONFIG_WRITTEN,
};

/* Puts it into `root` in the form that etcd's file wants, which differs from the flag's. `etcd` is the version that
 * will read it; zeroed = not known. */
USHER_MUST_CHECK enum config_field config_put(json_t *root, const char *variable, const char *value,
                                              struct etcd_version etcd, struct usher_error *err);

#endif
