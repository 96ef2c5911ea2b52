/* What `etcd-usher secrets` publishes for etcd's clients (agent/users/rules/README.md, Application users). */
#pragma once

#include "usher/client/kube/kube_client.h"

/* Follows --publish, a JSON object whose parts are all optional:
 *
 *   ca           {"kind": "Secret" or "ConfigMap", "name", "key"}: where to read the CA certificates
 *   caConfigMap  the ConfigMap that gets them as ca.crt
 *   usersSecret  the Secret that gets users.json, the sidecar's --users-file: `owner`, and `users` by name
 *   owner        identifies this release in etcd
 *   userPrefix   each user's own Secret is named by this and the user's name
 *   variables    keys that each user's Secret gets besides ETCDCTL_USER, ETCDCTL_PASSWORD and ca.crt
 *
 * A user's own Secret decides its password. If that Secret has none, one is generated. If it is missing, it gets the
 * password of users.json, or else a new one. Client certificates follow (user_certificates.h), unless --rotate-user is
 * set. Writes only what differs. Safe to interrupt, repeat and run concurrently. */
USHER_MUST_CHECK bool client_secrets_ensure(struct kube_client *client, const struct secrets_settings *settings,
                                            struct usher_error *err);
