/* `etcd-usher secrets --rotate`: one step of replacing the CA or root's password (rules/README.md, Rotation). */
#pragma once

#include "usher/client/kube/kube_client.h"

/* Makes the step's change unless the Secret has it, and updates all other Secrets. Call it after
 * generated_secrets_ensure(). Safe to interrupt and repeat. Fails with USHER_EXIT_REFUSED if the step is not safe yet.
 *
 * On success it prints one JSON object: `secret`, its `version`, and the number of `outdated_pods`. The step is
 * complete when that is 0. */
USHER_MUST_CHECK bool rotation_run(struct kube_client *client, const struct settings *settings,
                                   struct usher_error *err);
