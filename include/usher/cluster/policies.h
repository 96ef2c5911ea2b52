/* The types and limits of settings that the sidecar's rules read. join_facts.h has those of the join. */
#pragma once

enum leave_policy { LEAVE_UNKNOWN = 0, LEAVE_PROVEN, LEAVE_ALWAYS, LEAVE_ASKED, LEAVE_NEVER };

enum { LEADER_PREFERENCES_MAX = 16 };

/* The shortest --janitor-after: a reboot or an image pull must not count as a dead member. An election does not count,
 * because only a leader measures the time. */
enum { JANITOR_MIN_MS = 60 * 1000 };

/* The shortest --snapshot-every: a snapshot's name has its time in seconds. */
enum { SCHEDULE_MIN_MS = 1000 };

enum { DAY_MINUTES = 24 * 60 }; /* in UTC */

/* The daily window [from, until), in minutes since midnight UTC. It spans midnight if until < from. Both 0 = never. */
struct day_span {
    int from, until;
};

/* `etcd-usher secrets --rotate` (agent/secrets/rules/README.md, Rotation). */
enum rotation_step { ROTATION_NONE = 0, ROTATION_CA_TRUST, ROTATION_CA_SIGN, ROTATION_CA_FINISH, ROTATION_PASSWORD };
