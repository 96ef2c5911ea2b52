/* What the word of the etcd-ushers beside the other machines comes to, for an empty volume while no etcd answers
 * (docs/design.md, Founding). The neighbours are as the view's endpoints, by index. */
#ifndef USHER_CORE_BOOTSTRAP_PEERS_H
#define USHER_CORE_BOOTSTRAP_PEERS_H

#include "usher/core/join/join_facts.h"

bool founding_etcd_has_spoken(const struct cluster_view *view);
/* Something takes connections, and no etcd has said a word: an etcd-usher beside it that has an empty volume says that
 * none stands behind. */
void founding_believe_the_empty(struct cluster_view *view, const struct neighbour neighbours[ENDPOINTS_MAX]);
/* `before_us`: the URLs that stand before ours in --endpoints; the first of them founds, where we stand there, too.
 * `neighbours_or_null`: NULL = there is nobody to ask them. `readers_or_null`: beside our set record, read after the
 * neighbours spoke; NULL = nobody signs there, or we found by none. */
struct founding_facts founding_hear(const struct join_facts *facts, const struct neighbour *neighbours_or_null,
                                    const struct record_readers *readers_or_null, const char *const *before_us,
                                    size_t before_us_count);
/* Kubernetes: has one of these pods not said yet what its volume holds? Its ordinal, then; out_ordinal is written when
 * true. */
bool founding_misses_an_elder(const struct join_facts *facts, const struct neighbour *neighbours_or_null,
                              const struct elder_volumes *elders, int64_t *out_ordinal);

#endif
