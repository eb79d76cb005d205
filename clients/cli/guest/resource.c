/* Finds the resource of a guest, or creates it with its group. */
#include <stdarg.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/guest/private.h"
#include "clients/cli/output/output.h"

/* A call may wait for several answers of libvirt, each of which may take a minute. */
enum { GUEST_TIMEOUT_MS = 180000 };

static bool is_missing_resource(uint32_t code)
{
    return code == ERROR_RESOURCE_NOT_FOUND;
}

static bool is_existing_object(uint32_t code)
{
    return code == ERROR_OBJECT_ALREADY_EXISTS;
}

int guest_find(struct cli *cli, bool may_be_new, struct guest *ret)
{
    const char *option = cli->options[OPTION_GROUP];
    struct guest g = {.cli = cli};
    struct call call;
    int status = cli_split_resource(cli, cli->operand, &g.group, &g.name);

    if (status != CLI_DONE)
        return status;
    if (g.group != NULL && option != NULL && !name_equal(g.group, option))
        return cli_usage(cli, "`%s` and --group %s name different groups", cli->operand, option);
    g.group = g.group != NULL ? g.group : option;
    g.about = arena_printf(&cli->arena, "guest %s", g.name);
    call_init(&call, "resource.get", false);
    call.tolerates = may_be_new ? is_missing_resource : NULL;
    call_str(&call, "name", g.name);
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    status = cli_call(cli, &call, g.about, &cli->arena, &g.resource);
    if (status == CLI_DONE) {
        status = cli_check_group(cli, g.about, g.group, g.resource);
        g.name = value_text(g.resource, "name");
        g.group = value_text(g.resource, "group");
    } else if (may_be_new && is_missing_resource(cli->refused)) {
        status = CLI_DONE;
        g.resource = NULL;
        g.group = g.group != NULL ? g.group : g.name;
    }
    if (!cli_has(cli, OPTION_TIMEOUT))
        cli->timeout_ms = GUEST_TIMEOUT_MS;
    *ret = g;
    return status;
}

/* Add Domain to the properties of the command line, unless they have it. */
static void add_default_domain(struct cli *cli, const char *domain)
{
    const char **words = arena_alloc(&cli->arena, (cli->rest_count + 1) * sizeof *words);
    struct setting s;

    for (unsigned i = 0; i < cli->rest_count; i++) {
        words[i] = cli->rest[i];
        if (setting_parse(&cli->arena, words[i], &s) == NULL && name_equal(s.name, "Domain"))
            return;
    }
    words[cli->rest_count++] = arena_printf(&cli->arena, "Domain:sz=%s", domain);
    cli->rest = words;
}

static int create_group(struct guest *g)
{
    struct cli *cli = g->cli;
    const struct value *answer;
    struct call call;

    call_init(&call, "group.create", true);
    call.tolerates = is_existing_object;
    call_str(&call, "name", g->group);
    int status =
        cli_call(cli, &call, arena_printf(&cli->arena, "group %s", g->group), &cli->arena, &answer);

    g->made_group = status == CLI_DONE;
    return is_existing_object(cli->refused) ? CLI_DONE : status;
}

int guest_create(struct guest *g, const char *domain)
{
    struct call call;

    add_default_domain(g->cli, domain);
    call_init(&call, "resource.create", true);
    call_str(&call, "name", g->name);
    call_str(&call, "group", g->group);
    call_str(&call, "type", "vm");
    int status = cli_add_properties(g->cli, &call);

    if (status == CLI_DONE)
        status = create_group(g);
    status = cli_change(g->cli, &call, status,
                        &(struct change){.kind = "resource", .name = g->name, .quiet = true});
    g->made_resource = status == CLI_DONE;
    return status;
}

static void delete_object(struct cli *cli, const char *noun, const char *name)
{
    struct call call;

    call_init(&call, arena_printf(&cli->arena, "%s.delete", noun), true);
    call_str(&call, "name", name);
    if (cli_call_quietly(cli, &call) == NULL && !cli_has(cli, OPTION_JSON))
        fprintf(cli->io->err, "! the new %s could not be removed: holdfast %s delete %s\n", noun,
                noun, shell_operand(name).text);
}

int guest_undo_creation(struct guest *g, int status)
{
    struct cli *cli = g->cli;

    /* Without a refusal, the cluster may hold the guest by now, or do so in a moment. */
    if (cli->refused == 0 || status == CLI_TIMED_OUT)
        return status;
    cli->deadline_ms = clock_boot_ms() + CALL_TIMEOUT_MS;
    if (g->made_resource)
        delete_object(cli, "resource", g->name);
    if (g->made_group)
        delete_object(cli, "group", g->group);
    return status;
}

int guest_check_properties(const struct guest *g)
{
    struct call call;

    call_init(&call, "resource.set", true);
    int status = cli_add_properties(g->cli, &call);

    call_release(&call);
    return status;
}

int guest_set_properties(struct guest *g)
{
    struct call call;

    if (g->made_resource || g->cli->rest_count == 0)
        return CLI_DONE;
    call_init(&call, "resource.set", true);
    call_str(&call, "name", g->name);
    return cli_change(g->cli, &call, cli_add_properties(g->cli, &call),
                      &(struct change){.kind = "resource",
                                       .name = g->name,
                                       .doing = "being changed",
                                       .done = "changed",
                                       .quiet = cli_has(g->cli, OPTION_JSON)});
}

void guest_say(const struct guest *g, const char *format, ...)
{
    struct arena *a = &g->cli->arena;
    char text[2048];
    va_list args;

    if (cli_has(g->cli, OPTION_JSON))
        return;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    const char *line = arena_printf(a, "%s: %s", g->about, text);

    fprintf(g->cli->io->out, "%s\n", sanitize_for_terminal(a, line, strlen(line)));
    fflush(g->cli->io->out);
}

void guest_warn(const struct guest *g, const struct value *warnings)
{
    if (cli_has(g->cli, OPTION_JSON))
        return;
    VALUE_EACH (warning, warnings)
        fprintf(g->cli->io->err, "! %s\n", text_value(&g->cli->arena, warning));
}

const struct value *guest_describe_hand_over(const struct guest *g, const struct value *answer)
{
    const struct value *resource = cli_read_quietly(g->cli, "resource.get", g->name);
    struct value warnings = TREE_ARRAY;
    struct arena *a = &g->cli->arena;

    VALUE_EACH (warning, value_get_array(answer, "warnings"))
        tree_append(a, &warnings, *warning);
    if (resource != NULL && value_text(value_get(resource, "properties"), "StatePath")[0] == '\0')
        tree_append(a, &warnings,
                    tree_text(arena_printf(
                        a,
                        "%s has no StatePath, so it cannot be saved, and its snapshots stay on one "
                        "node. Name a directory that all nodes share: holdfast resource set %s",
                        g->name, shell_operands(g->name, "StatePath=DIRECTORY").text)));
    const struct value *own =
        TREE_OF(TREE_PAIR("name", tree_text(g->name)), TREE_PAIR("group", tree_text(g->group)),
                TREE_PAIR("created", tree_bool(g->made_resource)), TREE_PAIR("warnings", warnings));

    return tree_merge(a, answer, own);
}
