/* The chart's Prometheus alerts (charts/etcd/templates/monitoring.yaml), for `explain`. */
#pragma once

#include <stdbool.h>

/* Prints what the alert means, the first command of its runbook, and where that continues. Returns false if no alert
 * has this name. */
bool explain_alert(const char *name);
