/* Each type has a page docs/types/NAME.md, a part of which is written from its description: `make
 * unit-cli ACCEPT=1` rewrites these parts. NAME is the type's name in type_list.h, or else that
 * of its driver, if several types share a page. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "clients/cli/call/properties.h"
#include "resources/schema/describe.h"
#include "tests/unit/cli/docs.h"

#define CHECKS_PAGE "docs/reference/checks.md"
#define BEGIN "<!-- generated from the type's description -->\n"
#define END "<!-- end of generated -->\n"

/* All types have these properties, so they are on a page of their own. */
static const struct type_property check_properties[] = {CHECKS};
static const struct type checks = {.properties = check_properties,
                                   .property_count = COUNT(check_properties)};

static const char *page_of(struct arena *a, unsigned position)
{
    static const char *const names[] = {
#define TYPE(name) #name,
#include "resources/schema/type_list.h"
#undef TYPE
    };
    const struct type *t = type_at(position);
    const char *own = arena_printf(a, "docs/types/%s.md", names[position]);

    return access(own, F_OK) == 0 || t->driver == NULL
               ? own
               : arena_printf(a, "docs/types/%s.md", t->driver);
}

/* Get `text` as it may stand in a table. */
static const char *cell(struct arena *a, const char *text)
{
    char *escaped = arena_alloc(a, 2 * strlen(text) + 1), *to = escaped;

    for (; *text != '\0'; *to++ = *text++)
        if (strchr("|<*", *text) != NULL)
            *to++ = '\\';
    return escaped;
}

static const char *row_of(struct arena *a, const struct property_info *info)
{
    const char *preset = property_default_text(a, info);

    return arena_printf(a, "| %s | %s%s | %s | %s |\n", info->name, cell(a, info->description),
                        info->secret ? " (secret)" : "",
                        info->kind == SETTING_DWORD ? docs_numbers(a, info)
                        : info->kind == SETTING_SZ  ? "text"
                                                    : "a list",
                        info->required             ? "**required**"
                        : strcmp(preset, "-") == 0 ? ""
                                                   : cell(a, preset));
}

/* Write the properties of `t`. If `first` is not NULL, write only those that differ from its. */
static void add_properties(struct arena *a, struct bytes *out, const struct type *t,
                           const struct type *first)
{
    struct property_info info, other;

    if (first != NULL)
        bytes_printf(out, "`%s` has the same properties, except:\n\n", t->alias);
    bytes_printf(out, "| Property | Meaning | Values | Default |\n| --- | --- | --- | --- |\n");
    for (unsigned i = 0; get_property_by_index("resource", t, i, &info) && info.own; i++)
        if ((t == &checks || t == type_find("dummy") ||
             type_find_property(&checks, info.name) == NULL) &&
            (first == NULL || !property_find("resource", first, info.name, &other) ||
             strcmp(row_of(a, &info), row_of(a, &other)) != 0))
            bytes_printf(out, "%s", row_of(a, &info));
}

static void add_facts(struct arena *a, struct bytes *out, const struct type *t)
{
    static const struct measure ms = {.unit = UNIT_MS};
    const struct property_info instruction = {
        .kind = SETTING_DWORD, .max = t->instruction_max, .measure = t->instruction};

    bytes_printf(out, "- Type name: `%s`", t->name);
    if (strcmp(t->name, t->alias) != 0)
        bytes_printf(out, " or `%s`", t->alias);
    if (t->family != NULL)
        bytes_printf(out, ", used as `%s…`", t->family);
    if (t->shorthand != NULL)
        bytes_printf(out, "; `%sVALUE` also sets %s", t->shorthand, t->shorthand_property);
    if (type_takes_instruction(t))
        bytes_printf(out, "\n- Instruction (`--set %s=…`): %s%s", t->alias,
                     docs_numbers(a, &instruction), t->instruction_is_text ? ", or a string" : "");
    bytes_printf(out, "\n- Default LooksAlivePollInterval: %s\n",
                 measure_format_value(a, &ms, t->looks_alive_ms));
    bytes_printf(out, "- TerminateBudget with these defaults: %s\n",
                 measure_format_value(a, &ms, type_ending_ms(t, NULL)));
}

/* Write the part of page `path`. */
static void add_part(struct arena *a, struct bytes *out, const char *path)
{
    const struct type *first = NULL;

    if (strcmp(path, CHECKS_PAGE) == 0) {
        bytes_printf(out, "\n");
        add_properties(a, out, &checks, NULL);
    }
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type *t = type_at(i);

        if (strcmp(page_of(a, i), path) != 0)
            continue;
        bytes_printf(out, "\n");
        add_properties(a, out, t, first);
        if (first == NULL)
            first = t;
        bytes_printf(out, "\n");
        add_facts(a, out, t);
    }
    bytes_printf(out, "\n");
}

Test(docs, have_a_page_for_each_type_as_it_is)
{
    for (unsigned i = 0; i <= type_count(); i++) {
        struct bytes page = BYTES_INIT;
        struct arena a = {0};
        const char *path = i < type_count() ? page_of(&a, i) : CHECKS_PAGE;
        const char *old = access(path, F_OK) == 0 ? docs_read(&a, path) : "";
        const char *begin = strstr(old, BEGIN), *end = begin != NULL ? strstr(begin, END) : NULL;

        cr_expect_not_null(end, "%s is missing, or lacks the lines\n" BEGIN END, path);
        if (end != NULL) {
            bytes_append(&page, old, (size_t)(begin - old) + strlen(BEGIN));
            add_part(&a, &page, path);
            bytes_printf(&page, "%s", end);
            docs_expect(&a, path, &page);
        }
        bytes_release(&page);
        arena_release(&a);
    }
}

Test(docs, are_right_that_each_type_but_the_dummy_takes_checks)
{
    for (unsigned i = 0; i < type_count(); i++)
        for (unsigned k = 0; type_at(i) != type_find("dummy") && k < checks.property_count; k++)
            cr_expect_not_null(type_find_property(type_at(i), check_properties[k].name),
                               "add CHECKS to the properties of %s", type_at(i)->alias);
}
