/* 45x: a restart that is held back, and who leads after it; a member whose address changed. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_RESTART_H
#define USHER_CORE_REASON_RESTART_H

#define USHER_REASONS_RESTART(X)                                                                                                           \
    X(450, RESTART_QUORUM, "restart-quorum", "Restart", "stopping this member now would cost the quorum, so its restart is held",          \
      "start the missing members. etcd keeps running until they are back or the grace period ends")                                        \
    X(451, RESTART_TURN, "restart-turn", "Restart", "another pod is terminating too, and stopping both would cost the quorum", "nothing")  \
    X(452, RESTART_ELECTION, "restart-election", "Restart",                                                                                \
      "the quorum was just lost, possibly to a leader election; the restart is held for 10 s", "nothing")                                  \
    X(453, RESTART_MOVE_LEADER, "restart-move-leader", "Restart", "our member leads and restarts: the leadership moves first", "nothing")  \
    X(454, URL_CORRECTED, "url-corrected", "J3", "the member list had a former peer URL of this member: its entry was corrected",          \
      "nothing")                                                                                                                           \
    X(455, URL_UNREACHABLE, "url-unreachable", "J3",                                                                                       \
      "this member's new peer URLs cannot be reached: the member list keeps the former ones",                                              \
      "give --peer-url an address at which the other members reach this one")                                                              \
    X(456, URL_TAKEN, "url-taken", "J3", "another member of the list lives at a peer URL that this one was given", "correct --peer-url")   \
    X(457, URL_WAITS, "url-waits", "Quorum rule", "the member list still has this member's former peer URL, which works",                  \
      "bring the other voters back: the entry is corrected when they can spare us")                                                        \
    X(458, ADDRESS_MOVED, "address-moved", "J1", "no quorum: the other members look for this one at a peer URL that it no longer has",     \
      "start it once with the former peer URL. When the quorum is back, change one member after another")                                  \
    X(459, LEAD_COMES_BACK, "lead-comes-back", "Who leads", "another side leads, but this one shall: the leadership comes back", "nothing")

#endif
