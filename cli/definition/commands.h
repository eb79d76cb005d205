/* The input and output of `export`, `plan` and `apply`, around the pure definition.h. Functions
 * that return an int return an enum cli_exit, and have reported any failure. */
#ifndef HOLDFAST_CLI_DEFINITION_COMMANDS_H
#define HOLDFAST_CLI_DEFINITION_COMMANDS_H

#include "cli/call.h"
#include "definition/definition.h"
#include "definition/toml.h"

/* A file and its plan; all in the run's arena. */
struct planned {
    const char *path; /* For messages. */
    struct toml toml;
    struct plan plan;
    struct value effects;  /* A sorted map of the groups that change, as whatif.run tells them. */
    struct value deferred; /* A sorted map of the resources whose changes wait for a start. */
    bool is_rehearsed;     /* false: not all steps could be rehearsed. */
};

/* Get "cluster.toml:12" for a key of the file; the path alone if the file lacks it. */
const char *planned_place(struct cli *cli, const struct planned *p, const char *key);
/* Get "resource db", or "cluster". */
const char *planned_object(struct cli *cli, const char *noun, const char *name);

/* ---------------------------------------------------------------- answers.c */

/* Read all that definition_export() needs: of the groups `names`, or of the whole cluster if
 * `count` is 0. */
int answers_for_export(struct cli *cli, const char *const names[], unsigned count,
                       struct cluster_answers *ret);
/* Read all that definition_plan() needs for `tree`. */
int answers_for_plan(struct cli *cli, const struct value *tree, struct cluster_answers *ret);

/* -------------------------------------------------------------- rehearsal.c */

/* Rehearse the steps, and fill in what comes of them. Fails if the cluster would refuse one. */
int plan_rehearse(struct cli *cli, struct planned *p);

/* ------------------------------------------------------------------- show.c */

void plan_print(struct cli *cli, const struct planned *p);
int plan_print_json(struct cli *cli, const struct planned *p, bool applied);

/* ------------------------------------------------------------------ apply.c */

/* Take the steps; with --wait, wait for the end of the last operations. */
int plan_apply(struct cli *cli, const struct planned *p);

#endif
