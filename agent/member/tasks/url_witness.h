/* Both sides of the check that other members reach a new peer URL (cluster/url_change.h). A probe from the member's own
 * pod cannot show that, because its hosts file has names that no other pod resolves. */
#pragma once

#include "usher/cluster/url_change.h"
#include "usher/member/tasks/iteration.h"

/* Returns how many other voters report that they have reached us at our configured peer URLs. */
size_t url_witness_count(const struct iteration *iteration);

/* Tries the wanted URLs of the other voters, and replaces change->reached. Takes at most three seconds. */
void url_witness_try(const struct iteration *iteration, struct url_change *change);
