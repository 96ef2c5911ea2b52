#include "usher/backup/store/store.h"

#include "usher/util/json_fields.h"

const char *store_sum_text(const unsigned char sum[STORE_SUM_BYTES], char out[STORE_SUM_TEXT_BYTES])
{
    for (size_t i = 0; i < STORE_SUM_BYTES; i++)
        snprintf(out + 2 * i, 3, "%02x", sum[i]);
    return out;
}

/* Takes ownership of `object`, which may be NULL. */
static bool print_line(FILE *to, json_t *object) { return json_print_line(to, object) && fflush(to) == 0; }

bool store_print_result(FILE *to, const char *location, const struct store_result *result, const char *space_warning,
                        uint64_t restorable_revision, struct usher_error *err)
{
    char sum[STORE_SUM_TEXT_BYTES];

    return print_line(to, json_pack("{sb so sI ss ss sb so* so*}", "ok", 1, "place", foreign_text(location), "bytes",
                                    (json_int_t)result->bytes, "sha256", store_sum_text(result->sum, sum), "reason",
                                    reason_name(result->reason), "bare_database", result->is_bare, "space_warning",
                                    space_warning != NULL ? foreign_text(space_warning) : NULL, "restorable_revision",
                                    restorable_revision > 0 ? json_integer((json_int_t)restorable_revision) : NULL)) ||
           usher_error_set(err, "cannot write the result");
}

void store_print_failure(FILE *to, const char *location, enum reason reason, const char *message)
{
    (void)print_line(to, json_pack("{sb so ss so}", "ok", 0, "place", foreign_text(location), "reason",
                                   reason_name(reason), "message", foreign_text(message)));
}
