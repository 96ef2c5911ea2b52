/* etcd's alarms. An alarm is cluster-wide state in the database: it outlives the member that it names, and it is part
 * of every snapshot. While any alarm is active, the whole cluster refuses writes. */
#pragma once

#include "usher/cluster/cluster_view.h"

enum alarm_type { ALARM_UNKNOWN = 0, ALARM_NO_SPACE, ALARM_CORRUPT };

struct alarm {
    enum alarm_type type;
    struct member_id member; /* 0 = it names no member */
};

struct alarm_list {
    bool is_known;
    size_t count;
    struct alarm alarms[2 * ALARMS_MAX];
};

const char *alarm_type_name(enum alarm_type type); /* as etcd spells it: "NOSPACE", "CORRUPT" */

/* The alarms in this endpoint's status. Unknown if it did not answer the status request. */
struct alarm_list alarm_list_of(const struct endpoint_view *endpoint);
size_t alarm_list_count(const struct alarm_list *list, enum alarm_type type);
bool alarm_list_has(const struct alarm_list *list, enum alarm_type type, struct member_id member);

/* For a cluster that was just bootstrapped, with these members: did the alarm come with the snapshot? A restore assigns
 * new member IDs, so an inherited alarm names none of them. etcd raises an alarm without an ID only after it has
 * compared several members. False if `members` is empty. */
bool alarm_is_inherited(struct alarm alarm, const struct member_list *members);
