/* The disk space that archives of old data take on this member's volumes. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct archive_usage {
    bool is_known;
    uint64_t count, bytes;                   /* all archives */
    uint64_t replaced_count, replaced_bytes; /* the subset that a restore replaced, which is deleted only on request */
};
