/* Describes resource locks. Texts are sanitized for a terminal, and allocated in `a`. */
#ifndef HOLDFAST_CLIENTS_CLI_OUTPUT_LOCKS_H
#define HOLDFAST_CLIENTS_CLI_OUTPUT_LOCKS_H

#include "clients/cli/cli.h"
#include "clients/common/answers.h"

enum { LOCK_TEXT_BYTES = 1024 };

/* Describe one item of `locks`: "by root: nightly backup (lock 42, taken 5 min ago, keeps it
 * running, expires in 55 min unless renewed)". */
const char *format_resource_lock(struct arena *a, const struct value *lock);

/* Print on standard error which resource lock the command waits for; `lock` NULL: none. `said`
 * remembers the text printed last, so that it is not repeated. */
void print_awaited_lock(const struct cli *cli, const char *lock, char said[LOCK_TEXT_BYTES]);
/* Return whether a lock keeps `resource`, or one of its copies, from starting. */
bool resource_has_offline_lock(const struct value *resource);

#endif
