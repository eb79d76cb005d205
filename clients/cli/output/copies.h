/* Texts and tables that describe group sets. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_COPIES_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_COPIES_H

#include "clients/cli/output/output.h"

/* Get "2 of 3 Online (Copies=all)". */
const char *text_copies(struct arena *a, const struct value *set);
/* Return whether `group` is a set's member in its usual state, which tables leave out. */
bool member_needs_no_row(const struct value *group);
/* Print the members of a set, each with the reason why it does not run. */
void show_members(const struct cli *cli, struct arena *a, const struct value *set);
/* Print the `roles` of all `count` objects as one table, after an empty line, if they have any. */
void show_roles(const struct cli *cli, struct arena *a, const struct value *all, uint32_t count);

#endif
