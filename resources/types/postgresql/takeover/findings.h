/* Prints the findings of the rehearsal of a take-over, for resources/driver/standby_question.h. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_FINDINGS_H
#define HOLDFAST_RESOURCES_POSTGRESQL_FINDINGS_H

#include "resources/types/postgresql/instance.h"

enum finding {
    FINDING_FOUND,     /* A description of the data. */
    FINDING_OBSTACLE,  /* A reason why the database would not serve its clients. */
    FINDING_CHANGE,    /* A difference that the take-over would make. */
    FINDING_UNCHECKED, /* A part that could not be seen. */
};

/* The text is cut where a password begins. It should not name this node, because the plan joins
 * equal findings of several nodes. */
void finding_print(struct instance *in, enum finding kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Append `item` to a list with commas; `list` may be "". */
const char *finding_append(struct instance *in, const char *list, const char *item);

#endif
