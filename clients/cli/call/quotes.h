/* Completes the messages of drivers, for users who may read the logs (resources/schema/quote.h). */
#ifndef HOLDFAST_CLIENTS_CLI_CALL_QUOTES_H
#define HOLDFAST_CLIENTS_CLI_CALL_QUOTES_H

struct arena;
struct cli;

/* Get `message` with each reference to a log replaced by the quote that it stands for. A reference
 * stays if the user may not read the log, its node does not answer at once, or the quote is gone.
 * Reports no error. The result is in the arena, or is `message`. */
const char *cli_restore_quotes(struct cli *cli, struct arena *a, const char *message);

#endif
