#include "clients/cli/verbs/show_plan.h"

#include "clients/cli/output/disk_guard.h"
#include "clients/cli/output/output.h"

static const struct {
    const char *sign;
    enum style style;
} kinds[] = {[DIFFERENCE_NEW] = {"+", STYLE_GOOD},
             [DIFFERENCE_CHANGED] = {"~", STYLE_BUSY},
             [DIFFERENCE_DELETED] = {"-", STYLE_BAD},
             [DIFFERENCE_KEPT] = {"?", STYLE_PLAIN}};

static const char *text_toml_value(struct arena *a, const struct value *v)
{
    struct bytes text = BYTES_INIT;
    const char *clean;

    if (v->type == VALUE_NIL)
        return "(none)";
    toml_write_value(v, &text);
    clean = text_clean(a, (const char *)text.data, text.len);
    bytes_release(&text);
    return clean;
}

static const char *difference_remark(const struct planned *p, const struct difference *d)
{
    if (d->kind == DIFFERENCE_KEPT)
        return ": kept; --delete would delete it";
    if (d->kind == DIFFERENCE_DELETED && d->runs)
        return ": running, will be stopped first";
    return planned_defers(p, d) ? ": takes effect at the next start" : "";
}

static void print_difference(struct cli *cli, const struct planned *p, const struct difference *d)
{
    struct arena a = {0};
    const char *name = d->group != NULL ? arena_printf(&a, "%s/%s", d->group, d->name) : d->name;
    const char *head =
        arena_printf(&a, "%s %s", kinds[d->kind].sign, planned_object(&a, d->noun, name));

    fprintf(cli->io->out, "%s%s\n",
            style_text(cli, &a, kinds[d->kind].style, text_clean(&a, head, strlen(head))),
            difference_remark(p, d));
    VALUE_EACH (setting, &d->settings) {
        fprintf(cli->io->out, "    %s = ", text_field(&a, setting, "name"));
        if (d->kind != DIFFERENCE_NEW)
            fprintf(cli->io->out, "%s -> ", text_toml_value(&a, value_get(setting, "from")));
        fprintf(cli->io->out, "%s\n", text_toml_value(&a, value_get(setting, "to")));
    }
    arena_release(&a);
}

static const char *placement_text(struct arena *a, const struct value *effect, const char *state,
                                  const char *owner)
{
    if (value_text(effect, state)[0] == '\0')
        return NULL;
    if (value_text(effect, owner)[0] == '\0')
        return text_field(a, effect, state);
    return arena_printf(a, "%s on %s", text_field(a, effect, state), text_field(a, effect, owner));
}

static void print_effects(struct cli *cli, const struct value *effects)
{
    static const struct column columns[] = {{.title = "GROUP"},
                                            {.title = "BEFORE"},
                                            {.title = "AFTER"},
                                            {.title = "WAITS FOR", .optional = true}};
    struct arena *a = &cli->arena;
    struct table t;

    if (effects->len == 0)
        return;
    fputc('\n', cli->io->out);
    table_init(&t, a, columns, 4);
    for (uint32_t i = 0; i < effects->len; i++) {
        const struct value *e = &effects->pairs[i].value;

        table_add(&t, text_field(a, e, "name"));
        table_add(&t, placement_text(a, e, "state_before", "owner_before"));
        table_add_styled(&t, placement_text(a, e, "state", "owner"),
                         style_of_state(text_field(a, e, "state")));
        table_add(&t, text_field(a, e, "wait"));
    }
    table_print(&t, cli);
}

static void print_transitions(struct cli *cli, const struct value *transitions)
{
    static const struct column columns[] = {
        {.title = "ACTION"}, {.title = "RESOURCE"}, {.title = "NODE"}};
    struct arena *a = &cli->arena;
    struct table t;

    if (transitions->len == 0)
        return;
    fputc('\n', cli->io->out);
    table_init(&t, a, columns, 3);
    VALUE_EACH (e, transitions) {
        table_add(&t, text_field(a, e, "action"));
        table_add(&t,
                  arena_printf(a, "%s/%s", text_field(a, e, "group"), text_field(a, e, "name")));
        table_add(&t, text_field(a, e, "node"));
    }
    table_print(&t, cli);
}

void plan_print_warnings(struct cli *cli, const struct planned *p)
{
    struct value unmet = planned_unmet(&cli->arena, p);

    fflush(cli->io->out);
    VALUE_EACH (warning, &p->warnings)
        fprintf(cli->io->err, "! %s\n", text_clean(&cli->arena, warning->str, warning->len));
    VALUE_EACH (guard, &p->disk_guards)
        disk_guard_print(&cli->arena, guard, cli->io->err);
    VALUE_EACH (item, &unmet)
        fprintf(cli->io->err, "! %s\n", text_field(&cli->arena, item, "text"));
}

void plan_print(struct cli *cli, const struct planned *p)
{
    unsigned counts[DIFFERENCE_KEPT + 1] = {0};
    FILE *out = cli->io->out;

    if (p->plan.difference_count == 0)
        return;
    for (unsigned i = 0; i < p->plan.difference_count; i++) {
        print_difference(cli, p, &p->plan.differences[i]);
        counts[p->plan.differences[i].kind]++;
    }
    print_transitions(cli, &p->transitions);
    print_effects(cli, &p->effects);
    fprintf(out, "\n%u to create, %u to change, %u to delete", counts[DIFFERENCE_NEW],
            counts[DIFFERENCE_CHANGED], counts[DIFFERENCE_DELETED]);
    if (counts[DIFFERENCE_KEPT] > 0)
        fprintf(out, ", %u kept", counts[DIFFERENCE_KEPT]);
    fputc('\n', out);
    if (!p->is_rehearsed)
        fputs("! the dry run could not check all steps: the cluster may still refuse one\n", out);
}
