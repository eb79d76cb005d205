/* Finds a service of each type by its name, and describes it. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_FINDERS_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_FINDERS_H

#include "resources/inspect/discovery/subject.h"

/* The result of searching for a service by its name. */
struct sighted {
    enum subject_search outcome;
    const char *shown;          /* A unit's properties, as systemctl has shown them. */
    const struct value *answer; /* The driver's description of a container or guest. */
};

/* Each `find` only asks. `describe` then fills in the subject, whose `type` is set. For a
 * container or guest, it also writes `properties` and the fields of the type to the answer. */
struct sighted systemd_unit_find(const char *type, const char *name, struct arena *a);
void systemd_unit_describe(struct subject *s, const struct sighted *found);

struct sighted container_find(const char *type, const char *name, struct arena *a);
void container_describe(struct subject *s, const struct sighted *found);

struct sighted domain_find(const char *type, const char *name, struct arena *a);
void domain_describe(struct subject *s, const struct sighted *found);

#endif
