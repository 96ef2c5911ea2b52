#include "targets.h"

#include <stdlib.h>

#include "harness.h"

const struct fuzz_target fuzz_targets[] = {
    {"age", fuzz_age},
    {"bolt", fuzz_bolt},
    {"etcd", fuzz_etcd},
    {"kube", fuzz_kube},
    {"packed", fuzz_packed},
    {"protobuf", fuzz_protobuf},
    {"s3", fuzz_s3},
    {"state", fuzz_state},
    {"status", fuzz_status},
    {"text", fuzz_text},
    {"users", fuzz_users},
    {"wal", fuzz_wal},
    {0},
};

void fuzz_target_run(const struct fuzz_target *target, const void *input, size_t length)
{
    char *terminated = fuzz_copy(input, length);

    target->feed(terminated, length);
    free(terminated);
}
