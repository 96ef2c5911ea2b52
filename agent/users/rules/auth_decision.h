/* Whether the agent enables etcd's authentication (--enable-auth). */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/set_record.h"

struct auth_facts {
    bool has_credentials;     /* --user */
    bool may_enable;          /* --enable-auth */
    bool is_voter;            /* the local member */
    bool has_quorum;          /* through the local etcd */
    enum tri is_enabled;      /* as etcd has just reported it */
    bool has_seen_other_site; /* a voter of another StatefulSet, in this cluster */
    const struct cluster_view *view;
    const struct set_record *record;
};

enum auth_action {
    AUTH_NOTHING = 0,
    AUTH_WARN, /* disabled, and the agent may not enable it */
    /* disabled, but not all voters are known to belong to this StatefulSet; a newer set record may change that */
    AUTH_POSTPONE,
    /* disabled, but other sites have yet to join the restored cluster, and may have no credentials for that */
    AUTH_AWAIT_SITES,
    AUTH_ENABLE,
};

/* Whether to ask etcd for the state of its authentication at all. Ignores `is_enabled`. */
bool auth_is_monitored(const struct auth_facts *facts);

/* True if all voters are known to belong to this StatefulSet. Reads only `view` and `record`. */
bool auth_has_only_our_voters(const struct auth_facts *facts);

enum auth_action auth_decide(const struct auth_facts *facts);

/* True if the record still awaits other sites although that wait is over. It must not resume when they leave. */
bool auth_wait_is_over(const struct auth_facts *facts);
