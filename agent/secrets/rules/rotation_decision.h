/* Decides whether a step of a rotation may change the CA or root's password (README.md, Rotation). */
#pragma once

#include <stdbool.h>

#include "usher/cluster/policies.h"

struct rotation_facts {
    enum rotation_step wanted;
    enum rotation_step last;         /* that has changed the Secret; ROTATION_NONE = none is known */
    bool are_pods_current;           /* every pod was created after that change */
    bool are_pods_ready;             /* the StatefulSet has pods, and they are exactly the desired ones, and ready */
    bool has_all_members;            /* the set record shows that the cluster has no member elsewhere */
    bool are_certificates_generated; /* the pods mount no other */
};

enum rotation_action {
    ROTATION_REFUSE_ORDER = 0,
    ROTATION_REFUSE_OWN_CERTIFICATES,
    ROTATION_REFUSE_OUTDATED_PODS,
    ROTATION_REFUSE_UNREADY_PODS,
    ROTATION_REFUSE_OTHER_MEMBERS,
    ROTATION_RESUME, /* the Secret already has this step's change */
    ROTATION_START,
};

enum rotation_action rotation_decide(const struct rotation_facts *facts);

/* The step of a CA's rotation that follows `last`. */
enum rotation_step rotation_next_ca_step(enum rotation_step last);
