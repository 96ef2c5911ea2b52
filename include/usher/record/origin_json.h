/* The origin of a restored cluster as JSON, in /status and in usher-origin.json (docs/design.md, Files). */
#pragma once

#include <jansson.h>

#include "usher/cluster/location_report.h"

json_t *origin_new(const struct cluster_origin *origin); /* a new reference; JSON null if it is unknown */
/* Returns a zeroed origin if `object` is not a valid one. */
struct cluster_origin origin_read(const json_t *object);
