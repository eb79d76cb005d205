/* Turns the body of a PUT, which has the names of docs/api/calls.md, into a table of a definition
 * (docs/reference/definition-files.md), so that the planner finds what differs. As in request.h, a
 * function that returns false has answered the request. */
#ifndef HOLDFAST_CLIENTS_WEB_REST_SETTINGS_H
#define HOLDFAST_CLIENTS_WEB_REST_SETTINGS_H

#include "clients/web/rest/request.h"

/* Get the table of the group `name` from the request's body. `have` is the answer to group.get, or
 * NULL if there is no such group. */
bool settings_of_group(struct rest *r, const char *name, const struct value *have,
                       struct value *ret);
/* Get the table of the resource `name`, of the group that `group` answers to group.get. `have` is
 * the answer to resource.get, or NULL. */
bool settings_of_resource(struct rest *r, const char *name, const struct value *group,
                          const struct value *have, struct value *ret);

#endif
