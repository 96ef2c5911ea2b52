#include "usher/util/build_commit.h"

static const char *built_from = "";

void build_commit_set(const char *commit) { built_from = commit; }

const char *build_commit(void) { return built_from; }
