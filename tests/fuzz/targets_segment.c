#include "targets.h"

const struct fuzz_target fuzz_segment[] = {{0}};
