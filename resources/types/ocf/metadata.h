/* The metadata of an OCF agent: the XML that its action meta-data prints. */
#ifndef HOLDFAST_RESOURCES_OCF_METADATA_H
#define HOLDFAST_RESOURCES_OCF_METADATA_H

#include "resources/schema/types.h"
#include "resources/types/ocf/agent.h"

enum { METADATA_PARAMETERS_MAX = 240, METADATA_LIMIT_MS = 20000 };

enum action {
    ACTION_START,
    ACTION_STOP,
    ACTION_MONITOR,
    ACTION_VALIDATE,
    ACTION_PROMOTE,
    ACTION_DEMOTE,
    ACTION_NOTIFY,
    ACTION_COUNT
};

struct metadata {
    const char *description;
    bool is_absent;   /* After a failed load: the agent ran, but offers no metadata. */
    bool follows_1_1; /* The agent follows OCF 1.1 or later. */
    struct type_property parameters[METADATA_PARAMETERS_MAX];
    unsigned parameter_count;
    bool has[ACTION_COUNT];
    uint32_t timeout_ms[ACTION_COUNT]; /* Longest advised timeout; 0: the agent advises none. */
};

const char *action_name(enum action action);
/* Parse a duration such as "20", "20s", "500ms" or "2min"; 0 if it is invalid. */
uint32_t metadata_parse_time_ms(const char *text);

/* Parse untrusted agent metadata. Returns NULL or an error. Strings are allocated in the arena. */
const char *metadata_parse(const char *xml, size_t len, struct arena *a, struct metadata *ret);

/* Get the agent's metadata from the cache, or else by running the agent, for METADATA_LIMIT_MS at
 * most. With `may_be_old`, accept cached metadata of an earlier version of the agent. Returns NULL
 * or an error message. Strings are allocated in the arena. */
const char *metadata_load(const struct agent *agent, bool may_be_old, struct arena *a,
                          struct metadata *ret);

/* Make up metadata for an agent that has none, with a parameter for each key of `properties`. */
void metadata_derive_from_properties(const struct value *properties, struct metadata *ret);

/* Build a resource type from the agent's parameters, followed by the generic OCF properties. */
struct type metadata_to_type(const struct metadata *m, const struct agent *agent, struct arena *a);

#endif
