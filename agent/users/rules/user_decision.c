#include "user_decision.h"

static enum user_action decide_other_owner(const struct user_facts *facts)
{
    if (facts->password_matches == TRI_NO)
        return USER_REFUSE_PASSWORD;
    return facts->password_matches == TRI_YES && facts->has_only_our_voters ? USER_UPDATE : USER_AWAIT_OWNER;
}

enum user_action user_decide(const struct user_facts *facts)
{
    if (facts->origin == USER_ORIGIN_UNKNOWN)
        return USER_LEAVE;
    if (!facts->is_listed)
        return facts->origin == USER_OURS ? USER_DELETE : USER_DELETE_ROLE;
    if (facts->origin == USER_ABSENT)
        return USER_CREATE;
    if (facts->origin == USER_OURS)
        return facts->password_matches == TRI_NO ? USER_SET_PASSWORD : USER_UPDATE;
    if (facts->origin == USER_OF_OTHER_OWNER)
        return decide_other_owner(facts);
    return facts->origin == USER_WITHOUT_ROLES && facts->password_matches == TRI_YES ? USER_UPDATE
                                                                                     : USER_REFUSE_FOREIGN;
}
