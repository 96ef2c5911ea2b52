/* What `etcd-usher undelete` says about single keys, and its refusals. */
#include <string.h>

#include "undelete_parts.h"
#include "usher/util/base64.h"
#include "usher/util/key_text.h"

enum { LISTED_KEYS = 10 /* for each verdict, in the table */ };

static const struct {
    const char *name, *meaning;
} verdicts[UNDELETE_VERDICTS] = {
    [UNDELETE_CREATE] = {"create", "to recreate"},
    [UNDELETE_OVERWRITE] = {"overwrite", "to overwrite"},
    [UNDELETE_IDENTICAL] = {"identical", "already as in the source"},
    [UNDELETE_EXISTS] = {"exists", "skipped: exists with another value or lease (--overwrite resets it)"},
    [UNDELETE_LEASE_EXPIRED] = {"lease-expired", "skipped: its lease has expired or was revoked"},
    [UNDELETE_AGENT_KEY] = {"agent-key",
                            "skipped: belongs to etcd-usher (--prefix=" UNDELETE_AGENT_PREFIX " selects it)"},
    [UNDELETE_CHANGED] = {"changed", "skipped: a client changed it after the plan was made"},
    [UNDELETE_TOO_LARGE] = {"too-large", "skipped: too large for etcd's --max-request-bytes, or for this command"},
};

bool undelete_refuse(struct undelete *run, enum reason reason, struct usher_error *err)
{
    run->reason = reason;
    usher_error_reason(err, reason);
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

const char *undelete_verdict_name(enum undelete_verdict verdict) { return verdicts[verdict].name; }

void undelete_list(struct undelete *run, enum undelete_verdict verdict, struct byte_view key)
{
    struct bounded_text encoded USHER_CLEANUP(bounded_text_done) = {.max_bytes = UNDELETE_BUFFER_BYTES};
    bool is_skipped = !undelete_is_write(verdict);
    char text[KEY_TEXT_BYTES];

    if (run->listed[verdict]++ < LISTED_KEYS)
        admin_print(run->admin, "  %-4s %-13s  %s", is_skipped ? "skip" : "put", verdicts[verdict].name,
                    key_text(key.at, key.bytes, text));
    if (admin_wants_json(run->admin) && (is_skipped || run->admin->settings->is_dry_run) &&
        base64_add(&encoded, (const char *)key.at, key.bytes))
        admin_print_json(run->admin,
                         json_pack("{ss ss ss ss*}", "key", key_text(key.at, key.bytes, text), "key_base64",
                                   bounded_text_c(&encoded), "action", is_skipped ? "skip" : verdicts[verdict].name,
                                   "cause", is_skipped ? verdicts[verdict].name : NULL));
}

void undelete_print_counts(struct undelete *run, const size_t counts[UNDELETE_VERDICTS], enum undelete_verdict first)
{
    bool is_shortened = false;

    for (size_t i = first; i < UNDELETE_VERDICTS; i++) {
        if (counts[i] > 0)
            admin_print(run->admin, "%9zu %s", counts[i], verdicts[i].meaning);
        is_shortened |= run->listed[i] > LISTED_KEYS;
    }
    if (is_shortened && !admin_wants_json(run->admin))
        admin_print(run->admin, "only %d keys of each kind are shown: --output=json lists all %s", LISTED_KEYS,
                    run->is_writing ? "skipped ones" : "with --dry-run");
    memset(run->listed, 0, sizeof run->listed);
}
