/* How etcd stores its history in bbolt. The bucket "key" maps a record's place in the history to a mvccpb.KeyValue, the
 * bucket "lease" an ID to a leasepb.Lease, and the bucket "meta" has the compaction marks. Numbers are big-endian. */
#pragma once

#include <stdint.h>

#define MARK_FINISHED "finishedCompactRev"
#define MARK_SCHEDULED "scheduledCompactRev"

/* A key of the bucket "key": the revision, '_', the position, and 't' for a tombstone. A mark has the same form. */
enum { REVISION_BYTES = 17, REVISION_SEPARATOR_AT = 8, REVISION_POSITION_AT = 9, LEASE_ID_BYTES = 8 };
enum { LEASE_FIELD_ID = 1, LEASE_FIELD_TTL = 2 };
/* The field numbers of mvccpb.KeyValue. */
enum { FIELD_KEY = 1, FIELD_CREATE_REVISION, FIELD_MOD_REVISION, FIELD_VERSION, FIELD_VALUE, FIELD_LEASE };

static inline uint64_t mvcc_number(const uint8_t at[8])
{
    uint64_t value = 0;

    for (int i = 0; i < 8; i++)
        value = value << 8 | at[i];
    return value;
}

static inline void mvcc_put_number(uint8_t at[8], uint64_t value)
{
    for (int i = 7; i >= 0; i--, value >>= 8)
        at[i] = (uint8_t)value;
}
