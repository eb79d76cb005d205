/* Looks into the directories that hold a service's data. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTENTS_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTENTS_H

#include "resources/inspect/discovery/subject.h"

struct contents_scope {
    unsigned depth; /* 1 is for the entries of the directory itself. */
    bool follows_links;
    bool (*omits)(struct subject *s, const char *path); /* Or nullptr. */
};

/* List `top` and what lies below it, upper levels first, up to 2,000 paths and a nullptr. */
const struct found_path **contents_list(struct subject *s, const struct found_path *top,
                                        struct contents_scope scope);
/* Write what matters when the data of a unit moves: its owners, and whether it depends on the host
 * name. Also note programs among it. */
void contents_survey(struct subject *s);

#endif
