/* Finds the OCF agents of this node, in $OCF_ROOT/resource.d/PROVIDER/AGENT. Only reads
 * directories: no agent is run here. */
#ifndef HOLDFAST_RESOURCES_OCF_AGENT_H
#define HOLDFAST_RESOURCES_OCF_AGENT_H

#include <stdio.h>

#include "base/value.h"

struct agent {
    const char *provider, *name; /* Spelled as in the agent's path on disk. */
    const char *path;
};

enum agent_search { AGENT_FOUND, AGENT_MISSING, AGENT_MISNAMED };

/* Get $OCF_ROOT, or /usr/lib/ocf. */
const char *agent_root(void);
/* Find the agent of a type such as "ocf:heartbeat:Dummy". Case counts only between files whose
 * names differ in nothing else. No name escapes the agents' directory. Unless the agent is found,
 * `*ret_why` gives cause and remedy. Strings are allocated in the arena. */
enum agent_search agent_find(const char *type_name, struct arena *a, struct agent *ret,
                             const char **ret_why);
void agents_list(FILE *out);

#endif
