/* The sections of the page, and what they share. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_PAGE_PRIVATE_H
#define HOLDFAST_CLIENTS_CLI_WATCH_PAGE_PRIVATE_H

#include "clients/cli/watch/page.h"
#include "clients/common/answers.h"

/* Status badges, the worst first. */
enum badge { BADGE_CRITICAL, BADGE_WARNING, BADGE_BUSY, BADGE_OK, BADGE_OFF, BADGE_COUNT };

/* How groups that are healthy are shown. The others always have their names. */
enum density {
    DENSITY_RESOURCES, /* A card for each node, with groups and their resources. */
    DENSITY_NAMES,     /* No resources. */
    DENSITY_TILES,     /* A character for each group. */
    DENSITY_COUNTS,    /* No cards: a number for each node. */
};

/* Get the array under `key`, or an empty one. */
const struct value *field_items(const struct value *v, const char *key);
enum badge badge_of(const struct value *v);

const char *badge_symbol(enum badge badge); /* "✓" */
enum ink badge_ink(enum badge badge);

/* Add a status badge and a space. While no node answers, nothing is shown as healthy. */
void page_put_badge(const struct page *p, enum badge badge, struct sheet *s);
void page_put_heading(const char *text, struct sheet *s);
/* Add the name of something that can be selected. `place` tells targets of equal names apart. */
void page_put_target(struct sheet *s, const char *place, struct target target, enum ink ink,
                     const char *text, unsigned most);
/* Get how long ago the time under `key` was: "12 s"; "" if there is none. */
const char *page_age(const struct page *p, struct arena *a, const struct value *v, const char *key);
/* Get the answer of cluster.risk if it is to be shown; else NULL. */
const struct value *page_risk(const struct page *p);

/* Show the first `open` attention items and the selected one in full, and the others by title. */
void page_put_attention(const struct page *p, unsigned open, struct sheet *s);
void page_put_nodes(const struct page *p, enum density density, struct sheet *s);
void page_put_matches(const struct page *p, struct sheet *s);
void page_put_stories(const struct page *p, struct sheet *s);

#endif
