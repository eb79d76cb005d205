#include "resources/types/postgresql/notices.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/memory.h"
#include "resources/driver/driver.h"
#include "resources/schema/quote.h"

enum {
    TURN_MS = 10000,
    SHOWN_BYTES = 800,             /* The monitor cuts the joined notices off here. */
    PAGE_BYTES = SHOWN_BYTES - 60, /* The rest is for the count of the others. */
    REFERENCE_BYTES = 80,          /* About this much replaces a quote. */
    ITEMS_MAX = TOPIC_COUNT + 4 * NOTICE_LIST_MAX,
    FACTS_TOPIC = DRIVER_TOPICS - 1, /* The monitor's other topics get the warnings. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct notice {
    bool warns;
    char *texts[NOTICE_LIST_MAX + 1]; /* Owned; NULL follows the last. */
} notices[TOPIC_COUNT];

/* Each warning is an item. The texts that do not warn make up one more, which is the last. */
struct items {
    const char *texts[ITEMS_MAX + 1];
    size_t count, warnings;
};

/* A page shows the items from `begin` up to `end`, and perhaps the very first before them. */
struct page {
    size_t begin, end;
    bool repeats_first;
};

static size_t shown_bytes(const char *text)
{
    return MIN(strlen(text) + (message_has_quote(text) ? REFERENCE_BYTES : 0) + strlen("; "),
               DRIVER_TEXT_BYTES + 1);
}

static void collect_items(struct items *all, char facts[DRIVER_TEXT_BYTES])
{
    for (const struct notice *n = notices; n < notices + TOPIC_COUNT; n++)
        for (char *const *text = n->texts; *text != NULL; text++) {
            size_t len = strlen(facts);

            if (n->warns && all->count < ITEMS_MAX)
                all->texts[all->count++] = *text;
            else if (!n->warns && len + strlen(*text) + 2 < DRIVER_TEXT_BYTES)
                stpcpy(stpcpy(facts + len, len > 0 ? "; " : ""), *text);
        }
    all->warnings = all->count;
    if (facts[0] != '\0')
        all->texts[all->count++] = facts;
}

static struct page fill_page(const struct items *all, size_t begin, size_t room)
{
    struct page p = {begin, begin, false};

    if (begin > 0 && shown_bytes(all->texts[0]) + shown_bytes(all->texts[begin]) <= room) {
        p.repeats_first = true;
        room -= shown_bytes(all->texts[0]);
    }
    while (p.end < all->count && shown_bytes(all->texts[p.end]) <= room)
        room -= shown_bytes(all->texts[p.end++]);
    return p;
}

/* The clock chooses the page, so a text that keeps changing cannot keep the others from view. */
static struct page choose_page(const struct items *all, uint64_t turn)
{
    struct page pages[ITEMS_MAX + 1] = {fill_page(all, 0, SHOWN_BYTES)};
    size_t count = 0;

    if (pages[0].end == all->count)
        return pages[0];
    for (size_t begin = 0; begin < all->count; begin = pages[count++].end)
        pages[count] = fill_page(all, begin, PAGE_BYTES);
    return pages[turn % count];
}

/* Any two successive topics hold over 495 bytes, so three are enough for a page. */
static void add_warning(char topics[][DRIVER_TEXT_BYTES], unsigned *used, const char *text)
{
    size_t len = *used > 0 ? strlen(topics[*used - 1]) : 0;

    if (len > 0 && shown_bytes(topics[*used - 1]) + shown_bytes(text) <= DRIVER_TEXT_BYTES)
        stpcpy(stpcpy(topics[*used - 1] + len, "; "), text);
    else if (*used < FACTS_TOPIC)
        snprintf(topics[(*used)++], DRIVER_TEXT_BYTES, "%s", text);
}

static void report_notices(uint64_t turn)
{
    char topics[FACTS_TOPIC][DRIVER_TEXT_BYTES] = {""}, facts[DRIVER_TEXT_BYTES] = "", others[64];
    struct items all = {0};
    unsigned used = 0;

    collect_items(&all, facts);
    const struct page p = choose_page(&all, turn);
    size_t hidden = all.count - (p.end - p.begin) - p.repeats_first;

    if (p.repeats_first)
        add_warning(topics, &used, all.texts[0]);
    for (size_t i = p.begin; i < MIN(p.end, all.warnings); i++)
        add_warning(topics, &used, all.texts[i]);
    snprintf(others, sizeof others, "%zu more will be shown in turn, every %d s", hidden,
             TURN_MS / 1000);
    if (hidden > 0)
        add_warning(topics, &used, others);
    for (unsigned i = 0; i < FACTS_TOPIC; i++)
        driver_report_notice(i, i < used ? NOTICE_WARNING : NOTICE_INFO, "%s", topics[i]);
    driver_report_notice(FACTS_TOPIC, NOTICE_INFO, "%s", p.end == all.count ? facts : "");
}

static void set_notice(enum topic topic, bool warns, const char *const *texts, size_t count)
{
    static uint64_t reported_turn; /* The first report replaces what a former driver has left. */
    uint64_t turn = clock_boot_ms() / TURN_MS + 1;
    struct notice *n = &notices[topic];
    bool has_changed = count > 0 && n->warns != warns;

    n->warns = warns;
    for (size_t i = 0; i < NOTICE_LIST_MAX; i++) {
        const char *text = i < count ? texts[i] : "";

        if (strcmp(n->texts[i] != NULL ? n->texts[i] : "", text) == 0)
            continue;
        free(n->texts[i]);
        n->texts[i] = text[0] != '\0' ? xstrdup(text) : NULL;
        has_changed = true;
    }
    if (has_changed || turn != reported_turn)
        report_notices(turn);
    reported_turn = turn;
}

void notice_warn(enum topic topic, const char *text)
{
    set_notice(topic, true, &text, text != NULL);
}

void notice_warn_of_each(enum topic topic, const char *const *texts, size_t count)
{
    set_notice(topic, true, texts, count);
}

void notice_inform(enum topic topic, const char *text)
{
    set_notice(topic, false, &text, text != NULL);
}
