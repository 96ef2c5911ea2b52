#include "usher/cluster/certificate_times.h"

int64_t certificate_warn_from_s(const struct certificate_times *times)
{
    int64_t tenth_s = (times->until_s - times->from_s) / 10;

    return times->until_s - (tenth_s < CERTIFICATE_WARN_S ? tenth_s : CERTIFICATE_WARN_S);
}
