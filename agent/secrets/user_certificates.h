/* Puts client certificates into the Secrets of application users (rules/README.md, Client certificates). */
#pragma once

#include "usher/client/kube/kube_client.h"

/* Each entry of --users with `"certificate": true` gets tls.crt and tls.key in its Secret, which
 * is named by `user_prefix` and the user's name, and must exist. Follows --user-certificates, a JSON object whose parts
 * are optional, and does nothing without that setting:
 *
 *   copyFrom   another issuer writes each certificate to the Secret named by this and the user's name. Without it, the
 *              CA of --ca-secret signs
 *   variables  further keys that such a user's Secret gets
 *
 * Writes only what differs. A user that fails does not stop the others: each failure is logged, and the result is then
 * false. Safe to interrupt, repeat and run concurrently. */
USHER_MUST_CHECK bool user_certificates_ensure(struct kube_client *client, const struct secrets_settings *settings,
                                               const char *user_prefix, struct usher_error *err);
