/* An order of a person to the whole cluster, from any place that reaches it: look, decide one step, do it, look again.
 * One file an order in agent/operate/; what it may do is decided in core/operate/. */
#ifndef USHER_OPERATE_ADMIN_H
#define USHER_OPERATE_ADMIN_H

#include "usher/core/operate/defrag_decision.h"
#include "usher/core/sidecar/leave_decision.h"
#include "usher/join/usher.h"

enum { ORDER_TEXT_BYTES = 1024 };

struct order {
    const struct settings *settings; /* its words are whom or what the order is about */
    const struct world *world;
    struct usher usher;       /* its view is of the last look, in which every member was asked */
    struct leave_facts facts; /* of that look: what the decisions about leaders and removals take */
    size_t whom_count;        /* the members that the words name; an ID may be one that the list does not hold */
    struct member_id whom[ORDER_WORDS_MAX];
    bool was_checked;            /* all of them are known, and the order's own check let them pass */
    bool is_again;               /* the step was tried before and not taken: nothing new is to be said of it */
    char refusal[PROBLEM_BYTES]; /* why the last step was not taken, in etcd's or curl's words; "" = it was */
    struct deadline ends_by;     /* --timeout; never = as long as it goes on */
    enum reason waits_for;       /* these three belong to order_linger() */
    int64_t waits_since_ms;
    bool was_told_network;
    struct shrink_progress shrink;
    struct order_decision decision; /* the last one of order_run() */
    void *own;                      /* the running command's own state */
    bool hurries;                   /* the next look waits for nobody who kept silent in the last one */
    size_t known_count;             /* where the members of the last list can be asked */
    char known[ENDPOINTS_MAX][URL_BYTES];
    /* A line for people, without a newline: what is done, or waited for. */
    void (*say)(void *self, const char *line);
    /* A question to the person at the terminal; true = yes. NULL = nobody sits there. */
    bool (*ask)(void *self, const char *question);
    void *say_self; /* of both */
};

/* What an order is made of. */
struct order_kind {
    const char *done_prefix; /* printed before the final message; NULL = none */
    bool wants_members;      /* its words name members: they are looked for in the first list */
    /* Once, by the first list, before anything is changed. It may add to `whom`; false: the order ends as err says.
     * NULL = nothing to check. */
    bool (*check)(struct order *order, struct usher_error *err);
    void (*observe)(struct order *order); /* reads further facts after each poll of the members; NULL = none */
    struct order_decision (*decide)(const struct order *order);
    /* Its own steps: all but ORDER_MOVE_LEADER. Tells the step, and takes it; with --dry-run the last look shall say
     * that it was taken. True = taken. NULL = it has none. */
    bool (*take)(struct order *order, const struct order_decision *decision);
    /* In place of these two, for an order that changes no member. */
    enum usher_exit (*run)(struct order *order, struct usher_error *err);
};

/* `order` comes zeroed, from calloc: it is as large as struct usher. Borrowed: all the rest. */
void order_init(struct order *order, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* A barrier read, and a word of every member: 2 s at most where one keeps silent, unless the order hurries. What it
 * showed stands in usher.view and facts; a look that failed shows no quorum. */
void order_look(struct order *order);

/* Until it is done, refused, or --timeout is over (0: ORDER_PATIENCE_MS without a step forward). With --dry-run each
 * step is told and taken to have worked, and nothing is changed. err has what keeps it from going on, in a person's
 * words. */
enum usher_exit order_run(struct order *order, const struct order_kind *kind, struct usher_error *err);

enum { ORDER_PATIENCE_MS = 60 * 1000 };

/* For who reads: looks until `decide` wants no more waiting, or the time is over. Returns the last decision. */
struct order_decision order_await(struct order *order, struct order_decision (*decide)(struct order *order, void *self),
                                  void *self, struct deadline by);
/* What a decision means and what to do, with its target's name, into err. Returns `exit`. */
enum usher_exit order_explain(const struct order *order, const struct order_decision *decision, enum usher_exit exit,
                              struct usher_error *err);
/* Whom a word means, added to order->whom. False: err says whom the cluster has. */
USHER_MUST_CHECK bool order_find_whom(struct order *order, const char *word, struct usher_error *err);

/* Silence is never death (docs/design.md, Dead members): of these members, by index in the last look's list, whom do
 * the gauges of a quorum of voters show down, twice? Takes 2 s where anybody is silent. `out` comes zeroed. */
void order_find_dead(const struct order *order, const bool is_silent[MEMBERS_MAX], bool out_is_dead[MEMBERS_MAX]);

/* A line for each pair that is out of touch, as of the last look, with the URL that is not reached. False: nobody knows
 * of one. Takes a read of the voters' gauges a member. */
bool order_say_network(const struct order *order);
/* The order waits, for this. After 20 s it says once who does not reach whom, and what to do. */
void order_linger(struct order *order, enum reason reason);

/* "etcd-1 (2ac9077694729db1, http://etcd-1.west:2379)" */
const char *order_describe(const struct order *order, struct member_id id, char out[ORDER_TEXT_BYTES]);
/* Who was asked, and why nobody could answer for a quorum; "" where somebody did. */
void order_describe_silence(const struct order *order, char out[ORDER_TEXT_BYTES]);
/* --dry-run: it leads from now on. */
void order_pretend_leader(struct order *order, struct member_id to);
/* --dry-run: it is out of the list, if it was there. */
void order_pretend_gone(struct order *order, struct member_id id);
void order_say(const struct order *order, const char *format, ...) USHER_PRINTF(2, 3);
/* Was the step taken? If not, its answer is told when it is another than before. */
bool order_took(struct order *order, const struct etcd_answer *answer);
/* Removes the member through another voter. True if it is gone, also if it was already. */
bool order_remove(struct order *order, struct member_id id);

extern const struct order_kind order_handover;  /* `etcd-usher handover [MEMBER]` */
extern const struct order_kind order_retire;    /* `etcd-usher retire MEMBER...`, `etcd-usher retire --other-side` */
extern const struct order_kind order_replace;   /* `etcd-usher replace POD` */
extern const struct order_kind order_snapshot;  /* `etcd-usher snapshot FILE [MEMBER]` */
extern const struct order_kind order_rescue;    /* `etcd-usher rescue` */
extern const struct order_kind order_restore;   /* `etcd-usher restore [SNAPSHOT]` */
extern const struct order_kind order_verify;    /* `etcd-usher verify` */
extern const struct order_kind order_import_v2; /* `etcd-usher import-v2` */
extern const struct order_kind order_shrink;    /* `etcd-usher shrink` */

#endif
