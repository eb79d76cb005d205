/* Describes what a request may send, as JSON Schema. Results are in the arena. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_MEANINGS_H
#define HOLDFAST_CLIENTS_WEB_REST_MEANINGS_H

#include "clients/web/rest/endpoint.h"
#include "clients/web/rest/flags.h"

/* Get the schema of `p`, a parameter or option of `e`. */
struct value schema_of_param(struct arena *a, const struct endpoint *e, const struct param *p);
struct value schema_of_flag(struct arena *a, const struct named_flag *f);

#endif
