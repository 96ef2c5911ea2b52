#include "targets.h"

const struct fuzz_target fuzz_fold[] = {{0}};
