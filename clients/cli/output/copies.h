/* Texts and tables that describe group sets. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_COPIES_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_COPIES_H

#include "clients/cli/output/output.h"

/* Summarize the clone instances of a group set: "2 of 3 Online (Copies=all)". */
const char *format_group_set_summary(struct arena *a, const struct value *set);
/* Return whether `group` is a clone instance in its usual state. Tables omit such groups. */
bool is_set_member_in_usual_state(const struct value *group);
/* Print a table of a group set's members, with the reason why each stopped member does not run. */
void show_group_set_members(const struct cli *cli, struct arena *a, const struct value *set);
/* Print an empty line and a table of the promotion roles in the `count` objects, if any. */
void print_promotion_roles(const struct cli *cli, struct arena *a, const struct value *all,
                           uint32_t count);

#endif
