/* Generates the tables of docs/reference/properties.md and the list of commands in
 * docs/reference/cli.md, and fails if a page is stale. `make generate` rewrites them. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/cli/cli.h"
#include "tests/unit/cli/docs.h"
#include "tests/unit/cli/fake.h"

#define PAGE "docs/reference/properties.md"
#define CLI_PAGE "docs/reference/cli.md"

const char *docs_read(struct arena *a, const char *path)
{
    FILE *f = fopen(path, "r");
    char *text = arena_alloc(a, 1 << 20);

    cr_assert_not_null(f, "%s: the tests run in the tree's directory", path);
    text[fread(text, 1, (1 << 20) - 1, f)] = '\0';
    fclose(f);
    return text;
}

const char *docs_numbers(struct arena *a, const struct property_info *info)
{
    static const char *const units[] = {[UNIT_NONE] = "a number",
                                        [UNIT_MS] = "ms",
                                        [UNIT_S] = "seconds",
                                        [UNIT_MIN] = "minutes",
                                        [UNIT_H] = "hours"};
    const char *text = "", *range = "";

    for (const struct measure_word *w = info->measure.words; w != NULL && w->word != NULL; w++)
        text =
            arena_printf(a, "%s%s%u `%s`", text, text[0] != '\0' ? ", " : "", w->number, w->word);
    if (strcmp(property_syntax_text(a, info), measure_join_value_names(a, &info->measure, "|")) ==
        0)
        return text;
    if (info->max != UINT32_MAX)
        range = arena_printf(a, ", %s%u to %u", info->is_signed ? "-" : "",
                             info->is_signed ? info->max : info->min, info->max);
    else if (info->min != 0)
        range = arena_printf(a, ", from %u", info->min);
    return arena_printf(a, "%s%s%s%s", text, text[0] != '\0' ? ", or " : "",
                        units[info->measure.unit], range);
}

void docs_expect(struct arena *a, const char *path, const struct bytes *page)
{
    const char *text = arena_strndup(a, (const char *)page->data, page->len);

    if (getenv("ACCEPT") != NULL) {
        FILE *f = fopen(path, "w");
        cr_assert_not_null(f);
        cr_assert_eq(fwrite(page->data, 1, page->len, f), page->len);
        cr_assert_eq(fclose(f), 0);
    }
    cr_expect_str_eq(docs_read(a, path), text, "`make generate` writes %s", path);
}

static void add_table(struct arena *a, struct bytes *page, const char *noun, const char *title)
{
    static const char *const kinds[] = {[SETTING_SZ] = "string", [SETTING_MULTI_SZ] = "list"};
    struct property_info info;

    bytes_printf(
        page, "\n## %s\n\n| Property | Meaning | Values | Default |\n| --- | --- | --- | --- |\n",
        title);
    for (unsigned i = 0; get_property_by_index(noun, NULL, i, &info); i++) {
        bool number = info.kind == SETTING_DWORD;
        bytes_printf(page, "| %s | %s | %s | %s |\n", info.name, info.description,
                     number ? docs_numbers(a, &info) : kinds[info.kind],
                     number ? property_default_text(a, &info) : "");
    }
}

Test(docs, have_the_properties_as_they_are)
{
    struct bytes page = BYTES_INIT;
    struct arena a = {0};
    const char *old = docs_read(&a, PAGE);

    cr_assert_not_null(strstr(old, "\n## "));
    bytes_append(&page, old, (size_t)(strstr(old, "\n## ") - old));
    add_table(&a, &page, "cluster", "Cluster");
    add_table(&a, &page, "node", "Node");
    add_table(&a, &page, "group", "Group");
    add_table(&a, &page, "resource", "Resource");
    add_table(&a, &page, "network", "Network");
    docs_expect(&a, PAGE, &page);
    bytes_release(&page);
    arena_release(&a);
}

/* Append the usage line that --help prints for `c`, and its summary. */
static void add_command(struct bytes *page, const struct command *c)
{
    static const char prefix[] = "Usage: holdfast ";
    struct run help = RUN(NULL, "--help", c->noun, c->verb);

    cr_assert_eq(strncmp(help.out, prefix, strlen(prefix)), 0, "%s", help.out);
    const char *usage = help.out + strlen(prefix);
    bytes_printf(page, "- `%.*s`: %s\n", (int)strcspn(usage, "\n"), usage, c->summary);
    run_release(&help);
}

Test(docs, list_the_commands_as_they_are)
{
    struct bytes page = BYTES_INIT;
    struct arena a = {0};
    const char *old = docs_read(&a, CLI_PAGE);
    const char *list = strstr(old, arena_printf(&a, "\n### %s\n", commands[0].noun));

    cr_assert_not_null(list);
    bytes_append(&page, old, (size_t)(list - old));
    for (unsigned i = 0; i < command_count; i++) {
        if (commands[i].verb == NULL)
            continue;
        if (i == 0 || strcmp(commands[i].noun, commands[i - 1].noun) != 0)
            bytes_printf(&page, "\n### %s\n\n", commands[i].noun);
        add_command(&page, &commands[i]);
    }
    bytes_printf(&page, "\n### Other commands\n\n");
    for (unsigned i = 0; i < command_count; i++)
        if (commands[i].verb == NULL)
            add_command(&page, &commands[i]);
    docs_expect(&a, CLI_PAGE, &page);
    bytes_release(&page);
    arena_release(&a);
}
