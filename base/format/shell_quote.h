/* Quotes names for the shell commands that messages suggest. A name may have been chosen by
 * somebody else, and root pastes the command into a shell. Pure. */
#ifndef HOLDFAST_BASE_FORMAT_SHELL_QUOTE_H
#define HOLDFAST_BASE_FORMAT_SHELL_QUOTE_H

enum { SHELL_WORD_BYTES_MAX = 110, SHELL_WORDS_BYTES_MAX = 1023 };

struct shell_word {
    char text[SHELL_WORD_BYTES_MAX + 1];
};

struct shell_words {
    char text[SHELL_WORDS_BYTES_MAX + 1];
};

/* Get `name` as one word of a POSIX shell, in quotation marks if it needs them. If that word would
 * be longer than SHELL_WORD_BYTES_MAX, get "NAME": a part of a name could be another name. */
struct shell_word shell_word(const char *name);
/* Like shell_word(), for a path, which may be longer. No program takes the result for an option. */
struct shell_words shell_path(const char *path);

/* Get `name` as the operand of a command: with "-- " before it, if it looks like an option. So no
 * option may follow it. shell_word() is for the value of an option. */
struct shell_words shell_operand(const char *name);
struct shell_words shell_operands(const char *first, const char *second);
/* Get an operand and an option: "db --node n1", or "--node n1 -- -db". `value` NULL: the option is
 * a switch. `option` NULL: there is none. */
struct shell_words shell_operand_with(const char *name, const char *option, const char *value);

#endif
