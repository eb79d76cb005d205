/* Quotes of a service's private text, its output or its configuration, within a driver's messages.
 *
 * Every reader sees a driver's messages, but only some may read the resource's log. So a driver
 * marks what it quotes. The driver library writes the whole message to the log, and sends one in
 * which a reference to that log replaces each quote. A client that may read the log can then put
 * the quote back. Pure; results are in the arena, or borrowed from the arguments. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_QUOTE_H
#define HOLDFAST_RESOURCES_SCHEMA_QUOTE_H

#include "base/value.h"

/* ---------------------------------------------------------------- for drivers */

/* Mark `text` as private, and join its lines. In a message, ": " must precede the result, and a
 * message may be cut only at its end. */
const char *quote_private(const char *text, struct arena *a);
const char *quote_first_line(const char *text, struct arena *a);
/* Get ": " and the marked first line of `text`, to end a message with; "" if `text` is empty. */
const char *quote_as_suffix(const char *text, struct arena *a);

bool message_has_quote(const char *message);
/* Remove the marks from `message`, in place. The result is private. */
void message_reveal_quotes(char *message);
/* Get `message` with `substitute` in place of each quote. */
const char *message_replace_quotes(const char *message, const char *substitute, struct arena *a);
/* Get `message` up to the ": " before its first quote. */
const char *message_before_quotes(const char *message, struct arena *a);
/* Get the substitute that says which log has a quote. */
const char *quote_format_reference(const char *resource, const char *node, struct arena *a);

/* ---------------------------------------------------------------- for clients */

struct quote_reference {
    const char *resource, *node; /* Whose log has the quote. */
    const char *lead;            /* The clause before the reference, by which the quote is found. */
    const char *begin, *end;     /* Where the reference is in the message. */
};

/* Find the first reference in `message`. Returns false if it has none. */
bool quote_find_reference(const char *message, struct arena *a, struct quote_reference *ret);
/* Get the newest quote in the text `log` that `r` can stand for; NULL if there is none. */
const char *quote_find_in_log(const struct quote_reference *r, const char *log, struct arena *a);

#endif
