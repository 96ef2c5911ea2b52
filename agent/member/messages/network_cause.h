/* Explains a join's wait whose cause is in the network or in a URL, where the reason's own advice would mislead. */
#pragma once

#include "usher/member/usher.h"

/* Rewrites the decision's message if the observations point to such a cause. It may read /etc/resolv.conf, sends no
 * requests, and affects no decision. */
void network_cause_explain(const struct usher *usher, const struct join_decision *decision, struct message *message);
