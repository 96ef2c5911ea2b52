#include "usher/reasons/reason.h"

#include <stddef.h>

enum remedy_kind { REMEDY_ACTION = 0, REMEDY_INFORMATION, REMEDY_NONE };

struct reason_row {
    enum reason reason;
    enum remedy_kind remedy_kind;
    const char *name, *row, *sentence, *remedy;
};

static const struct reason_row rows[] = {
#define X(number, symbol, short_name, design_row, headline, ...)                                                       \
    {.reason = REASON_##symbol,                                                                                        \
     .name = (short_name),                                                                                             \
     .row = (design_row),                                                                                              \
     .sentence = (headline),                                                                                           \
     .remedy = __VA_ARGS__},
    USHER_REASONS(X)
#undef X
};

static const struct reason_row unknown_row = {
    .name = "unknown", .row = "-", .sentence = "the agent has not made a decision yet", .remedy = NO_REMEDY};

static const struct reason_row *find(enum reason reason)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (rows[i].reason == reason)
            return &rows[i];
    return &unknown_row;
}

const char *reason_name(enum reason reason) { return find(reason)->name; }
const char *reason_row(enum reason reason) { return find(reason)->row; }
const char *reason_sentence(enum reason reason) { return find(reason)->sentence; }
const char *reason_remedy(enum reason reason) { return find(reason)->remedy; }
bool reason_has_remedy(enum reason reason) { return find(reason)->remedy_kind != REMEDY_NONE; }
bool reason_needs_action(enum reason reason) { return find(reason)->remedy_kind == REMEDY_ACTION; }

enum reason reason_at(unsigned index)
{
    return index < sizeof rows / sizeof rows[0] ? rows[index].reason : REASON_UNKNOWN;
}
