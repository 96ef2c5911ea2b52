#include "rotation_decision.h"

enum rotation_step rotation_next_ca_step(enum rotation_step last)
{
    if (last == ROTATION_CA_TRUST)
        return ROTATION_CA_SIGN;
    return last == ROTATION_CA_SIGN ? ROTATION_CA_FINISH : ROTATION_CA_TRUST;
}

enum rotation_action rotation_decide(const struct rotation_facts *facts)
{
    bool is_of_ca = facts->wanted != ROTATION_PASSWORD;
    bool builds_on_last = facts->wanted == ROTATION_CA_SIGN || facts->wanted == ROTATION_CA_FINISH;

    if (facts->wanted != ROTATION_NONE && facts->wanted == facts->last)
        return facts->are_pods_current || facts->are_pods_ready ? ROTATION_RESUME : ROTATION_REFUSE_UNREADY_PODS;
    if (is_of_ca && facts->wanted != rotation_next_ca_step(facts->last))
        return ROTATION_REFUSE_ORDER;
    if (is_of_ca && !facts->are_certificates_generated)
        return ROTATION_REFUSE_OWN_CERTIFICATES;
    if (builds_on_last && !facts->are_pods_current)
        return ROTATION_REFUSE_OUTDATED_PODS;
    if (!facts->are_pods_ready)
        return ROTATION_REFUSE_UNREADY_PODS;
    return facts->has_all_members ? ROTATION_START : ROTATION_REFUSE_OTHER_MEMBERS;
}
