/* Runs each target on each file of its corpus, without libFuzzer. Each file gets its own process, so that a crash or a
 * leak identifies it. Prints `N passed, M failed`, which counts the files. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "harness.h"
#include "targets.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES_MAX = 256 * 1024, CPU_LIMIT_S = 10 };

struct counts {
    unsigned passed, failed;
};

static void run_file(const struct fuzz_target *target, const char *path)
{
    /* Ends an endless loop. Elapsed time would depend on the machine's load. */
    const struct rlimit cpu = {CPU_LIMIT_S, CPU_LIMIT_S};
    struct bounded_text input = {.max_bytes = FILE_BYTES_MAX};

    fuzz_require(setrlimit(RLIMIT_CPU, &cpu) == 0, "the CPU time can be limited");
    fuzz_require(text_file_read(path, FILE_BYTES_MAX, &input, NULL) == TEXT_FILE_READ, "the input is readable");
    fuzz_target_run(target, bounded_text_c(&input), input.length_bytes);
    bounded_text_done(&input);
}

static bool passes(const struct fuzz_target *target, const char *path)
{
    int status;
    pid_t child;

    fflush(stdout);
    child = fork();
    if (child == 0) {
        run_file(target, path);
        exit(0);
    }
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

static void replay(const struct fuzz_target *target, struct counts *counts)
{
    char pattern[PATH_MAX];
    glob_t files = {0};

    snprintf(pattern, sizeof pattern, "%s/fuzz/corpus/%s/*", USHER_TESTS_DIR, target->name);
    if (glob(pattern, GLOB_ERR, NULL, &files) != 0) {
        printf("FAIL %s: no file matches %s\n", target->name, pattern);
        counts->failed++;
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (passes(target, files.gl_pathv[i])) {
            counts->passed++;
        } else {
            printf("FAIL %s\n", files.gl_pathv[i]);
            counts->failed++;
        }
    }
    globfree(&files);
}

int main(void)
{
    struct counts counts = {0};

    for (const struct fuzz_target *target = fuzz_targets; target->name != NULL; target++)
        replay(target, &counts);
    printf("%u passed, %u failed\n", counts.passed, counts.failed);
    return counts.failed == 0 ? 0 : 1;
}
