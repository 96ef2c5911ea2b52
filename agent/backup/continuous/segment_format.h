/* The protobuf fields of a segment (docs/design.md, Stored formats). */
#pragma once

enum { SEGMENT_FORMAT = 1 };

enum segment_field {
    SEGMENT_FIELD_FORMAT = 1,
    SEGMENT_FIELD_CLUSTER,
    SEGMENT_FIELD_TIME,
    SEGMENT_FIELD_PUT,
    SEGMENT_FIELD_DELETE,
    SEGMENT_FIELD_LEASE,
    SEGMENT_FIELD_TTL,
    SEGMENT_FIELD_END,
};
