/* Quotes a text of any length for a POSIX shell. For names, use base/format/shell_quote.h. */
#ifndef HOLDFAST_CLIENTS_COMMON_SHELL_TEXT_H
#define HOLDFAST_CLIENTS_COMMON_SHELL_TEXT_H

#include "base/value.h"

/* Quote `word` for a shell. Returns `word` itself, or a copy allocated in the arena `a`. */
const char *shell_text(struct arena *a, const char *word);

#endif
