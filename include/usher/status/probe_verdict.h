/* Probe results, computed from the last published status at the time of the request. */
#pragma once

#include "usher/member/tasks/rules/health_verdict.h"
#include "usher/util/bounded_text.h"

enum probe { PROBE_UNKNOWN = 0, PROBE_LIVE, PROBE_READY, PROBE_STARTUP, PROBE_ETCD_LIVE, PROBES };

/* Returns a bit mask in which bit n is set if check n fails. Each check is evaluated by health_judge(), with all other
 * facts set to healthy. A check can fail while its probe passes: with OrderedReady, a pod may be ready without a
 * quorum. */
uint32_t probe_failed_checks(const struct health_facts *health, enum probe probe, int64_t now_ms);

/* Evaluates a probe. Returns 0 if it passes, and otherwise a mask that includes probe_failed_checks(). */
uint32_t probe_judge(const struct health_facts *health, enum probe probe, int64_t now_ms);

/* Gets the name and failure message of check number `part`, which are constants. False past the last. */
bool probe_part(const struct health_facts *health, enum probe probe, unsigned part, const char **out_name,
                const char **out_why_failed);

/* Formats the result as Kubernetes does: "ok\n" on success unless verbose. Otherwise one line per check, "[+]name ok"
 * or "[-]name failed: why", followed by "readyz check passed" or "readyz check failed". */
void probe_text(const struct health_facts *health, enum probe probe, int64_t now_ms, bool is_verbose,
                struct bounded_text *out_text);
