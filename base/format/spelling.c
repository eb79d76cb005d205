#include "base/format/spelling.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "base/format/sanitize.h"
#include "base/text.h"

/* Longest word that is compared. */
enum { LETTERS_MAX = 64 };

/* Count the letters to change, add, drop, or swap with the next one to turn `a` into `b`. */
static unsigned count_typos(const char *a, const char *b)
{
    unsigned rows[3][LETTERS_MAX + 1];
    size_t m = strlen(a), n = strlen(b);

    if (m > LETTERS_MAX || n > LETTERS_MAX)
        return LETTERS_MAX;
    for (unsigned j = 0; j <= n; j++)
        rows[0][j] = j;
    for (unsigned i = 1; i <= m; i++) {
        unsigned *row = rows[i % 3], *last = rows[(i + 2) % 3], *before = rows[(i + 1) % 3];

        row[0] = i;
        for (unsigned j = 1; j <= n; j++) {
            int x = ascii_lower(a[i - 1]), y = ascii_lower(b[j - 1]);

            row[j] = MIN(last[j - 1] + (x != y), MIN(last[j], row[j - 1]) + 1);
            if (i > 1 && j > 1 && x == ascii_lower(b[j - 2]) && ascii_lower(a[i - 2]) == y)
                row[j] = MIN(row[j], before[j - 2] + 1);
        }
    }
    return rows[m % 3][n];
}

static const char *skip_to_next_digit(const char *s)
{
    while (*s != '\0' && !isdigit((unsigned char)*s))
        s++;
    return s;
}

/* Returns whether the digits of two names differ: node7 is no typing error for node1, and nobody
 * can know which node was meant. */
static bool names_differ_in_digits(const char *a, const char *b)
{
    a = skip_to_next_digit(a);
    b = skip_to_next_digit(b);
    if (*a == '\0' || *b == '\0')
        return false;
    while (*a != '\0' && *a == *b) {
        a = skip_to_next_digit(a + 1);
        b = skip_to_next_digit(b + 1);
    }
    return *a != *b;
}

void spelling_consider_candidate(const char *candidate, void *nearest)
{
    struct nearest *n = nearest;
    size_t len = strlen(n->word);
    unsigned typos = count_typos(n->word, candidate);
    unsigned most = len < 3 ? 0 : len < 6 ? 1 : 2;

    if (typos == 0) { /* The word is spelled correctly, so suggest nothing. */
        *n = (struct nearest){.word = ""};
        return;
    }
    if (typos > most || names_differ_in_digits(n->word, candidate) ||
        (n->best != NULL && typos >= n->typos))
        return;
    n->best = candidate;
    n->typos = typos;
}

const char *spelling_format_suggestion(struct arena *a, const struct nearest *n)
{
    return n->best == NULL ? ""
                           : arena_printf(a, "; did you mean `%s`?",
                                          sanitize_for_terminal(a, n->best, strlen(n->best)));
}
