/* 1xx, from 140 on: a pod without data joins. Columns as in reason.h.
 * 151, quorum-forbids: no decision gives it any more (who is taken out is down, and a quorum answered without it). A released name stays known. */
#ifndef USHER_CORE_REASON_JOIN_H
#define USHER_CORE_REASON_JOIN_H

#define USHER_REASONS_JOIN(X)                                                                                                              \
    X(140, START_JOINING, "start-joining", "J9", "our entry in the member list has not started yet: etcd starts with it", "nothing")       \
    X(141, ADD_LEARNER, "add-learner", "J10", "no entry of ours exists: this pod is added as a learner", "nothing")                        \
    X(169, ADD_VOTER, "add-voter", "J10", "no entry of ours exists, and etcd 3.3 knows no learners: this pod is added as a voter",         \
      "nothing")                                                                                                                           \
    X(172, SINGLE_MEMBER_TOO_OLD, "single-member-too-old", "J10",                                                                          \
      "the only member runs etcd 3.3 or older: a failed join would cost the quorum permanently",                                           \
      "take a snapshot of that member and upgrade it in place to 3.4, one minor version at a time. This pod then joins as a learner")      \
    X(142, REPLACE_UNSTARTED, "replace-unstarted", "J11",                                                                                  \
      "an entry that never started holds our slot: it is removed, and this pod is added anew", "nothing")                                  \
    X(143, LIVE_TWIN, "live-twin", "J12", "our data is gone, yet an etcd elsewhere runs as our member",                                    \
      "give this pod or machine a name and a peer URL of its own, or stop the other one that has them")                                    \
    X(144, REPLACE_LOST, "replace-lost", "J13", "our slot's member lost its volume and is down: it is removed, and this pod joins anew",   \
      "nothing")                                                                                                                           \
    X(145, LOST_UNPROVEN_WAIT, "lost-unproven-wait", "J14", "this volume is empty, and our slot's member is not proven dead yet",          \
      "nothing: it looks again for 10 s")                                                                                                  \
    X(146, LOST_UNPROVEN, "lost-unproven", "J14", "this volume is empty, and our slot's member cannot be proven dead",                     \
      "attach the old volume; or, if it is lost, permit replace=ID")                                                                       \
    X(147, LOST_REFUSED, "lost-refused", "J13", "this volume is empty, and only a person may say that our member's data is lost",          \
      "attach the old volume; or, if it is lost, permit replace=ID (with a set record --lost-data=replace does it by itself)")             \
    X(148, TWO_ENTRIES, "two-entries", "-", "two members could be ours: the peer URLs or the set record name both",                        \
      "look at `etcdctl member list`, and remove the wrong one by its ID")                                                                 \
    X(149, NO_QUORUM_WAIT, "no-quorum-wait", "J15", "the cluster lives, but has no quorum to change anything",                             \
      "bring its other members back")                                                                                                      \
    X(150, REMOVAL_SPACING, "removal-spacing", "J11", "etcd refuses an ID that was removed in the same second", "nothing")                 \
    X(151, QUORUM_FORBIDS, "quorum-forbids", "Quorum rule", "not given any more: who is removed is down, and a quorum answers without it", \
      "nothing")                                                                                                                           \
    X(152, NOTES_UNREADABLE, "notes-unreadable", "-", "usher.json beside the data cannot be read or is newer than this program",           \
      "correct its permissions or contents. If a newer etcd-usher ran here before, start that release again. Remove the file only if "     \
      "this volume is new")                                                                                                                \
    X(154, LEARNER_BEFORE_US, "learner-before-us", "J10", "another member is a learner, and etcd takes one at a time",                     \
      "nothing, while that learner copies its data. If it never starts, it blocks all others: start its pod, or remove it by its ID")      \
    X(155, VOLUME_TOO_SMALL, "volume-too-small", "J10", "this volume has no room for the cluster's database",                              \
      "grow the volume, or free space on it (`etcd-usher archives` lists old data); others join meanwhile")                                \
    X(156, OWN_URL_UNKNOWN, "own-url-unknown", "J10", "our own peer URL does not resolve, so no member is told of it",                     \
      "correct --peer-url (a typo in its domain?); on Kubernetes its headless Service needs publishNotReadyAddresses: true")               \
    X(157, NAME_UNKNOWN, "name-unknown", "J10", "a member's name does not resolve here, and our etcd could not join without it",           \
      "make that name known again: look at its pod, its Service and the name server. If the member is gone for good, remove it by its ID") \
    X(158, MEMBER_ELSEWHERE, "member-elsewhere", "J10", "a living member does not listen at the peer URL that the list has for it",        \
      "nothing, if its address has just changed: it corrects its entry. If not, make that URL reachable from here")                        \
    X(159, NAMES_UNCLEAR, "names-unclear", "J10", "no name server says whether the peer URLs exist",                                       \
      "nothing: after 10 s it goes on without that word")                                                                                  \
    X(160, VOTER_AWAY, "voter-away", "J10", "etcd adds nobody while a voter is away (unhealthy cluster)",                                  \
      "bring that voter back; if it is gone for good, remove it by its ID")                                                                \
    X(161, START_AWAITED, "start-awaited", "J9",                                                                                           \
      "the quorum waits for the member that was added for our peer URL: etcd starts as that one", "nothing")                               \
    X(170, NOBODY_CALLS, "nobody-calls", "J9", "the quorum waits for a member at our peer URL, and does not look for it here",             \
      "nothing: after a minute etcd starts as that member. If another machine has the same --peer-url, by a copied setting, correct it")   \
    X(162, OWN_URL_HELD, "own-url-held", "J10", "our own peer URL leads to another member, so it stays out of the member list",            \
      "correct --peer-url, or its name in DNS or /etc/hosts. If a pod's address has just changed, wait a moment")                          \
    X(163, QUOTA_TOO_SMALL, "quota-too-small", "J10", "etcd's quota here is below the size of the database: it would stop all writes",     \
      "start etcd here with the members' --quota-backend-bytes (charts/etcd: extraArgs)" ROLL_OUT_WAITS)                                   \
    X(164, LEARNER_LEFT_BEHIND, "learner-left-behind", "J10",                                                                              \
      "a learner of our set does not start and blocks others: it is removed, and joins anew", "nothing")                                   \
    X(166, LOST_ELSEWHERE_WAIT, "lost-elsewhere-wait", "J13", "our slot's member is down at another address: it may only be restarting",   \
      "nothing: after 5 minutes it counts as lost. If it still runs, give this machine a name of its own")                                 \
    X(165, RECORD_OF_ANOTHER, "record-of-another-set", "J10", "the set record names another cluster or set than --endpoints do",           \
      "give each set a record of its own (--set-record). After a restore, the record must have the new cluster's ID (docs/operations.md, " \
      "Restore). If the record is right, name its members in --endpoints")                                                                 \
    X(167, ETCD_IS_TRIED, "etcd-is-tried", "J10", "before this pod is registered, its etcd has to start alone for a moment",               \
      "nothing. If this lasts, etcd's container does not start: `kubectl describe pod` says why")                                          \
    X(168, ETCD_CANNOT_START, "etcd-cannot-start", "J10", "this etcd cannot start, so it is not registered",                               \
      "correct what it names: a flag, a variable, a file or an address; it is tried again by itself")

#endif
