/* Lays out what `holdfast watch` shows: answers and a size go in, lines come out. All verdicts
 * and most words are the daemon's (cluster.overview, cluster.risk); missing fields do no harm.
 * Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_PAGE_H
#define HOLDFAST_CLIENTS_CLI_WATCH_PAGE_H

#include "clients/cli/watch/sheet.h"

/* All pointers are borrowed, by the sheets as well. */
struct page {
    const struct value *overview;
    const struct value *risk; /* NULL: not known. */
    uint64_t since_answer_ms; /* How long ago the overview came. */
    bool live;                /* The page follows the cluster, */
    const char *lost;         /* or would, but for this reason; NULL: none. */
    const char *find;         /* Show only what has this in its name; NULL or "": all. */
    const char *selected;     /* Id of a target; NULL: none. */
};

/* Add who speaks, the verdict and the three facts. */
void page_put_head(const struct page *p, struct sheet *s);
/* Add what needs attention, what runs where, and what happened last. Details are left out until the
 * first two, and the beginning of the third, take at most `rows` lines; the sheet may still get
 * longer than that. */
void page_put_body(const struct page *p, unsigned rows, struct sheet *s);

#endif
