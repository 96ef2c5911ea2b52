/* The sources that a restore could use (volumes and snapshots), and which of them is the newest. Pure. */
#pragma once

#include "usher/member/restore/rules/rescue_decision.h"

enum { RESTORE_SOURCES_MAX = MEMBERS_MAX + 8 };

struct restore_source {
    bool is_volume;
    bool is_continuous;             /* the newest change of a continuous backup; `name` is its folder */
    char name[LOCATION_TEXT_BYTES]; /* a volume's pod or URL, or a snapshot's location */
    struct cluster_id cluster;      /* 0 = unknown, as for a snapshot that another tool named */
    uint64_t revision;              /* for a snapshot that was not read, a lower bound */
    int64_t at_s;                   /* when it was taken, or last had a quorum, in seconds since 1970; 0 = unknown */
};

struct restore_sources {
    size_t count;
    struct restore_source list[RESTORE_SOURCES_MAX];
};

/* The cluster that a restore would replace: the recorded one, or the one an unfinished restore abandoned. 0 = none. */
struct cluster_id restore_target_cluster(const struct set_record *record);

/* Adds a source, unless its revision is unknown, the list is full, or it is listed already. */
void restore_sources_add(struct restore_sources *sources, const struct restore_source *source);
/* Starts the list with the volumes in `volumes` and the snapshot in `record`. */
void restore_sources_gather(const struct rescue_facts *volumes, const struct set_record *record,
                            struct restore_sources *out);

/* True if `source` has writes of the target cluster that `chosen` lacks. Data of any other cluster never has. */
bool restore_source_is_newer(const struct set_record *record, const struct restore_source *source,
                             const struct restore_source *chosen);
/* The source that no other is newer than; of equal ones a volume. NULL if the list is empty. */
const struct restore_source *restore_sources_newest(const struct restore_sources *sources,
                                                    const struct set_record *record);
