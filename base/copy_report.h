/* The node attribute with a promotable clone instance's status: docs/types/promotion.md. */
#ifndef HOLDFAST_BASE_COPY_REPORT_H
#define HOLDFAST_BASE_COPY_REPORT_H

#define COPY_REPORT_PREFIX "copy-" /* Attribute name: this prefix plus the resource's name. */

#endif
