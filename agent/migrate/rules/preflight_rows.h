/* The row type of the preflight tables, and the predicates that several tables share. */
#pragma once

#include "usher/migrate/rules/preflight_findings.h"

/* Tests the member at this index of the view's list. */
typedef bool preflight_predicate(const struct preflight_facts *facts, size_t member);

/* When a finding applies: every test that is not NULL must pass. */
struct preflight_condition {
    bool (*holds)(const struct preflight_facts *facts);
    preflight_predicate *any_member; /* a member other than ours matches; `about` gets a bit for each that does */
    bool (*any_certificate)(const struct certificate_facts *certificate); /* likewise for `files` */
    bool (*any_volume)(const struct volume_latency *volume);              /* likewise, by enum volume_use */
    /* May also set `about`, and override the severity or the texts. */
    bool (*custom)(const struct preflight_facts *facts, struct finding *finding);
};

/* Initializes a condition. With bare braces, clang-format would give each field of a row its own line. */
#define WHEN(...)                                                                                                      \
    {                                                                                                                  \
        __VA_ARGS__                                                                                                    \
    }

struct preflight_row {
    enum severity severity;
    const char *name; /* NULL = that of `reason` */
    struct preflight_condition when;
    enum preflight_evidence seen; /* from here on as in struct finding */
    enum reason reason;
    const char *sentence, *fix, *paste; /* without a sentence or a reason, `when.custom` supplies the reason */
    enum preflight_command command;
};

struct preflight_table {
    size_t count;
    const struct preflight_row *rows;
};
extern const struct preflight_table preflight_cluster_rows, preflight_network_rows, preflight_limit_rows;

/* Gives the finding the reason's name, sentence and remedy. Returns false for REASON_UNKNOWN. */
bool preflight_use_reason(struct finding *finding, enum reason reason);
/* Replaces the fix, and drops the command that belonged to it. */
void preflight_replace_fix(struct finding *finding, const char *fix);

/* Returns the linearizable member list, or NULL if there is none. */
const struct member_list *preflight_list(const struct preflight_facts *facts);
/* Returns a mask with a bit for each member other than ours that matches; 0 without a member list. */
uint32_t preflight_matching_members(const struct preflight_facts *facts, preflight_predicate *matches);
/* True if the member's etcd responded at a client URL. */
bool preflight_member_responds(const struct preflight_facts *facts, size_t member);
/* True if a server responds at the member's peer URLs, in any way. */
bool preflight_peer_url_responds(const struct preflight_facts *facts, size_t member);
