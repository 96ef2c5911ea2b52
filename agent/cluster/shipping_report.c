#include "usher/cluster/shipping_report.h"

#include <string.h>

#include "usher/cluster/fnv1a.h"

uint64_t shipping_location_id(const char *snapshot_to)
{
    return fnv1a(FNV1A_INITIAL, snapshot_to, strlen(snapshot_to)) | 1;
}
