/* Reads the values that people type after `key =` in a configuration file: comments and the
 * quotation marks around a value are not part of it. Any thread.
 *
 * A comment begins with `;` or `#` after a blank, but not with `#` before a digit (`disk #1`).
 * Within quotation marks everything is text. */
#ifndef HOLDFAST_BASE_CONFIG_TEXT_H
#define HOLDFAST_BASE_CONFIG_TEXT_H

#include <stdbool.h>

/* The configuration file of this machine's own node, unless --config names another one. */
#define CONFIG_DEFAULT "/etc/holdfast/holdfast.conf"

/* Get the value that `text` stands for. It is a part of `text`, which is changed. */
char *config_text_value(char *text);
/* True if both mean the same value. Nodes send each other the cluster's name as their files have
 * it, because older programs compare it in that form. */
bool config_text_equal(const char *a, const char *b);
/* True if an indented line continues the list of peers above it, instead of being a key or section
 * of its own: it begins with NAME=HOST:PORT. */
bool config_text_is_peer(const char *line);

#endif
