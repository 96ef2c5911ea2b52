/* What each step of a rotation changes in its Secret (rules/README.md, Rotation). */
#pragma once

#include "kube_data.h"

/* The step that has left its keys in `secret`. ROTATION_CA_FINISH leaves none, so it gives ROTATION_NONE. */
enum rotation_step rotation_step_in(const struct kube_data *secret);

/* Changes only the local copy, which must not be written after a failure. */
USHER_MUST_CHECK bool rotation_step_apply(struct kube_data *secret, enum rotation_step step, struct usher_error *err);
