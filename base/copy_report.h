/* The node attributes that describe a promotable clone instance: docs/types/promotion.md. Each name
 * is a prefix plus the name of the set's resource. */
#ifndef HOLDFAST_BASE_COPY_REPORT_H
#define HOLDFAST_BASE_COPY_REPORT_H

#define COPY_REPORT_PREFIX "copy-"
#define SCORE_PREFIX "master-"
#define OUTDATED_PREFIX "outdated-"
#define CONSENT_PREFIX "accept-loss-"

#endif
