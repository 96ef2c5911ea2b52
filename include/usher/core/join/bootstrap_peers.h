/* Evaluates the other agents' reports while our volume is empty and no etcd responds (docs/design.md, Bootstrap). The
 * array of reports has the same indexes as the view's endpoints. */
#ifndef USHER_CORE_BOOTSTRAP_PEERS_H
#define USHER_CORE_BOOTSTRAP_PEERS_H

#include "usher/core/join/join_facts.h"

bool founding_etcd_has_spoken(const struct cluster_view *view);
/* Marks an endpoint as refusing connections if its agent reports an empty volume, and updates view->live. This is for
 * ports that accept connections although no etcd has responded: the report proves that none runs behind them. */
void founding_believe_the_empty(struct cluster_view *view, const struct neighbour agents[ENDPOINTS_MAX]);
/* Derives the bootstrap facts from the reports. `before_us` lists the URLs that precede ours in --endpoints; if ours is
 * in that list, the first of them bootstraps. `agents_or_null` is NULL if the agents cannot be queried.
 * `readers_or_null` holds the set record's signatures, read after the agents responded; it is NULL if the store has no
 * signatures, or we bootstrap without a record. */
struct founding_facts founding_hear(const struct join_facts *facts, const struct neighbour *agents_or_null,
                                    const struct record_readers *readers_or_null, const char *const *before_us,
                                    size_t before_us_count);
/* Kubernetes only. Returns true if one of these pods has not reported its volume's contents yet, and then stores its
 * ordinal in *out_ordinal. */
bool founding_misses_an_elder(const struct join_facts *facts, const struct neighbour *agents_or_null,
                              const struct elder_volumes *older, int64_t *out_ordinal);

#endif
