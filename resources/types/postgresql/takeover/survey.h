/* A survey describes a node's data to the others, before they rehearse a take-over. Blocks. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_SURVEY_H
#define HOLDFAST_RESOURCES_POSTGRESQL_SURVEY_H

#include "resources/types/postgresql/takeover/old_server.h"

enum content {
    CONTENT_UNKNOWN, /* The node has not answered, or cannot read its data directory. */
    CONTENT_EMPTY,
    CONTENT_PRIMARY,
    CONTENT_STANDBY,
    CONTENT_BACKUP,
    CONTENT_COPY, /* Holdfast has run the database last, so there is nothing to take over. */
};

/* The texts are in the instance's arena. Those that a node lacks are "". */
struct survey {
    const char *node;
    uint64_t content, system, major, timeline;
    const char *slot; /* A standby's primary_slot_name. */
    /* A clone of a primary needs the rest. The lists have tabs between their paths. */
    const char *control;     /* From trial_encode_control_file(). */
    const char *outside;     /* The configuration files that are not in the data directory. */
    const char *tablespaces; /* The locations of its tablespaces. */
    const char *settings;    /* The lines of its configuration; private. */
};

struct surveys {
    const struct survey *items;
    size_t count;
};

enum content survey_classify(const struct instance *in, const struct old_server *old);
/* Print this node's survey. The trial's directory must be open. */
void survey_print(struct instance *in, const struct old_server *old);
/* Read the surveys of all nodes from the question of the check. */
struct surveys surveys_read(struct instance *in);

#endif
