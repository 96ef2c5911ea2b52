/* A permit is an operator's one-time approval of one unsafe step on a named target (agent/member/join/rules/README.md,
 * Permits). The set record's key `permit` and the data volume's file `usher-permit` hold them, separated by commas or
 * line breaks. */
#pragma once

#include <stddef.h>

#include "usher/cluster/ids.h"

enum { PERMITS_MAX = 16, PERMIT_NAME_BYTES = 256 };

enum permit_kind {
    PERMIT_UNKNOWN = 0,
    PERMIT_ARCHIVE, /* G4 foreign data (member ID), J5 unreadable data (slot name) */
    PERMIT_REPLACE, /* J14: that member is dead, and may be replaced */
    PERMIT_START,   /* G4: this volume is the right one; never overrides a running copy */
    PERMIT_DROP,    /* ARCHIVE without space: delete instead */
    PERMIT_FORGET,  /* J16, G5: that cluster (ID) or claim (nonce) is permanently gone */
    PERMIT_RESCUE,  /* has no effect */
    PERMIT_RESTORE, /* replace that cluster with a snapshot; valid only in the set record */
};

enum permit_source { PERMIT_FROM_UNKNOWN = 0, PERMIT_FROM_RECORD, PERMIT_FROM_FILE };

struct permit {
    enum permit_kind kind;
    enum permit_source source;
    uint64_t id;                  /* 0 when `name` is not hex */
    char name[PERMIT_NAME_BYTES]; /* as written */
};

struct permit_list {
    size_t count;
    struct permit permits[PERMITS_MAX];
    bool has_bad_entry; /* an entry was invalid: it grants nothing, and is reported with each REFUSE and WAIT */
};

/* Appends the permits in `text` to `list`. Invalid entries grant nothing, and set has_bad_entry. */
void permit_list_parse(struct permit_list *list, const char *text, enum permit_source source);
/* Finds a permit by ID (0 never matches) or by literal name (NULL and "" never match). NULL if there is none. */
const struct permit *permit_find(const struct permit_list *list, enum permit_kind kind, uint64_t id, const char *name);
const char *permit_kind_name(enum permit_kind kind); /* "archive" ... */
