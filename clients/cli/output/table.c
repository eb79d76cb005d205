#include <assert.h>
#include <string.h>

#include "clients/cli/output/output.h"

enum { COLUMNS_MAX = 16 };

static const struct column pair_columns[] = {{.title = NULL}, {.title = NULL}};

void table_init(struct table *t, struct arena *a, const struct column *columns, unsigned count)
{
    assert(count > 0 && count <= COLUMNS_MAX);
    *t = (struct table){.arena = a, .columns = columns, .column_count = count, .indent = ""};
}

void table_add_styled(struct table *t, const char *text, enum style style)
{
    t->cells = tree_grow_array(t->arena, t->cells, t->cell_count, sizeof *t->cells);
    if (text == NULL || text[0] == '\0')
        text = "-";
    t->cells[t->cell_count++] = (struct cell){.text = text, .style = style};
}

void table_add(struct table *t, const char *text)
{
    table_add_styled(t, text, STYLE_PLAIN);
}

void table_add_state(struct table *t, const struct value *v, const char *key)
{
    const char *state = text_state_as_known(t->arena, v, key, t->outdated);
    table_add_styled(t, state, style_of_state(state));
}

void table_add_row(struct table *t, const struct cli *cli, const struct value *object)
{
    for (unsigned i = t->cell_count % t->column_count; i < t->column_count; i++) {
        const struct column *c = &t->columns[i];
        const struct value *map = c->within != NULL ? value_get_map(object, c->within) : object;

        if (c->is_state)
            table_add_state(t, object, "state");
        else if (c->is_age)
            table_add(t, text_age(cli, t->arena, object));
        else if (c->text != NULL)
            table_add(t, c->text(t->arena, object));
        else
            table_add(t, text_field(t->arena, map, c->field));
    }
}

/* Find the width of each column; 0: the column is left out. */
static void table_measure(const struct table *t, unsigned widths[])
{
    for (unsigned c = 0; c < t->column_count; c++) {
        const char *title = t->columns[c].title;
        bool empty = true;

        widths[c] = title == NULL ? 1 : text_width(title);
        for (unsigned i = c; i < t->cell_count; i += t->column_count) {
            unsigned width = text_width(t->cells[i].text);
            widths[c] = width > widths[c] ? width : widths[c];
            empty = empty && strcmp(t->cells[i].text, "-") == 0;
        }
        if (t->columns[c].most != 0 && widths[c] > t->columns[c].most)
            widths[c] = t->columns[c].most;
        if (empty && t->columns[c].optional)
            widths[c] = 0;
    }
}

/* Print one line. Blanks are written only when something follows them, so that no line ends in
 * blanks. */
static void table_print_row(const struct table *t, const struct cli *cli, const unsigned widths[],
                            const struct cell *row)
{
    FILE *out = cli->io->out;
    unsigned blanks = 0;

    fputs(t->indent, out);
    for (unsigned c = 0; c < t->column_count; c++) {
        unsigned width = text_width(row[c].text), pad;

        if (widths[c] == 0)
            continue;
        pad = widths[c] > width ? widths[c] - width : 0;
        if (t->columns[c].right)
            blanks += pad;
        fprintf(out, "%*s%s", (int)blanks, "",
                style_text(cli, t->arena, row[c].style, row[c].text));
        blanks = t->columns[c].right ? 2 : pad + 2;
    }
    fputc('\n', out);
}

void table_print(const struct table *t, const struct cli *cli)
{
    unsigned widths[COLUMNS_MAX];
    struct cell titles[COLUMNS_MAX];

    assert(t->cell_count % t->column_count == 0);
    table_measure(t, widths);
    if (t->columns[0].title != NULL) {
        for (unsigned c = 0; c < t->column_count; c++)
            titles[c] = (struct cell){.text = t->columns[c].title, .style = STYLE_HEAD};
        table_print_row(t, cli, widths, titles);
    }
    for (unsigned i = 0; i < t->cell_count; i += t->column_count)
        table_print_row(t, cli, widths, &t->cells[i]);
}

void show_table(const struct cli *cli, struct arena *a, const char *indent,
                const struct column *columns, unsigned count, const struct value *objects)
{
    struct table t;

    table_init(&t, a, columns, count);
    t.indent = indent;
    t.outdated = cli->outdated;
    VALUE_EACH (object, objects)
        table_add_row(&t, cli, object);
    table_print(&t, cli);
}

void pairs_init(struct table *t, struct arena *a)
{
    table_init(t, a, pair_columns, 2);
    t->indent = "  ";
}

void pairs_add(struct table *t, const char *name, const char *text)
{
    table_add(t, name);
    table_add(t, text);
}

void pairs_add_known(struct table *t, const char *name, const char *text)
{
    if (text_has_value(text))
        pairs_add(t, name, text);
}
