/* 1xx, from 140: joining with an empty volume. Columns as in reason.h. No decision returns 151, quorum-forbids: a
 * member is removed only if it is down and a quorum responded without it. Released names stay defined. */
#pragma once

#define USHER_REASONS_JOIN(X)                                                                                          \
    X(140, START_JOINING, "start-joining", "J9",                                                                       \
      "this member was added to the cluster: starting etcd for the first time", NO_REMEDY)                             \
    X(141, ADD_LEARNER, "add-learner", "J10", "this pod is not in the member list: adding it as a learner", NO_REMEDY) \
    X(169, ADD_VOTER, "add-voter", "J10",                                                                              \
      "this pod is not in the member list: adding it as a voter, because etcd 3.3 has no learners", NO_REMEDY)         \
    X(1701, LOWER_ORDINAL_FIRST, "lower-ordinal-first", "J10",                                                         \
      "waiting for the pods with lower ordinals to join, because etcd 3.3 has no learners",                            \
      NO_ACTION("nothing while those pods are joining. Otherwise check the first pod that is not ready"))              \
    X(172, SINGLE_MEMBER_TOO_OLD, "single-member-too-old", "J10",                                                      \
      "the only member runs etcd 3.3 or older: a failed join would cost the quorum permanently",                       \
      "take a snapshot of that member and upgrade it in place to 3.4, one minor version at a time. This pod then "     \
      "joins as a learner")                                                                                            \
    X(142, REPLACE_UNSTARTED, "replace-unstarted", "J11",                                                              \
      "this pod has an outdated member that never started: removing it and joining again", NO_REMEDY)                  \
    X(143, LIVE_TWIN, "live-twin", "J12", "this volume is empty, but another etcd is running as this pod's member",    \
      "give this pod or machine a unique name and peer URL, or stop the other etcd that uses them")                    \
    X(144, REPLACE_LOST, "replace-lost", "J13",                                                                        \
      "this pod's volume is empty: removing its previous member and rejoining as a new member", NO_REMEDY)             \
    X(145, LOST_UNPROVEN_WAIT, "lost-unproven-wait", "J14",                                                            \
      "this volume is empty: checking that this pod's previous member is really down",                                 \
      NO_ACTION("nothing: the agent keeps checking for 10 s"))                                                         \
    X(146, LOST_UNPROVEN, "lost-unproven", "J14",                                                                      \
      "this volume is empty, and the agent cannot confirm that this pod's previous member is down",                    \
      "attach the original volume. If it is permanently lost, grant the permit replace=ID to remove that member and "  \
      "rejoin (a one-time approval: docs/permits.md)")                                                                 \
    X(147, LOST_REFUSED, "lost-refused", "J13",                                                                        \
      "this volume is empty, and replacing this pod's previous member requires approval",                              \
      "attach the original volume. If it is permanently lost, grant the permit replace=ID to remove that member and "  \
      "rejoin (a one-time approval: docs/permits.md). With a set record, --lost-data=replace (chart: usher.lostData) " \
      "does this automatically")                                                                                       \
    X(148, TWO_ENTRIES, "two-entries", "-", "two members match this pod, by peer URL or by the ID in the set record",  \
      "check `etcdctl member list`, and remove the wrong member by its ID")                                            \
    X(149, NO_QUORUM_WAIT, "no-quorum-wait", "J15", "cannot join: the cluster responds, but has no quorum",            \
      "start the members that are down: `etcd-usher status` lists them. If a majority is permanently lost, see "       \
      "docs/disaster-recovery.md")                                                                                     \
    X(150, REMOVAL_SPACING, "removal-spacing", "J11",                                                                  \
      "waiting before rejoining: etcd rejects a member ID that was removed in the same second", NO_REMEDY)             \
    X(152, NOTES_UNREADABLE, "notes-unreadable", "-",                                                                  \
      "the state file usher.json in the data directory is unreadable or from a newer release",                         \
      "correct its permissions or contents. If a newer etcd-usher ran here before, run that release again. Remove "    \
      "the file only if this volume is new")                                                                           \
    X(154, LEARNER_BEFORE_US, "learner-before-us", "J10",                                                              \
      "waiting to join: another member is a learner, and etcd's learner limit is reached",                             \
      NO_ACTION("nothing while that learner is catching up. If it never starts, it blocks all joins: start its pod, "  \
                "or remove it with `etcd-usher remove-member`"))                                                       \
    X(155, VOLUME_TOO_SMALL, "volume-too-small", "J10",                                                                \
      "cannot join: this volume has too little free space for the cluster's database",                                 \
      "expand the volume, or free space on it (`etcd-usher archives` lists old data directories). Other pods can "     \
      "join in the meantime")                                                                                          \
    X(156, OWN_URL_UNKNOWN, "own-url-unknown", "J10",                                                                  \
      "cannot join: the host name in this member's peer URL does not resolve",                                         \
      "check --peer-url (chart: advertise.peerUrl) for a typo. On Kubernetes, the headless Service needs "             \
      "publishNotReadyAddresses: true")                                                                                \
    X(157, NAME_UNKNOWN, "name-unknown", "J10",                                                                        \
      "cannot join: the host name in another member's peer URL does not resolve from here",                            \
      "check that member's pod, its Service and DNS. If it is at another site, add its name to this site's DNS. If "   \
      "the member is permanently gone, remove it with `etcd-usher remove-member`")                                     \
    X(182, MEMBER_CORRUPT, "member-corrupt", "J10",                                                                    \
      "cannot join during a CORRUPT alarm: a new member might copy corrupt data",                                      \
      "run `etcd-usher verify` on a running member, and replace any member that differs. Once the remaining members "  \
      "have the same keys, run `etcdctl alarm disarm` (docs/disaster-recovery.md)")                                    \
    X(158, MEMBER_ELSEWHERE, "member-elsewhere", "J10",                                                                \
      "cannot join: a running member is unreachable at its registered peer URL",                                       \
      NO_ACTION("nothing if its address has just changed: its agent updates the member list. Otherwise make that URL " \
                "reachable "                                                                                           \
                "from here"))                                                                                          \
    X(159, NAMES_UNCLEAR, "names-unclear", "J10", "waiting to join: DNS lookups for the peer URLs get no response",    \
      NO_ACTION("nothing: after 10 s the agent continues without this check"))                                         \
    X(160, VOTER_AWAY, "voter-away", "J10", "cannot join while a voter is unavailable",                                \
      "start that voter: `etcd-usher status` shows which one is down. If it is permanently gone, remove it with "      \
      "`etcd-usher remove-member`")                                                                                    \
    X(161, START_AWAITED, "start-awaited", "J9",                                                                       \
      "starting etcd as the unstarted voter registered at this peer URL: the quorum needs it", NO_REMEDY)              \
    X(170, NOBODY_CALLS, "nobody-calls", "J9",                                                                         \
      "the cluster lists an unstarted voter at this peer URL, but no peer has connected here",                         \
      NO_ACTION("nothing: after a minute etcd starts as that member. If another machine has the same --peer-url, "     \
                "correct that "                                                                                        \
                "now"))                                                                                                \
    X(162, OWN_URL_HELD, "own-url-held", "J10", "cannot join: this member's peer URL resolves to another member",      \
      "correct --peer-url (chart: advertise.peerUrl), or its host name in DNS or /etc/hosts. If a pod's IP address "   \
      "has just changed, wait for DNS to update")                                                                      \
    X(163, QUOTA_TOO_SMALL, "quota-too-small", "J10",                                                                  \
      "cannot join: the database exceeds this etcd's quota, which would raise a NOSPACE alarm",                        \
      "give this etcd the same --quota-backend-bytes (chart: quotaBackendBytes) as the other members "                 \
      "(docs/maintenance.md)" ROLL_OUT_WAITS)                                                                          \
    X(164, LEARNER_LEFT_BEHIND, "learner-left-behind", "J10",                                                          \
      "removing another pod's learner, which is down and blocks joins; that pod will join again", NO_REMEDY)           \
    X(166, LOST_ELSEWHERE_WAIT, "lost-elsewhere-wait", "J13",                                                          \
      "a member with this name at a different address does not respond, and may be restarting",                        \
      NO_ACTION("nothing: after 5 minutes this machine replaces it. If that member is still in use, give this "        \
                "machine a different --name now"))                                                                     \
    X(165, RECORD_OF_ANOTHER, "record-of-another-set", "J10",                                                          \
      "cannot join: the set record and --endpoints refer to different clusters or StatefulSets",                       \
      "give each StatefulSet or group of machines its own state (--set-record). After a manual restore, the set "      \
      "record must contain the new cluster ID (docs/disaster-recovery.md). If the set record is correct, list its "    \
      "members in --endpoints (chart: join.endpoints)")                                                                \
    X(167, ETCD_IS_TRIED, "etcd-is-tried", "J10",                                                                      \
      "waiting for a trial start of etcd before adding this pod to the cluster",                                       \
      NO_ACTION("nothing. If this persists, etcd's container is not starting: check `kubectl describe pod`"))          \
    X(168, ETCD_CANNOT_START, "etcd-cannot-start", "J10",                                                              \
      "etcd failed its trial start, so this pod was not added to the cluster",                                         \
      "correct the flag, variable, file or address that etcd's error names; the agent retries automatically")          \
    X(174, PEER_URL_PROXIED, "peer-url-proxied", "J10",                                                                \
      "etcd would reach a peer through an HTTP proxy, and exits if that answers 403",                                  \
      "add the peers' domain to NO_PROXY for every member's etcd, and restart those members. A rollout waits for a "   \
      "pod that has not joined, so first undo the scale-up that created it. If the proxy forwards to every member, "   \
      "set --ignore-checks=peer-url-proxied (chart: USHER_IGNORE_CHECKS in usher.extraEnv)")
