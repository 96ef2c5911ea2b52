/* The second part of observe_join(): the facts that the rules ask for. */
#pragma once

#include "member/join/rules/join_needs.h"
#include "usher/member/usher.h"

/* Reads each needed fact that follows `last`, until the facts are complete. Pass JOIN_FACT_NONE for all of them. */
void observe_needed_facts(struct usher *usher, enum join_fact last);

/* Each of these reads the fact of its name, without asking whether it is needed. */
/* -- observe_bootstrap.c -- */
void observe_candidacy(struct usher *usher);
void observe_other_agents(struct usher *usher);
/* -- member/restore/observe_restore.c -- */
void observe_lost_revision(struct usher *usher);
void observe_snapshot(struct usher *usher);
void observe_other_pods(struct usher *usher);
void observe_successor(struct usher *usher);
/* -- observe_reachability.c -- */
void observe_peer_dial(struct usher *usher);
void observe_reachability(struct usher *usher);
void observe_url_listener(struct usher *usher);
/* -- observe_before_add.c -- */
void observe_quota(struct usher *usher);
void observe_trial(struct usher *usher);
void observe_sync(struct usher *usher);

/* Deletes the launcher's result of the trial start, because the settings may change before the next join. */
void observe_discard_trial(const struct usher *usher);
