/* The REST API under /api/v1 (docs/api/rest.md). endpoints.c has the table of all that it serves.
 */
#ifndef HOLDFAST_CLIENTS_WEB_REST_REST_H
#define HOLDFAST_CLIENTS_WEB_REST_REST_H

#include "clients/web/http/http.h"

#define REST_PREFIX "/api/v1"

/* Answer a request whose path is below REST_PREFIX. The caller has checked read permission; this
 * function checks any higher permission that the endpoint needs. */
void rest_handle(struct exchange *x);
/* Answer with the OpenAPI document, which is made from the table. Needs no login. */
void rest_handle_openapi(struct exchange *x);

#endif
