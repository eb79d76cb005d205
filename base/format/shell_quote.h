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

/* Quote `name` as one word of a POSIX shell, if needed. If the result would exceed
 * SHELL_WORD_BYTES_MAX, return "NAME": a truncated name could mean another object. */
struct shell_word shell_word(const char *name);
/* Quote a path for a shell. A leading "-" becomes "./-", so that it is not read as an option. */
struct shell_words shell_path(const char *path);

/* Quote `name` as a command's operand, with "-- " before it if it looks like an option. No option
 * may follow the result. For the value of an option, use shell_word(). */
struct shell_words shell_operand(const char *name);
struct shell_words shell_operands(const char *first, const char *second);
/* Quote an operand and an option for a shell: "db --node n1", or "--node n1 -- -db". `value` is
 * NULL for an option without a value; `option` is NULL for no option. */
struct shell_words shell_operand_with(const char *name, const char *option, const char *value);

#endif
