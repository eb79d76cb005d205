/* Names in commands that a message advises to run. A name may have been chosen by somebody else,
 * and root pastes the command into a shell. Pure. */
#ifndef HOLDFAST_BASE_SHELL_WORD_H
#define HOLDFAST_BASE_SHELL_WORD_H

enum { SHELL_WORD_BYTES_MAX = 110 };

struct shell_word {
    char text[SHELL_WORD_BYTES_MAX + 1];
};

/* Get `name` as one word of a POSIX shell, in quotation marks if it needs them. If that word would
 * be longer than SHELL_WORD_BYTES_MAX, get "NAME": a part of a name could be another name. */
struct shell_word shell_word(const char *name);

#endif
