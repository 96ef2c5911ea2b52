/* 3xx: promotion of a learner. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_PROMOTE(X)                                                                                       \
    X(300, IS_VOTER, "is-voter", "Promote", "this member is a voter", NO_REMEDY)                                       \
    X(301, VOTER_UNCONFIRMED, "voter-unconfirmed", "Promote",                                                          \
      "the member list shows this member as a voter, but its own etcd has not confirmed that",                         \
      NO_ACTION(                                                                                                       \
          "nothing. If this persists, check etcd's log (versions before 3.5.20 and 3.6.4 can lose a promotion)"))      \
    X(302, LIST_UNREAD, "list-unread", "Promote", "cannot read the member list, or it does not contain this member",   \
      "start the other voters. If they are running, add client URLs that reach them to --endpoints "                   \
      "(chart: join.endpoints)")                                                                                       \
    X(303, LEARNER_NOT_STARTED, "learner-not-started", "Promote", "this learner's etcd does not respond yet",          \
      "check etcd's log")                                                                                              \
    X(304, LEADER_UNSEEN, "leader-unseen", "Promote",                                                                  \
      "this learner has no leader, or the leader's commit index cannot be read",                                       \
      "check the network between the members' peer ports")                                                             \
    X(305, CATCHING_UP, "catching-up", "Promote", "this learner is catching up with the leader", NO_REMEDY)            \
    X(307, PROMOTE, "promote", "Promote", "this learner has caught up: promoting it to a voter", NO_REMEDY)            \
    X(308, PROMOTE_ORPHAN, "promote-orphan", "Promote",                                                                \
      "promoting another pod's learner, which has caught up but was not promoted by its agent", NO_REMEDY)             \
    X(309, LEARNER_UNHEARD, "learner-unheard", "Promote",                                                              \
      "this learner has caught up, but the leader has received no recent traffic from it",                             \
      "if this persists, check the network between the members' peer ports")                                           \
    X(310, LEARNER_UNREACHED, "learner-unreached", "Promote",                                                          \
      "this learner is not promoted: too few voters are known to reach its peer URL",                                  \
      "check the peer URL's host name, port and certificate; the other members' etcd logs show the connection error. " \
      "Across Kubernetes clusters, `kubectl usher hosts` lists the DNS names that each site needs")
