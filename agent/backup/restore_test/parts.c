#include "parts.h"

bool restore_test_fail(struct restore_test *test, enum reason reason, struct usher_error *err)
{
    test->reason = reason;
    return usher_error_reason(err, reason);
}

bool restore_test_is_over(void *self, struct usher_error *err)
{
    const struct admin_command *admin = self;

    if (admin_is_interrupted(admin)) {
        usher_error_set(err, "the restore test was interrupted, so it says nothing about the backup");
        return true;
    }
    if (!deadline_is_over(admin->deadline))
        return false;
    usher_error_set(err, "the restore test did not finish in time");
    usher_error_next(err, "if the last step was making progress, raise --timeout (chart: restoreTest.timeout)");
    usher_error_exit(err, USHER_EXIT_TIMEOUT);
    return true;
}

bool restore_test_blame(struct restore_test *test, enum reason reason, struct usher_error *err)
{
    char cause[MESSAGE_BYTES / 2];

    if (restore_test_is_over(test->admin, err))
        return false;
    message_quote(&err->message, cause, sizeof cause);
    restore_test_fail(test, reason, err);
    return usher_error_seen(err, "%s", cause);
}

bool restore_test_sleep(const struct restore_test *test, int64_t ms, struct usher_error *err)
{
    (void)admin_sleep(test->admin, ms, test->admin->deadline);
    return !restore_test_is_over(test->admin, err);
}
