#include "secret_decision.h"

static enum secret_action decide_certificate(const struct secret_facts *facts)
{
    if (!facts->exists)
        return SECRET_CREATE;
    if (!facts->is_signer_trusted)
        return SECRET_REFUSE_UNTRUSTED;
    if (facts->needs_renewal)
        return SECRET_RENEW;
    return facts->has_current_ca ? SECRET_KEEP : SECRET_COPY_CA;
}

enum secret_action secret_decide(const struct secret_facts *facts)
{
    bool is_ca = facts->kind == SECRET_CA;

    if (facts->kind == SECRET_CERTIFICATE)
        return decide_certificate(facts);
    if (!facts->exists && is_ca && facts->has_certificates)
        return SECRET_REFUSE_CA_MISSING;
    if (!facts->exists)
        return facts->is_listed ? SECRET_REFUSE_DELETED : SECRET_CREATE;
    if (!facts->is_complete)
        return SECRET_REFUSE_INCOMPLETE;
    return is_ca && !facts->is_signer_trusted ? SECRET_REFUSE_UNTRUSTED : SECRET_KEEP;
}
