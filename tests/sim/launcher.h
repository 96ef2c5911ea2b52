/* The part of the simulated launcher that the agent calls. */
#pragma once

#include "usher/io/etcd_api.h"

/* Implements `check_trial` of struct etcd_api. */
bool launcher_check_trial(void *self, const char *url, struct deadline deadline, struct etcd_status *out,
                          struct usher_error *err);
