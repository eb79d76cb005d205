/* Reports to the cluster that the certificate of holdfast-web expires soon, or has expired.
 *
 * The registry key Holdfast\Web\Certificates then has a value with the node's name. It holds the
 * time of expiry in decimal seconds since 1970. The daemon makes an item `certificate` of it. */
#ifndef HOLDFAST_CLIENTS_WEB_ALERTS_EXPIRY_H
#define HOLDFAST_CLIENTS_WEB_ALERTS_EXPIRY_H

#include <stdint.h>
#include <time.h>

#include "clients/web/core/web.h"

/* The last attempt to report the certificate's expiry. Begin with a zeroed struct. */
struct expiry_report {
    time_t expiry;
    uint64_t again_ms;
};

/* Store the certificate's expiry in the registry. Call this often: it calls the daemon, and blocks,
 * only when the expiry has changed or a repetition is due. */
void expiry_report(const struct web *web, struct expiry_report *last);

#endif
