/* Dependency expressions: converts them from text to postfix and back, and evaluates them. Nothing
 * here knows resources: operands are numbered in order of appearance. Private to groupmgr.
 *
 * Each expression has one form: operands are 0, 1, 2, ... from left to right, each once, and
 * operands of the same operator are joined from the left ((a and b) and c, never a and (b and c)).
 * So equal expressions have the same bytes. */
#ifndef HOLDFAST_GROUPMGR_EXPRESSION_H
#define HOLDFAST_GROUPMGR_EXPRESSION_H

#include "base/bytes.h"
#include "base/value.h"
#include "groupmgr/state/objects.h"

enum { EXPRESSION_NESTING_MAX = 64 }; /* Brackets within brackets. */

struct expression {
    uint32_t tokens[2 * PROVIDERS_MAX]; /* As resource.expression. */
    unsigned len;
    unsigned count; /* Operands. */
};

/* The first error in the text of an expression. */
struct expression_error {
    const char *what;
    size_t position; /* Byte, from 1. */
};

/* Parse the text of an expression. `text` may be NULL or blank, which is an empty expression.
 * The names of operands go into `names`, which has space for PROVIDERS_MAX; they are allocated in
 * `a`.
 *
 *   expression  = and-chain { "or" and-chain }
 *   and-chain   = operand { "and" operand }
 *   operand     = "[" name "]" | "(" expression ")"
 *
 * Spaces may stand between all of these; within square brackets everything belongs to the name, and
 * "]]" is one "]". Keywords are case-insensitive. Returns false and fills `error` if `text` has
 * another form or is beyond a limit. */
bool expression_parse(const char *text, struct arena *a, struct expression *ret,
                      const char *names[PROVIDERS_MAX], struct expression_error *error);
/* Append the text of `e` to `text`. Round brackets are written only where "and" and "or" are
 * mixed. */
void expression_text(const struct expression *e, const char *const names[], struct bytes *text);

/* Set `e` to `count` operands, all joined by "and". */
void expression_all(struct expression *e, unsigned count);
/* Copy the tokens stored with a resource; they must be valid. If `tokens` is NULL, join all `count`
 * operands by "and". */
void expression_copy(struct expression *e, const uint32_t *tokens, unsigned len, unsigned count);
/* Add one operand, joined by "and". There must be space for it. */
void expression_add(struct expression *e);
/* Remove the operand `operand`; those after it move up. */
void expression_remove(struct expression *e, unsigned operand);
/* Return whether the expression has no "or". */
bool expression_is_plain(const struct expression *e);

/* Check tokens kept with a resource that has `count` providers: returns what is wrong, NULL if
 * nothing is. Works on any tokens. */
const char *expression_fault(const uint32_t *tokens, unsigned len, unsigned count);
/* Evaluate the expression; `holds` gives the value of each operand. If `tokens` is NULL, all
 * `count` operands must be true. */
bool expression_holds(const uint32_t *tokens, unsigned len, const bool holds[], unsigned count);
/* Choose operands that are enough to make the expression true. Among alternatives, choose the first
 * one that is already true according to `holds`. If none is true, choose the first one. */
void expression_needs(const uint32_t *tokens, unsigned len, const bool holds[], unsigned count,
                      bool ret_needed[]);

#endif
