/* Each type and property has the functional level of the first release that knows it. */
#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "groupmgr/groupmgr.h"
#include "resources/schema/types.h"

/* A line of this file is "LEVEL TYPE", or "LEVEL TYPE PROPERTY VALUES". A release that closes a
 * level adds its lines. No line ever changes: the programs that it describes are in use. */
#define RELEASED "tests/unit/resources/levels.txt"

enum { LINES_MAX = 1000, LINE_BYTES_MAX = 200 };

static struct released {
    uint32_t level;
    char what[LINE_BYTES_MAX];
    bool found;
} released[LINES_MAX];
static unsigned released_count;
static uint32_t closed_level;

static void read_released(void)
{
    FILE *file = fopen(RELEASED, "re");
    char line[LINE_BYTES_MAX], *rest;

    cr_assert_not_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        cr_assert_lt(released_count, LINES_MAX);
        struct released *r = &released[released_count++];

        r->level = (uint32_t)strtoul(line, &rest, 10);
        snprintf(r->what, sizeof r->what, "%.*s", (int)strcspn(rest + 1, "\n"), rest + 1);
        closed_level = r->level > closed_level ? r->level : closed_level;
    }
    cr_assert_eq(fclose(file), 0);
}

static void expect_level(const char *what, uint32_t level)
{
    for (struct released *r = released; r < released + released_count; r++) {
        if (strcmp(r->what, what) != 0)
            continue;
        r->found = true;
        cr_expect_eq(level, r->level, "\"%s\" was released at level %u", what, r->level);
        return;
    }
    cr_expect(level > closed_level && level <= LEVEL_MAX,
              "no release knows \"%s\": give it `.level = %u`", what, closed_level + 1);
}

static const char *values_of(const struct type_property *p, struct arena *a)
{
    if (p->kind == TYPE_DWORD)
        return arena_printf(a, "%" PRIu32 "-%" PRIu32, p->min, p->max);
    return p->assignments ? "assignments" : type_property_kind_name(p->kind);
}

Test(levels, are_those_of_the_first_release_that_knows_the_type_or_property)
{
    struct arena a = {0};

    read_released();
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type *t = type_at(i);

        expect_level(t->alias, t->level);
        for (const struct type_property *p = t->properties; p < t->properties + t->property_count;
             p++)
            expect_level(arena_printf(&a, "%s %s %s", t->alias, p->name, values_of(p, &a)),
                         p->level != 0 ? p->level : t->level);
    }
    for (const struct released *r = released; r < released + released_count; r++)
        cr_expect(r->found, "\"%s\" is released and must stay: other values need a new property",
                  r->what);
    arena_release(&a);
}
