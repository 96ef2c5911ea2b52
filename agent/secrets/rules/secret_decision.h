/* Decides whether `etcd-usher secrets` creates, renews, keeps or refuses one Secret (README.md, Generated
 * Secrets). It refuses whatever would lock running members out. */
#pragma once

#include <stdbool.h>

enum secret_kind { SECRET_PASSWORD = 0 /* also the JWT key */, SECRET_CA, SECRET_CERTIFICATE };

struct secret_facts {
    enum secret_kind kind;
    bool exists;
    bool is_listed;        /* password, CA: the inventory ConfigMap lists it, so it was in use before */
    bool is_complete;      /* password: it has the expected key; CA: its ca.crt contains its own certificate */
    bool has_certificates; /* CA: the server's or the peer's Secret exists */
    /* CA, certificate: the signing CA is in the ca.crt that running members may have read, or no ca.crt exists */
    bool is_signer_trusted;
    bool needs_renewal;  /* certificate: pki_renewal_cause() gives a cause */
    bool has_current_ca; /* certificate: its ca.crt equals that of the CA's Secret */
};

enum secret_action {
    SECRET_KEEP = 0,
    SECRET_CREATE,
    SECRET_RENEW,             /* issue the certificate again, with a new key */
    SECRET_COPY_CA,           /* update only ca.crt */
    SECRET_REFUSE_DELETED,    /* it was in use and is missing now */
    SECRET_REFUSE_CA_MISSING, /* certificates exist, but their CA does not */
    SECRET_REFUSE_INCOMPLETE,
    SECRET_REFUSE_UNTRUSTED,
};

enum secret_action secret_decide(const struct secret_facts *facts);
