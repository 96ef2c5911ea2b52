/* The git commit that this program was built from. main() sets it, so that a new commit recompiles only main.c. */
#pragma once

/* `commit` must outlive the process's threads. Call this before any of them starts. */
void build_commit_set(const char *commit);
/* The abbreviated commit ID; "" if the sources were not a git checkout, and the build was given no COMMIT. */
const char *build_commit(void);
