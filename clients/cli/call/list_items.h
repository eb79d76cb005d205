/* The items of list properties on a command line: PROP+=ITEM, PROP-=ITEM, and what PROP= drops. */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_LIST_ITEMS_H
#define HOLDFAST_CLIENTS_CLI_CALL_LIST_ITEMS_H

#include "clients/cli/call/call.h"

/* If the name of `s` is that of a list, followed by + or -, make `s` an edit of that list. Returns
 * an enum cli_exit, after reporting an error such as a property that is no list. */
int list_edit_parse(struct cli *cli, struct setting *s);

/* Replace the edits among the *count settings at *all by the whole lists that they lead to, in
 * cli->arena, and note in `call` which present items a replaced list loses. After an edit, `call`
 * is conditional as call_expect_unchanged() describes. Returns an enum cli_exit. */
int resolve_list_items(struct cli *cli, struct call *call, struct setting **all, unsigned *count);

/* Make `call` fail if `object` changes after it was read, unless the user has given --expect.
 * call->tolerates then recognizes that conflict, and the caller must read and try again. */
void call_expect_unchanged(const struct cli *cli, struct call *call, const struct value *object);

#endif
