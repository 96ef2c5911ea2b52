/* 9xx: admin commands. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_ADMIN(X)                                                                                         \
    X(900, ORDER_NO_QUORUM, "order-no-quorum", "Orders", "no quorum is reachable, so nothing was changed",             \
      "start the voters that are down, or add URLs that reach them to --endpoints (chart: join.endpoints)")            \
    X(901, ORDER_NO_LEADER, "order-no-leader", "Orders",                                                               \
      "no leader was found: an election is in progress, or the leader is unreachable",                                 \
      "wait and try again. If this persists, add the leader's client URL to --endpoints (chart: join.endpoints)")      \
    X(902, ORDER_NO_SUCH_MEMBER, "order-no-such-member", "Orders", "the cluster has no such member",                   \
      "use a name or ID from `etcdctl member list`")                                                                   \
    X(910, HANDOVER_DONE, "handover-done", "Orders", "the leadership transfer is complete", NO_REMEDY)                 \
    X(911, HANDOVER_MOVE, "handover-move", "Orders", "transferring the leadership", NO_REMEDY)                         \
    X(912, HANDOVER_LEARNER, "handover-learner", "Orders", "cannot transfer the leadership to a learner",              \
      "wait until it is promoted, or name a voter")                                                                    \
    X(913, HANDOVER_NOT_FIT, "handover-not-fit", "Orders",                                                             \
      "cannot transfer the leadership: that member is unreachable or lagging",                                         \
      "wait until it is healthy and has caught up, or name another voter")                                             \
    X(914, HANDOVER_NOBODY_FIT, "handover-nobody-fit", "Orders",                                                       \
      "cannot transfer the leadership: no other voter is healthy and caught up", "start or repair another voter")      \
    X(915, HANDOVER_TOO_OLD, "handover-too-old", "Orders",                                                             \
      "the leader runs an etcd older than 3.3, which does not support leadership transfer",                            \
      "upgrade that member to 3.3, or restart its etcd while all other members are healthy, so that one of them is "   \
      "elected. Then run the command again")                                                                           \
    X(916, CHANGES_LISTED, "changes-listed", "Orders", "the changes were listed", NO_REMEDY)
