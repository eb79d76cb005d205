/* Formats the defects that an attention item lists beyond those in its text. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_DEFECTS_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_DEFECTS_H

#include "base/value.h"

/* Walk these defects of `item`, which may be NULL. Start with NULL; NULL is the end. */
const struct value *defect_next_beyond_text(const struct value *item, const struct value *after);
/* Return whether two items, which may be NULL, list the same defects for different nodes. */
bool defects_are_equal(const struct value *item, const struct value *other);
/* `more_nodes` follows the name of the defect's node: ", n3" or "". */
const char *defect_format(const struct value *item, const struct value *defect,
                          const char *more_nodes, struct arena *a);
/* Format the line that stands for the item's `defects_omitted`. */
const char *defects_format_omitted(const struct value *item, struct arena *a);

#endif
