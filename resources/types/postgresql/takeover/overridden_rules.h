/* Finds the rules of the node's own pg_hba.conf that the property Access would override, because
 * that comes first. Their clients would have to log in differently, or would no longer be refused.
 * Blocks for a few seconds. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_OVERRIDDEN_RULES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_OVERRIDDEN_RULES_H

#include "resources/types/postgresql/takeover/old_server.h"

/* Print a change for each such rule in `text`, which is the content of that file. A group, a
 * pattern, an included list or a host name is taken to match anything. */
void overridden_rules_print(struct instance *in, struct old_server *old, const char *text);
/* Get the first item of Access that certainly matches each client of the rule `line`, in backticks
 * and without its options. Returns NULL if there is none, or if it has the rule's method. */
const char *overridden_rules_find_item(struct instance *in, const char *line);

#endif
