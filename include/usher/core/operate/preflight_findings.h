/* `etcd-usher preflight`: what speaks against joining this pod, and against moving the cluster to its side, all of it
 * at once (docs/design.md, Orders). Each finding is a row of a table: when it applies, how bad it is, what it does to
 * the move, what was seen, and what mends it. About the cluster that is there: preflight_cluster.c; names, addresses
 * and certificates: preflight_network.c; room, time and flags: preflight_limits.c; what mends some of them outside
 * Kubernetes: preflight_machines.c. */
#ifndef USHER_CORE_PREFLIGHT_FINDINGS_H
#define USHER_CORE_PREFLIGHT_FINDINGS_H

#include "usher/core/cluster/certificate_times.h"
#include "usher/core/cluster/member_settings.h"
#include "usher/core/cluster/port_answer.h"
#include "usher/core/join/join_decision.h"

enum {
    FINDINGS_MAX = 64,
    CLOCK_OFF_MS = 1000,
    CERTIFICATE_SOON_S = 14 * 24 * 3600,
    PREFLIGHT_URLS_MAX = MEMBER_URLS_MAX
};

enum severity {
    SEVERITY_UNKNOWN = 0,
    SEVERITY_NOTE, /* good to know; or it could not be checked, which is never "fine" */
    SEVERITY_WARN,
    SEVERITY_STOP, /* the join or the move would fail, or do harm */
};

struct finding {
    enum severity severity;
    const char *name;     /* for scripts: it stays. The same word as the reason of a join that would wait for it */
    const char *sentence; /* what it does to the move */
    /* In these, {word} stands for what this look showed (operate/preflight_fields.c). A fix is a few words, a newline,
     * and one line to paste; or words alone. */
    const char *seen, *fix;
    uint32_t about;  /* whom: bit i = member i of the list, or the i-th URL of preflight_judge_reach() */
    bool is_ignored; /* it would be SEVERITY_STOP, but the user named it in --ignore-checks */
};

/* What was learnt of a member beside the view; its index is that of the view's list. */
struct preflight_member {
    enum port_word peer;   /* what answers at its peer URLs, from here */
    int64_t round_trip_ms; /* rounded up; 0 = not measured */
    int64_t clock_off_ms;  /* as in struct port_answer */
    struct started_how how;
    bool has_agent; /* an etcd-usher looks after it */
};

/* Does a connection to our own peer URL, from here, end here? */
enum own_port {
    OWN_PORT_UNKNOWN = 0, /* not tried */
    OWN_PORT_LEADS_HERE,
    OWN_PORT_TAKEN,     /* something else listens on it, and it is no etcd of ours */
    OWN_PORT_ELSEWHERE, /* somebody else answers there */
    OWN_PORT_SILENT,
};

/* Of this pod's etcd, as far as its flags were told. */
enum certificate_use { CERTIFICATE_PEER = 0, CERTIFICATE_SERVER, CERTIFICATES };
enum certificate_state { CERTIFICATE_NOT_TOLD = 0, CERTIFICATE_UNREADABLE, CERTIFICATE_READ };
struct certificate_facts {
    enum certificate_state state;
    int64_t left_s;      /* until it ends; 0 also while it does not hold yet */
    enum tri holds_host; /* the host of our URL */
    enum tri serves;     /* it may be shown to those who connect, not by a client alone */
    char problem[PROBLEM_BYTES];
    struct certificate_times times;
};

struct preflight_facts {
    const struct join_facts *join; /* as `init` sees them, but for the view, in which every member was asked, and the
                                      ways, which were, too */
    struct join_decision decision; /* what `init` would do now */
    const struct url_list *client_urls;
    size_t given_count;
    const char (*given)[URL_BYTES]; /* --endpoints, as written: a dns: name stands for addresses that nobody chose */
    bool in_kubernetes;             /* what is advised has to fit here */
    struct member_id ours;          /* this pod is in the list already, as that one; 0 = it is not */
    struct preflight_member members[MEMBERS_MAX];
    struct etcd_flags flags; /* of the etcd that will run here */
    struct certificate_facts certificates[CERTIFICATES];
    enum own_port own_port;
    bool waits_for_callers; /* the other side was told to come */
    size_t caller_count;    /* who came while our port was held open */
};

/* Worst first. */
size_t preflight_judge(const struct preflight_facts *facts, struct finding out_findings[FINDINGS_MAX]);

/* `preflight --reach=URLS`: what this side sees of URLs on the other. */
struct reach_facts {
    size_t count;
    enum reach reach[PREFLIGHT_URLS_MAX];
    enum port_word word[PREFLIGHT_URLS_MAX];
};
size_t preflight_judge_reach(const struct reach_facts *facts, struct finding out_findings[FINDINGS_MAX]);

/* --ignore-checks (preflight_ignore.c). `names` is a comma-separated list. Checks of the quorum, of versions and of the
 * identity of the cluster or a member cannot be ignored. Returns the first entry that is such a check, or none at all;
 * NULL if all are valid. */
const char *preflight_first_not_ignorable(const char *names);
/* Turns the named findings from SEVERITY_STOP into SEVERITY_WARN. The worst stays first. */
void preflight_ignore(const char *names, struct finding *findings, size_t count);

/* Values that both the rows and their words need. */
int64_t preflight_quota(const struct preflight_facts *facts); /* of our etcd, in bytes; INT64_MAX = without a limit */
/* The longest way between two members, or from here to one; 0 = none was measured. *out_from, *out_to: members by their
 * index, where it is between two others; equal = from here. */
int64_t preflight_round_trip(const struct preflight_facts *facts, size_t *out_from, size_t *out_to);
struct preflight_timing {
    int64_t heartbeat_ms, election_ms;
};
/* In use: the shortest of all members whose flags are known, and of our etcd, which has the defaults where nothing was
 * told. Who waits least gives up first. */
struct preflight_timing preflight_timing(const struct preflight_facts *facts);
/* For this distance: the heartbeat at least the round trip, the election ten times that, as etcd's own guide has it;
 * never less than the defaults. */
struct preflight_timing preflight_timing_for(int64_t round_trip_ms);
/* They have different values, and the one to take is the others'. False for what the distance decides. */
bool preflight_flag_differs(const struct preflight_facts *facts, size_t member, enum etcd_flag flag);
/* The values in use are too short for the distance. */
bool preflight_timing_is_short(const struct preflight_facts *facts);
bool preflight_hears(const struct preflight_facts *facts, size_t member); /* its etcd answered at a client URL */
bool preflight_was_given(const struct preflight_facts *facts, const char *address);
/* Given in --endpoints, and no member is there. */
bool preflight_is_vacant(const struct preflight_facts *facts, const struct endpoint_view *endpoint);

#endif
