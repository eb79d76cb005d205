/* Tells the cluster what this node's checks mean for the start of a resource. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_VERDICT_REPORT_H
#define HOLDFAST_NODE_CHECKS_VERDICT_REPORT_H

#include "node/checks/standby.h"

/* Called whenever check_record_verdict() of `r` has changed. If not `is_checked`, results were only
 * dropped: the resource runs here now, is no longer wanted, or has other settings. */
void verdict_report(struct standby *s, const struct resource *r, enum start_verdict before,
                    enum start_verdict after, bool is_checked);
/* Called when the check of the prerequisites of `r` has passed once more. */
void verdict_report_pass(struct standby *s, const struct resource *r);

bool start_was_refused_on(const struct resource *r, uint32_t node);
/* Return whether a passed check on `node` clears its earlier refusal to start `r`. */
bool start_refusal_may_be_cleared(const struct resource *r, uint32_t node);

#endif
