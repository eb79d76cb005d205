/* The part of the page that a terminal shows, and what the keys do to it: scroll, select, search,
 * and open the `why` view. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_SCREEN_H
#define HOLDFAST_CLIENTS_CLI_WATCH_SCREEN_H

#include "base/text.h"
#include "clients/cli/watch/page.h"

/* The state of the interactive view. Zeroed, with a size set, it shows the top of the page. */
struct screen {
    unsigned columns, rows;
    bool ascii;
    unsigned top;                      /* First line of the body that is shown. */
    char selected[2 * NAME_BYTES_MAX]; /* The id of the selected item; "": none. */
    char find[NAME_BYTES_MAX + 1];
    bool typing; /* The user is typing the search text, `find`. */
    struct {
        char kind[16]; /* The kind of object that the `why` view explains; "": view closed. */
        char name[NAME_BYTES_MAX + 1];
        const char *text; /* The output of `why`, set by the caller; borrowed. NULL: none yet. */
        unsigned top;
    } why;
};

enum screen_action {
    SCREEN_CONTINUES,
    SCREEN_ASKS_WHY, /* The caller must run `holdfast why` for `why.kind` and `why.name`. */
    SCREEN_QUITS,
};

/* Handle a keypress. Like rendering, this uses the search text and selection of `s`, not `page`. */
enum screen_action screen_handle_key(struct screen *s, const struct page *page, uint32_t key);
/* Render the screen as exactly s->rows lines, allocated in the arena `a`. */
struct sheet screen_render_frame(struct screen *s, const struct page *page, struct arena *a);

#endif
