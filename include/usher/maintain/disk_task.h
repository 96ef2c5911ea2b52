/* The part of the disk task (disk.c) that promote.c calls. */
#pragma once

#include "usher/member/tasks/iteration.h"

/* Logs a warning, and records an event, if the local learner's disk is slow. Takes at most a second. */
void disk_warn_before_promotion(const struct iteration *iteration);
