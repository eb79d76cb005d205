/* Declares the sections of the `holdfast watch` page, and their shared drawing helpers. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_PAGE_PRIVATE_H
#define HOLDFAST_CLIENTS_CLI_WATCH_PAGE_PRIVATE_H

#include "clients/cli/watch/page.h"
#include "clients/common/answers.h"

/* Status badges, the worst first. */
enum badge { BADGE_CRITICAL, BADGE_WARNING, BADGE_BUSY, BADGE_OK, BADGE_OFF, BADGE_COUNT };

/* How much detail the page shows of healthy groups. Unhealthy groups are always named. */
enum density {
    DENSITY_RESOURCES, /* A card for each node, with groups and their resources. */
    DENSITY_NAMES,     /* A card for each node, with only the names of its groups. */
    DENSITY_TILES,     /* A character for each group. */
    DENSITY_COUNTS,    /* No cards: a number for each node. */
};

enum badge status_badge_of(const struct value *v);

const char *badge_symbol(enum badge badge);
enum ink badge_text_style(enum badge badge);

/* Add a status badge and a space. While no node answers, nothing is shown as healthy. */
void page_put_badge(const struct page *p, enum badge badge, struct sheet *s);
void page_put_heading(const char *text, struct sheet *s);
/* Draw the name of a selectable item. `place` distinguishes items that have the same name. */
void page_put_item(struct sheet *s, const char *place, struct target target, enum ink ink,
                   const char *text, unsigned most);
/* Format the age of the timestamp in the field `key`: "12 s"; "" if there is no timestamp. */
const char *age_text(const struct page *p, struct arena *a, const struct value *v, const char *key);
/* Get the forecast of node failures (cluster.risk); NULL without quorum or a connection. */
const struct value *page_get_failure_forecast(const struct page *p);

/* Draw the first `open` warnings and the selected warning in full, and the others by title. */
void page_put_warnings(const struct page *p, unsigned open, struct sheet *s);
void page_put_nodes(const struct page *p, enum density density, struct sheet *s);
void page_put_search_results(const struct page *p, struct sheet *s);

#endif
