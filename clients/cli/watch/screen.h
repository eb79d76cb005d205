/* The part of the page that a terminal shows, and what the keys do to it: scroll, select, search,
 * and open the `why` view. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_SCREEN_H
#define HOLDFAST_CLIENTS_CLI_WATCH_SCREEN_H

#include "base/text.h"
#include "clients/cli/watch/page.h"

/* A zeroed struct with a size is a screen at the top of the page. */
struct screen {
    unsigned columns, rows;
    bool ascii;
    unsigned top;                      /* First line of the body that is shown. */
    char selected[2 * NAME_BYTES_MAX]; /* Id of a target; "": none. */
    char find[NAME_BYTES_MAX + 1];
    bool typing; /* Keys go into `find`. */
    struct {
        char kind[16]; /* "": the page is shown, not the `why` view. */
        char name[NAME_BYTES_MAX + 1];
        const char *text; /* The caller puts the answer here; borrowed. NULL: none yet. */
        unsigned top;
    } why;
};

enum screen_action {
    SCREEN_CONTINUES,
    SCREEN_ASKS_WHY, /* Of `why.kind` and `why.name`. */
    SCREEN_QUITS,
};

/* In both functions, `find` and `selected` of `page` are taken from the screen. */
enum screen_action screen_handle_key(struct screen *s, const struct page *page, uint32_t key);
/* Get exactly `rows` lines, in `a`. */
struct sheet screen_frame(struct screen *s, const struct page *page, struct arena *a);

#endif
