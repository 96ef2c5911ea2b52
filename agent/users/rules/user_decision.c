#include "user_decision.h"

static bool may_predate_claims(const struct user_facts *facts)
{
    return facts->has_our_label && !facts->site.has_joined;
}

/* README.md, Ownership. */
static bool is_ours(const struct user_facts *facts)
{
    const struct user_site *site = &facts->site;

    if (facts->claim == CLAIM_HELD || (!site->has_record && facts->has_our_label))
        return true;
    if (facts->is_listed)
        return site->has_only_our_voters ||
               (facts->password_matches != TRI_NO && (facts->claim == CLAIM_FORMER || may_predate_claims(facts)));
    if (facts->claim == CLAIM_FORMER && site->is_after_restore)
        return true;
    return site->has_only_our_voters && (site->is_sole_manager || (site->is_first_pass && may_predate_claims(facts)));
}

static enum user_action decide_unlisted(const struct user_facts *facts)
{
    if (is_ours(facts))
        return facts->origin == USER_MANAGED ? USER_DELETE : USER_DELETE_ROLE;
    if (facts->origin != USER_MANAGED)
        return USER_LEAVE;
    if (facts->site.has_only_our_voters)
        return USER_REFUSE_DELETE;
    return facts->site.is_first_pass && may_predate_claims(facts) ? USER_POSTPONE : USER_LEAVE;
}

static enum user_action decide_managed(const struct user_facts *facts)
{
    if (is_ours(facts))
        return facts->password_matches == TRI_NO ? USER_SET_PASSWORD : USER_UPDATE;
    return facts->password_matches == TRI_NO ? USER_REFUSE_PASSWORD : USER_LEAVE;
}

enum user_action user_decide(const struct user_facts *facts)
{
    if (facts->origin == USER_ORIGIN_UNKNOWN)
        return USER_LEAVE;
    if (!facts->is_listed)
        return decide_unlisted(facts);
    if (facts->origin == USER_ABSENT)
        return USER_CREATE;
    if (facts->origin == USER_MANAGED)
        return decide_managed(facts);
    return facts->origin == USER_WITHOUT_ROLES && facts->password_matches == TRI_YES ? USER_UPDATE
                                                                                     : USER_REFUSE_FOREIGN;
}
