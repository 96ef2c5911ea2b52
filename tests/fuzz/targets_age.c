#include "targets.h"

const struct fuzz_target fuzz_age[] = {{0}};
