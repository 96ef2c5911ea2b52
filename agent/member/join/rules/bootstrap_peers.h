/* Evaluates the other agents' reports while our volume is empty and no etcd responds (README.md, Bootstrap). The
 * array of reports has the same indexes as the view's endpoints. */
#pragma once

#include "usher/member/join/rules/join_decision.h"

bool bootstrap_peers_etcd_responded(const struct cluster_view *view);
/* True if our volume is empty, and something accepts connections although no etcd has responded. Only then may
 * bootstrap_peers_trust_empty() be used. */
bool bootstrap_peers_ports_are_unclear(const struct join_facts *facts);
/* Marks an endpoint as refusing connections if its agent reports an empty volume, and updates view->live. This is for
 * ports that accept connections although no etcd has responded: the report proves that none runs behind them. */
void bootstrap_peers_trust_empty(struct cluster_view *view, const struct peer_agent agents[ENDPOINTS_MAX]);
/* Derives the bootstrap facts from the reports. `before_us` lists the URLs that precede ours in --endpoints; if ours is
 * in that list, the first of them bootstraps. `agents_or_null` is NULL if the agents cannot be queried.
 * `readers_or_null` holds the set record's signatures, read after the agents responded; it is NULL if the store has no
 * signatures, or we bootstrap without a record. */
struct bootstrap_facts bootstrap_peers_evaluate(const struct join_facts *facts, const struct peer_agent *agents_or_null,
                                                const struct record_readers *readers_or_null,
                                                const char *const *before_us, size_t before_us_count);
/* Kubernetes only. True if one of these pods, whose ordinal goes to *out_ordinal, has not reported its volume yet. */
bool bootstrap_peers_older_volume_unreported(const struct join_facts *facts, const struct peer_agent *agents_or_null,
                                             const struct older_volumes *older, int64_t *out_ordinal);

/* True if older volumes of the StatefulSet's other pods must be ruled out before a bootstrap. Waiting pods report their
 * volumes only if `pods_report`. A pod that waits in its init container does not, so an administrator's explicit
 * request for a new cluster then overrides the check. */
bool bootstrap_peers_checks_older_volumes(const struct join_facts *facts, bool pods_report);

/* True if the decision on the other facts is a bootstrap, so that the other agents must be asked. Includes a bootstrap
 * from a snapshot, which is downloaded only once everything else is known. */
bool bootstrap_peers_would_bootstrap(const struct join_decision *decision);
