/* The key `restore-facts` of facts.json: what the restore rows of the join table look at. Absent where no restore is
 * involved. */
#ifndef USHER_JOIN_FACTS_JSON_RESTORE_H
#define USHER_JOIN_FACTS_JSON_RESTORE_H

#include <jansson.h>

#include "usher/core/join/join_facts.h"

void facts_json_put_restore(const struct join_facts *facts, json_t *root);
/* Fills the restore facts of `out`, and the request and backup time of `record`. False if the key is there and is
 * malformed. */
bool facts_json_take_restore(const json_t *root, struct set_record *record, struct join_facts *out);

#endif
