/* Quotes a text of any length for a POSIX shell. Names take base/format/shell_quote.h. */
#ifndef HOLDFAST_CLIENTS_COMMON_SHELL_TEXT_H
#define HOLDFAST_CLIENTS_COMMON_SHELL_TEXT_H

#include "base/value.h"

/* Get `word` as one word of a command: itself, or a quoted copy in `a`. */
const char *shell_text(struct arena *a, const char *word);

#endif
