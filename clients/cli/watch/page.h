/* Lays out the page of `holdfast watch` from answers and a size. The daemon assesses the health and
 * writes most texts (cluster.overview, cluster.risk); missing fields do no harm. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_PAGE_H
#define HOLDFAST_CLIENTS_CLI_WATCH_PAGE_H

#include "clients/cli/watch/sheet.h"

/* The data to draw. All pointers are borrowed, and must outlive the rendered text. */
struct page {
    const struct value *overview;
    const struct value *risk; /* The forecast of node failures (cluster.risk); may be NULL. */
    uint64_t since_answer_ms; /* How long ago the overview came. */
    bool live;                /* The page is refreshed continuously. */
    const char *lost;         /* Why no node answers; NULL: one does. */
    const char *find;         /* Show only names that contain this text; NULL or "": all. */
    const char *selected;     /* The id of the selected item; NULL: none. */
};

/* Add the cluster's name, the answering node, the health summary, the counts and the risk. */
void page_draw_header(const struct page *p, struct sheet *s);
/* Draw the warnings, what runs where, and the event summaries. Details are left out until the first
 * two sections and the first summaries fit into `rows`; the output may still get longer. */
void page_draw_body(const struct page *p, unsigned rows, struct sheet *s);

#endif
