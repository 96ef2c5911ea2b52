/* 45x, 46x: delayed restarts, leadership after a restart, and changed peer URLs. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_RESTART(X)                                                                                       \
    X(126, UPDATE_URLS, "update-urls", "J3", "updating this member's peer URL in the member list before etcd starts",  \
      NO_ACTION("nothing. The update needs a name that resolves, and all other voters connected to each other. After " \
                "35 s, etcd starts without it"))                                                                       \
    X(450, RESTART_QUORUM, "restart-quorum", "Restart",                                                                \
      "delaying this restart: stopping this member now would cost the quorum",                                         \
      "start the missing members. etcd keeps running until they are back or the grace period ends")                    \
    X(451, RESTART_TURN, "restart-turn", "Restart",                                                                    \
      "delaying this restart: another pod may be terminating; stopping both would cost the quorum", NO_REMEDY)         \
    X(452, RESTART_ELECTION, "restart-election", "Restart",                                                            \
      "delaying this restart: the quorum was just lost, possibly to an election", NO_REMEDY)                           \
    X(453, RESTART_MOVE_LEADER, "restart-move-leader", "Restart",                                                      \
      "this member is the leader: transferring the leadership before it restarts", NO_REMEDY)                          \
    X(454, URL_CORRECTED, "url-corrected", "J3", "updated this member's peer URL in the member list", NO_REMEDY)       \
    X(455, URL_UNREACHABLE, "url-unreachable", "J3",                                                                   \
      "this member's new peer URLs are unreachable, so the member list keeps the previous ones",                       \
      "set --peer-url (chart: advertise.peerUrl) to an address at which the other members can reach this one. It "     \
      "needs the scheme and port of etcd's peer listener, and a host that the peer certificate covers")                \
    X(456, URL_TAKEN, "url-taken", "J3", "cannot update this member's peer URL: another member uses the new one",      \
      "correct --peer-url (chart: advertise.peerUrl)")                                                                 \
    X(457, URL_WAITS, "url-waits", "J3", "keeping this member's registered peer URL, which may still work",            \
      "if the change is a mistake, set --peer-url (chart: advertise.peerUrl) to the registered URL. Otherwise "        \
      "restart this member while all other voters are ready. If the warning remains, run `etcdctl member update` for " \
      "this member only, restart it, and wait until it is ready before you change the next (docs/tls.md)")             \
    X(458, ADDRESS_MOVED, "address-moved", "J1",                                                                       \
      "no quorum: this member's peer URL has changed, and the others may use the previous one",                        \
      "start this member with its previous peer URL. When the quorum is back, change the URLs one member at a time. "  \
      "If the previous addresses are gone for good, run `kubectl usher rescue`, or `etcd-usher rescue` on machines")   \
    X(459, LEAD_COMES_BACK, "lead-comes-back", "Who leads",                                                            \
      "the leader is at another site: transferring the leadership here (--leader-side=ours)", NO_REMEDY)               \
    X(460, URL_KEEPS_NAME, "url-keeps-name", "J3",                                                                     \
      "keeping this member's registered DNS name: a pod's IP address may change",                                      \
      "set --peer-url (chart: advertise.peerUrl) to the registered URL. Members that are registered by pod IP lose "   \
      "the quorum if their pods are recreated together. To use the address anyway, connect to it from each member, "   \
      "and run `etcdctl member update`")
