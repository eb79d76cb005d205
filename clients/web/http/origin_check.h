/* Refuses the requests that another site's page can make a user's browser send. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_ORIGIN_CHECK_H
#define HOLDFAST_CLIENTS_WEB_HTTP_ORIGIN_CHECK_H

#include "clients/web/http/http.h"

/* Return whether the request may go on; if not, it has been answered.
 *
 * The Host must be an IP address or one of clients/web/http/host_names.h: otherwise an attacker's
 * name that resolves to this machine would make the attacker's page the same origin (DNS
 * rebinding). A request that is not GET must not come from another origin, and may have no body but
 * one that is declared as JSON: no browser sends that type to another origin unasked. */
bool origin_check_request(struct exchange *x);

#endif
