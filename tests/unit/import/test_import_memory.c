/* The memory limit, and what `import-v2` does to stay below it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "import/import_memory.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/util/memory_limit.h"

enum { MIB = 1024 * 1024, CONTAINER_BYTES = 64 * MIB };

static void write_file(const char *root, const char *path, const char *text)
{
    scratch_write(scratch_path("%s%s", root, path), text, strlen(text));
}

static void finds_the_lowest_cgroup_limit(void **state)
{
    const char *root = *state;
    uint64_t without_cgroup = import_memory_limit(root);

    write_file(root, "/proc/self/cgroup", "0::/pod/container\n");
    write_file(root, "/sys/fs/cgroup/pod/container/memory.max", "max\n");
    assert_int_equal(import_memory_limit(root), without_cgroup);
    write_file(root, "/sys/fs/cgroup/pod/memory.max", "3000\n");
    assert_int_equal(import_memory_limit(root), 3000);
    write_file(root, "/proc/self/cgroup", "0::/\n"); /* in a cgroup namespace */
    write_file(root, "/sys/fs/cgroup/memory.max", "4000\n");
    assert_int_equal(import_memory_limit(root), 4000);
    write_file(root, "/proc/self/cgroup", "5:cpu:/other\n4:memory:/path/on/the/host\n0::/\n");
    write_file(root, "/sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n");
    assert_int_equal(import_memory_limit(root), 5000);
}

/* `cause` is what the one warning must contain; NULL if there must be none. */
static uint64_t limit_with_warning(const char *root, const char *cause)
{
    unsigned warnings, with_cause;
    uint64_t limit;

    log_bench_begin();
    limit = import_memory_limit(root);
    warnings = log_bench_count("ulimit -m");
    with_cause = cause != NULL ? log_bench_count(cause) : 0;
    log_bench_end();
    assert_int_equal(warnings, cause != NULL);
    assert_int_equal(with_cause, cause != NULL);
    return limit;
}

static void warns_of_an_unknown_cgroup_limit(void **state)
{
    static const char *const invalid[] = {"", "much\n", "12x\n", "-1\n"};
    const char *root = *state;

    limit_with_warning(root, "/proc/self/cgroup");
    write_file(root, "/proc/self/cgroup", "5:cpu:/other\n");
    limit_with_warning(root, "/proc/self/cgroup");
    write_file(root, "/proc/self/cgroup", "0::/pod/container\n");
    limit_with_warning(root, "not mounted");
    write_file(root, "/sys/fs/cgroup/cgroup.controllers", "cpu\n"); /* no memory controller, and so no limit */
    limit_with_warning(root, NULL);
    write_file(root, "/sys/fs/cgroup/pod/memory.max", "max\n");
    limit_with_warning(root, NULL);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        write_file(root, "/sys/fs/cgroup/pod/memory.max", invalid[i]);
        limit_with_warning(root, "/pod/memory.max");
    }
    write_file(root, "/sys/fs/cgroup/pod/memory.max", "3000\n");
    assert_int_equal(limit_with_warning(root, NULL), 3000);
    write_file(root, "/sys/fs/cgroup/pod/container/memory.max/file", ""); /* a directory is unreadable for root too */
    assert_int_equal(limit_with_warning(root, "/container/memory.max"), 3000);
    write_file(root, "/proc/self/cgroup", "4:memory:/pod\n");
    limit_with_warning(root, "not mounted");
}

/* The figures of docs/from-old-etcd.md. */
static void the_documented_limits_hold(void **state)
{
    static const struct {
        struct import_usage usage;
        bool fits;
    } rows[] = {
        {{.entries = 200000, .name_bytes = 6000000, .largest_value_bytes = 100000}, true},
        {{.entries = 220000, .name_bytes = 6600000, .largest_value_bytes = 1000}, false},
        {{.entries = 140000, .name_bytes = 4200000, .largest_value_bytes = 1572864}, true},
        {{.entries = 1, .largest_value_bytes = 6000000}, false},
        {{.entries = 1, .file_bytes = 51000000}, false},
    };
    struct usher_error err = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(import_usage_fits(&rows[i].usage, CONTAINER_BYTES, &err), rows[i].fits);
        assert_true(import_usage_fits(&rows[i].usage, UINT64_MAX, NULL));
    }
    assert_int_equal(err.exit, USHER_EXIT_REFUSED);
    assert_non_null(strstr(err.text, "memory limit of 64 MiB"));
    assert_non_null(strstr(err.text, "TMPDIR"));
}

static void a_spool_returns_what_was_added(void **state)
{
    struct import_spool spool = {0};
    struct usher_error err = {0};
    char *copy;

    assert_int_equal(setenv("TMPDIR", *state, 1), 0);
    assert_true(import_spool_add(&spool, "first", 5, &err) && import_spool_add(&spool, "a\0b", 3, &err));
    copy = import_spool_read(&spool, 5, 3, &err);
    assert_non_null(copy);
    assert_memory_equal(copy, "a\0b", 3);
    free(copy);
    assert_null(import_spool_read(&spool, 6, 3, &err));
    assert_null(import_spool_read(&spool, UINT64_MAX, 0, &err));
    import_spool_done(&spool);
    assert_int_equal(unsetenv("TMPDIR"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(finds_the_lowest_cgroup_limit, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(warns_of_an_unknown_cgroup_limit, scratch_make, scratch_remove),
        cmocka_unit_test(the_documented_limits_hold),
        cmocka_unit_test_setup_teardown(a_spool_returns_what_was_added, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
