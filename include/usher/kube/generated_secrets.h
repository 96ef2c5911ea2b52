/* Creates the Secrets of a cluster (docs/design.md, Generated Secrets). The CA and the password are never replaced. A
 * certificate is issued again when pki_renewal_cause() says so. */
#pragma once

#include "usher/kube/kube_client.h"

/* Safe to interrupt, to repeat and to run concurrently. Logs what it finds and changes. On failure err->exit is
 * USHER_EXIT_REFUSED if going on would lock the members out of their cluster. */
USHER_MUST_CHECK bool generated_secrets_ensure(struct kube_client *client, const struct secrets_settings *settings,
                                               struct usher_error *err);
