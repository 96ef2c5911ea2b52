/* A scene is one situation, encoded as small numbers (dimensions), together with the facts that an agent would
 * gather in it. The rules read the numbers and the decision reads the facts, so the two are independent. Facts are
 * mutated in place, and the large arrays are never copied. */
#pragma once

#include "usher/cluster/quorum.h"
#include "usher/member/join/rules/join_decision.h"

enum {
    SELF_ID = 0xa0,  /* the member on our volume, which the member list may contain */
    FIRST_ID = 0xa1, /* the others: 0xa1 to 0xa5 */
    GONE_ID = 0xa9,  /* a member that is in no list */
    OUR_CLUSTER = 0xc1,
    OTHER_CLUSTER = 0xc2,
    OTHERS_MAX = 5,
    DB_BYTES = 1000
};

enum dimension {
    REACH,
    OTHERS, /* a multiset of kinds, by number */
    SELF,   /* our entry in the list */
    SELF_URL,
    SECOND, /* does another member hold our peer URL, too? */
    STRAY,  /* does an endpoint of another cluster answer, too? */
    WAL,
    RECORD,
    PERMIT,
    PERMIT_FROM,
    GAUGE,
    LOOKED,
    LEFT,
    JOIN_RECORD,
    NONCE,
    TRACE,
    NOTES, /* usher.json */
    SLOT,
    REJOIN,
    BOOTSTRAP,
    HAS_RECORD,
    EXPECTED,
    STALE_DATA,
    LOST_DATA,
    UNREADABLE_DATA,
    SINCE_REMOVAL,
    FREE_SPACE,
    LIVES,
    PLAN,
    POD_REMOVED,
    PLACE,
    OUTSIDE, /* evidence for or against a bootstrap when no endpoint responds */
    SIBLING, /* another slot of the recorded cluster */
    MOVED,   /* the set record says that its StatefulSet migrated away */
    DIMENSIONS
};

enum poll_outcome {
    POLL_LIST, /* a linearizable read of our cluster */
    POLL_OTHER_LIST,
    POLL_UNREACHABLE,
    POLL_UNREACHABLE_INCOMPLETE, /* "unreachable", but one request did not finish */
    POLL_UNREACHABLE_BUT_REFUSES,
    POLL_NO_QUORUM,
    POLL_NO_QUORUM_COPY, /* ... and an endpoint responds with our member ID */
    POLL_UNKNOWN,
    POLL_NOT_RUN,
    POLL_OUTCOMES
};
enum kind {
    VOTER_UP,
    VOTER_DOWN,
    VOTER_UNSTARTED,
    LEARNER_UP,
    LEARNER_DOWN,
    LEARNER_UNSTARTED,
    KINDS,
    SELF_ABSENT = KINDS,
    SELVES
};
enum self_url { URL_OURS, URL_OURS_AND_MORE, URL_ANOTHER, SELF_URLS };
enum stray { STRAY_ABSENT, STRAY_GIVEN, STRAY_REMEMBERED, STRAYS };
enum wal { W_NONE, W_IDS, W_IDS_GONE, W_IDS_FOREIGN, W_REMAINS, W_TORN, W_UNREADABLE, W_UNKNOWN, WALS };
enum record {
    R_EMPTY,
    R_CLAIMED_OURS,
    R_CLAIMED_OURS_NONCE_LOST,
    R_CLAIMED_OTHER,
    R_OURS,       /* our cluster, our slot is SELF_ID */
    R_OURS_GONE,  /* ... is GONE_ID */
    R_OURS_FIRST, /* ... is FIRST_ID */
    R_OURS_NO_SLOT,
    R_FOREIGN,     /* another cluster, our slot is SELF_ID */
    R_FORGOT_OURS, /* empty, and our cluster was declared gone */
    R_UNREADABLE,  /* with leftovers of an earlier read */
    R_NOT_CONFIGURED,
    R_UNKNOWN,
    R_NOT_READ, /* NULL */
    RECORDS
};
enum permit_choice {
    P_NONE,
    P_REPLACE_SELF,
    P_START_SELF,
    P_ARCHIVE_SELF,
    P_DROP_SELF,
    P_FORGET_OURS,
    P_FORGET_OTHER,
    P_FORGET_NONCE,
    P_ARCHIVE_SLOT,
    P_DROP_SLOT,
    P_REPLACE_WRONG,
    P_START_GONE,
    P_ARCHIVE_GONE,
    PERMITS
};
enum left { LEFT_NONE, LEFT_OURS, LEFT_OLDER, LEFTS };
enum join_record { J_NONE, J_SELF, J_OLDER, J_SELF_OTHER_CLUSTER, JOIN_RECORDS };
enum nonce { N_NONE, N_FRESH, N_USED, N_ANOTHER, NONCES };
enum bootstrap { B_RECORD, B_NEVER, B_ONCE_OURS, B_ONCE_OTHER, BOOTSTRAPS };
enum expected { E_ANY, E_OURS, E_OTHER, EXPECTEDS };
enum gauge { G_UNKNOWN, G_CONNECTED, G_DOWN, G_RECEIVING, GAUGES };
enum outside {
    O_REFUSED, /* no API; every endpoint refuses the connection */
    O_SILENT,  /* no API */
    O_NO_POD_READY,
    O_POD_READY,
    O_NOT_FIRST, /* no pod is ready, and another pod has the lowest ordinal */
    O_API_UNKNOWN,
    O_NO_SET,        /* a standalone pod; every endpoint refuses */
    O_NO_SET_SILENT, /* ... times out */
    OUTSIDES
};
enum sibling { S_NONE, S_MAY_HOLD_DATA, S_EMPTY, S_LEFT, SIBLINGS };
enum since { SINCE_NEVER, SINCE_JUST, SINCE_LONG, SINCES };
enum space { SPACE_UNKNOWN, SPACE_ENOUGH, SPACE_SHORT, SPACES };

struct scene {
    unsigned char at[DIMENSIONS];
    unsigned short others; /* OTHERS has more values than a byte */
    struct join_facts facts;
    struct cluster_view view;
    struct set_record record;
    bool is_view_stale;
    size_t other_count;
    enum kind other_kinds[OTHERS_MAX];
    size_t rewritten; /* the index of the member that last had our peer URL */
};

const char *dimension_name(enum dimension dimension);
unsigned dimension_count(enum dimension dimension); /* how many values it has */

void scene_init(struct scene *scene);
void scene_set(struct scene *scene, enum dimension dimension, unsigned value);
/* Call this after the last scene_set, and before the decision. */
void scene_settle(struct scene *scene);

/* Multisets of at most OTHERS_MAX kinds are numbered in order of size. Returns how many have at most `members`
 * elements. */
unsigned others_count(unsigned members);
size_t others_unpack(unsigned number, enum kind out_kinds[OTHERS_MAX]);

/* Facts for the rules, derived from the dimensions alone. */
enum { ENTRY_ABSENT = -1, ENTRY_AMBIGUOUS = -2 };
int scene_own_entry(const struct scene *scene); /* index in the list */
bool scene_has_ids(const struct scene *scene);
uint64_t scene_wal_member(const struct scene *scene);
uint64_t scene_wal_cluster(const struct scene *scene);
enum kind scene_kind_at(const struct scene *scene, int index);
uint64_t scene_id_at(const struct scene *scene, int index);
bool scene_holds_our_url(const struct scene *scene, int index);
bool scene_permits(const struct scene *scene, enum permit_kind kind, uint64_t id);
bool scene_permits_slot(const struct scene *scene, enum permit_kind kind);
bool scene_record_names_cluster(const struct scene *scene);
bool scene_removal_is_safe(const struct scene *scene, int index);
/* Returns true if enough voters are up to serve a linearizable read. */
bool scene_has_quorum(const struct scene *scene);

static inline bool kind_is_learner(enum kind kind) { return kind >= LEARNER_UP && kind <= LEARNER_UNSTARTED; }
static inline bool kind_is_up(enum kind kind) { return kind == VOTER_UP || kind == LEARNER_UP; }
static inline bool kind_is_started(enum kind kind) { return kind != VOTER_UNSTARTED && kind != LEARNER_UNSTARTED; }
