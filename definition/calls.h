/* What the files behind remote.h share. Results are as there. */
#ifndef HOLDFAST_DEFINITION_CALLS_H
#define HOLDFAST_DEFINITION_CALLS_H

#include "definition/remote.h"
#include "definition/tree.h"

/* Get "cluster.toml:12" for a key of the definition; the path alone if its line is unknown. */
const char *planned_place(struct arena *a, const struct planned *p, const char *key);

/* Read all that definition_plan() needs for `tree`. (answers.c) */
bool answers_for_plan(struct remote *r, const struct value *tree, struct cluster_answers *ret);

/* Rehearse the steps, and fill in what comes of them. (rehearsal.c) */
bool planned_rehearse(struct remote *r, struct planned *p);

#endif
