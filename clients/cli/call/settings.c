/* Reads PROP=VALUE: properties of the create and set commands, and the instructions of --set. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/memory.h"
#include "base/proplist.h"
#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/list_items.h"
#include "clients/cli/call/properties.h"
#include "clients/cli/call/secret_items.h"
#include "clients/cli/call/suggest.h"

/* CLUSAPI_GROUP_OFFLINE_IGNORE_RESOURCE_STATUS, and the same flag of the other calls. */
enum { FLAG_IGNORE_LOCKED = 1 };

/* Parse a number of 32 bits. Unless `zeros_too` is set, "007" counts as a text: its zeros mean
 * something to the person who typed them. */
static bool parse_dword(const char *text, bool zeros_too, uint32_t *ret)
{
    bool hex = text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
    unsigned long long n;
    char *end;

    if (!isdigit((unsigned char)text[0]) || (hex && !isxdigit((unsigned char)text[2])))
        return false;
    if (!hex && !zeros_too && text[0] == '0' && text[1] != '\0')
        return false;
    errno = 0;
    n = strtoull(text, &end, hex ? 16 : 10);
    if (*end != '\0' || errno != 0 || n > UINT32_MAX)
        return false;
    *ret = (uint32_t)n;
    return true;
}

/* Remove a trailing ":sz", ":dword" or ":multi" from `name`. Names may hold colons themselves
 * (ocf:heartbeat:IPaddr2), so only these words count. */
static void take_kind(char *name, struct setting *s)
{
    static const struct {
        const char *word;
        enum setting_kind kind;
    } kinds[] = {{"sz", SETTING_SZ},
                 {"dword", SETTING_DWORD},
                 {"multi", SETTING_MULTI_SZ},
                 {"multi_sz", SETTING_MULTI_SZ}};
    char *colon = strrchr(name, ':');

    for (size_t i = 0; colon != NULL && i < sizeof kinds / sizeof kinds[0]; i++) {
        if (!name_equal(colon + 1, kinds[i].word))
            continue;
        *colon = '\0';
        s->kind = kinds[i].kind;
        s->forced = true;
        return;
    }
}

const char *setting_parse(struct arena *a, const char *text, struct setting *ret)
{
    const char *equals = strchr(text, '=');
    struct setting s = {.kind = SETTING_SZ};
    char *name;

    if (equals == NULL)
        return arena_printf(a, "`%s` is not of the form PROP=VALUE", text);
    name = arena_strndup(a, text, (size_t)(equals - text));
    take_kind(name, &s);
    if (name[0] == '\0')
        return arena_printf(a, "`%s` names no property before the =", text);
    s.name = name;
    s.text = equals + 1;
    if (s.forced && s.kind == SETTING_DWORD && !parse_dword(s.text, true, &s.dword))
        return arena_printf(a, "`%s`: the value is not a number from 0 to 4294967295", text);
    if (!s.forced && parse_dword(s.text, false, &s.dword))
        s.kind = SETTING_DWORD;
    *ret = s;
    return NULL;
}

/* If `s` is PROP:stdin=TEXT, make its value TEXT and then all of standard input, without a byte
 * order mark and the end of the last line. So a secret need not stand on a command line. Returns a
 * fault, or NULL. */
static const char *take_input(struct cli *cli, struct setting *s, bool *is_read)
{
    static const char suffix[] = ":stdin";
    enum { INPUT_BYTES_MAX = 1 << 20 };
    const char *colon = strrchr(s->name, ':');
    char *input;
    size_t len;

    if (colon == NULL || colon == s->name || !name_equal(colon, suffix))
        return NULL;
    if (*is_read)
        return "only one PROP:stdin= can be given";
    const char *name = arena_strndup(&cli->arena, s->name, (size_t)(colon - s->name));
    if (name_equal(name, SECRETS_PROPERTY) && strchr(s->text, '=') == NULL)
        return "Secrets:stdin= needs the name of the secret and an =, as in Secrets:stdin=db=";
    *is_read = true;
    input = arena_alloc(&cli->arena, INPUT_BYTES_MAX + 1);
    len = cli->io->in != NULL ? fread(input, 1, INPUT_BYTES_MAX, cli->io->in) : 0;
    if (len > 0 && input[len - 1] == '\n') {
        len -= len > 1 && input[len - 2] == '\r' ? 2 : 1;
        input[len] = '\0';
    }
    const char *text = input + (text_starts_with(input, "\uFEFF") ? strlen("\uFEFF") : 0);

    if (text[0] == '\0' || len >= INPUT_BYTES_MAX - 2 || strlen(input) != len)
        return "PROP:stdin= needs text on standard input; for binary data use file:/PATH";
    *s = (struct setting){
        .name = name, .text = arena_printf(&cli->arena, "%s%s", s->text, text), .kind = SETTING_SZ};
    return NULL;
}

/* Parse `count` words into an array in the arena. Returns NULL after reporting a fault. */
static struct setting *parse_all(struct cli *cli, const char **words, unsigned count)
{
    struct setting *all = arena_alloc(&cli->arena, count * sizeof *all + 1);
    bool is_read = false;

    for (unsigned i = 0; i < count; i++) {
        const char *fault = setting_parse(&cli->arena, words[i], &all[i]);
        if (fault == NULL)
            fault = take_input(cli, &all[i], &is_read);
        if (fault != NULL) {
            cli_usage(cli, "%s", fault);
            return NULL;
        }
    }
    return all;
}

/* Convert a word or a time to the number that it stands for, since the cluster takes only numbers.
 * If `m` has no such word, report the error and return false. */
static bool take_measure(struct cli *cli, struct setting *s, const struct measure *m)
{
    int64_t number;

    if (!measure_parse_value(m, s->text, &number)) {
        cli_usage(cli, "`%s=%s`: must be %s", s->name, s->text,
                  measure_describe_syntax(&cli->arena, m));
        return false;
    }
    if (number < 0) { /* Write a negative number as it would have been typed. */
        s->text = arena_printf(&cli->arena, "%lld", (long long)number);
        return true;
    }
    s->kind = SETTING_DWORD;
    s->dword = (uint32_t)number;
    return true;
}

/* Returns whether to send the value unchanged: the user has chosen its kind, or it consists of
 * digits. The cluster itself reads digits as a number, or refuses them. */
static bool is_for_cluster(const struct setting *s)
{
    const char *digits = s->text + (s->text[0] == '-');

    return s->forced || s->kind != SETTING_SZ || digits[strspn(digits, "0123456789")] == '\0';
}

/* Get the metadata of property `name`. Ask the cluster for the type of the resource only if the
 * type matters. `*type` is NULL at first and keeps the answer, so that the cluster is asked only
 * once. */
static bool find_info(struct cli *cli, const char *name, const struct type **type,
                      struct property_info *ret)
{
    const char *noun = properties_object_kind(cli);

    if (property_find(noun, NULL, name, ret))
        return true;
    if (strcmp(noun, "resource") != 0 || !property_parsing_needs_type(name))
        return false;
    if (*type == NULL)
        *type = get_command_resource_type(cli);
    return *type != NULL && property_find(noun, *type, name, ret);
}

/* Warn that a small plain number means milliseconds, if the user may have meant seconds. */
static void doubt_unit(struct cli *cli, const struct setting *s, const struct type **type)
{
    struct property_info info;

    if (s->forced || s->kind != SETTING_DWORD || s->dword == 0 || s->dword >= 1000 ||
        !find_info(cli, s->name, type, &info) || info.measure.unit != UNIT_MS || info.preset < 1000)
        return;
    fprintf(cli->io->err, "! %s=%s is %s ms: for seconds write %s=%ss\n", info.name, s->text,
            s->text, info.name, s->text);
}

static bool take_measures(struct cli *cli, struct setting *all, unsigned count)
{
    const struct type *type = NULL;
    struct property_info info;

    for (unsigned i = 0; i < count; i++) {
        /* Only a number's base is of no account: a text such as "0x10" must stay as it is. */
        if (!all[i].forced && all[i].kind == SETTING_DWORD && ascii_lower(all[i].text[1]) == 'x' &&
            strcmp(properties_object_kind(cli), "resource") == 0 &&
            !find_info(cli, all[i].name, &type, &info))
            all[i].kind = SETTING_SZ;
        if (is_for_cluster(&all[i])) {
            doubt_unit(cli, &all[i], &type);
            continue;
        }
        if (!find_info(cli, all[i].name, &type, &info))
            continue;
        all[i].is_lines =
            info.kind == SETTING_MULTI_SZ && !info.assignments && strchr(all[i].text, '\n') != NULL;
        /* The default budget depends on the resource's other properties: the node works it out. */
        if (name_equal(info.name, "TerminateBudget") && name_equal(all[i].text, "default"))
            continue;
        if (info.kind == SETTING_DWORD && name_equal(all[i].text, "default") &&
            info.preset_text[0] == '\0') {
            all[i].kind = SETTING_DWORD;
            all[i].dword = info.preset;
        } else if (info.kind == SETTING_DWORD && !take_measure(cli, &all[i], &info.measure)) {
            return false;
        }
    }
    return true;
}

/* Count the settings with the same name as all[i]. Returns 0 if all[i] is not the first of them. */
static unsigned occurrences(const struct setting *all, unsigned count, unsigned i)
{
    unsigned n = 0;

    for (unsigned j = 0; j < count; j++) {
        if (!name_equal(all[j].name, all[i].name))
            continue;
        if (j < i)
            return 0;
        n++;
    }
    return n;
}

static void write_list(struct sink *s, const struct setting *all, unsigned count, unsigned i,
                       unsigned items)
{
    /* PROP:multi= alone means a list without items. */
    if (items == 1 && all[i].text[0] == '\0') {
        sink_array(s, 0);
        return;
    }
    sink_array(s, items);
    for (unsigned j = i; j < count; j++) {
        if (name_equal(all[j].name, all[i].name))
            sink_str(s, all[j].text);
    }
}

static void write_lines(struct cli *cli, struct sink *s, const char *text)
{
    sink_array_begin(s);
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        if (len > 0)
            sink_str(s, arena_strndup(&cli->arena, text, len));
    }
    sink_end(s);
}

static int settings_read(struct cli *cli)
{
    struct setting *all = parse_all(cli, cli->rest, cli->rest_count);
    int status = all != NULL ? CLI_DONE : CLI_USAGE;

    for (unsigned i = 0; status == CLI_DONE && i < cli->rest_count; i++)
        status = list_edit_parse(cli, &all[i]);
    if (status == CLI_DONE && !take_measures(cli, all, cli->rest_count))
        status = CLI_USAGE;
    cli->settings = all;
    return status;
}

int cli_add_properties(struct cli *cli, struct call *call)
{
    int status = cli->settings == NULL ? settings_read(cli) : CLI_DONE;
    struct setting *all = cli->settings;
    unsigned count = cli->rest_count;
    struct sink *s;

    if (status == CLI_DONE)
        status = resolve_list_items(cli, call, &all, &count);
    if (status == CLI_DONE)
        status = merge_secret_items(cli, call, &all, &count);
    if (status != CLI_DONE || count == 0)
        return status;
    for (unsigned i = 0; i < count; i++) {
        unsigned n = occurrences(all, count, i);
        if (n > 1 && all[i].forced && all[i].kind != SETTING_MULTI_SZ)
            return cli_usage(
                cli, "`%s` is given %u times, which makes a list of strings: remove :sz or :dword",
                all[i].name, n);
    }
    s = call_value(call, "properties");
    sink_map_begin(s);
    for (unsigned i = 0; i < count; i++) {
        unsigned n = occurrences(all, count, i);
        if (n == 0)
            continue;
        sink_str(s, all[i].name);
        if (n > 1 || all[i].kind == SETTING_MULTI_SZ)
            write_list(s, all, count, i, n);
        else if (all[i].is_lines)
            write_lines(cli, s, all[i].text);
        else if (all[i].kind == SETTING_DWORD)
            sink_uint(s, all[i].dword);
        else
            sink_str(s, all[i].text);
    }
    sink_end(s);
    return CLI_DONE;
}

/* ----------------------------------------------------------- instructions */

/* Convert the value of an instruction to a number, if its resource type has words for the numbers.
 * An instruction has the name of the type that it is for. */
static bool take_instruction(struct cli *cli, struct setting *s)
{
    const struct measure *m = get_set_option_named_values(s->name);

    return is_for_cluster(s) || m == NULL || m->words == NULL || take_measure(cli, s, m);
}

/* Add an instruction. Names may be repeated: each instruction stays a property of its own. */
static uint32_t add_instruction(struct proplist_builder *list, const struct setting *s)
{
    switch (s->kind) {
    case SETTING_DWORD:
        return proplist_add_dword(list, s->name, s->dword);
    case SETTING_SZ:
        return proplist_add_sz(list, s->name, s->text);
    case SETTING_MULTI_SZ:
        return proplist_add_multi_sz(list, s->name, &s->text, s->text[0] == '\0' ? 0 : 1);
    }
    return ERROR_INVALID_PARAMETER;
}

/* Warn if the name looks like a mistyped type. It is no error: resources ignore instructions that
 * are not for them, and programs may count on that. The node warns of all such instructions. */
static void warn_unknown_type(struct cli *cli, const char *type)
{
    struct nearest n = {.word = type};

    if (get_set_option_named_values(type) != NULL)
        return;
    for_each_type_name(spelling_consider_candidate, &n);
    if (spelling_format_suggestion(&cli->arena, &n)[0] == '\0')
        return;
    fprintf(cli->io->err, "! --set %s: unknown resource type%s\n", type,
            spelling_format_suggestion(&cli->arena, &n));
}

int cli_add_instructions(struct cli *cli, struct call *call, uint32_t flags)
{
    struct setting *all = parse_all(cli, cli->sets, cli->set_count);
    struct proplist_builder list;
    int status = CLI_DONE;

    if (all == NULL)
        return CLI_USAGE;
    if (cli_has(cli, OPTION_IGNORE_LOCKED))
        flags |= FLAG_IGNORE_LOCKED;
    if (flags != 0)
        call_uint(call, "flags", flags);
    if (cli->set_count == 0)
        return CLI_DONE;
    proplist_builder_init(&list, PROPLIST_UTF16);
    for (unsigned i = 0; i < cli->set_count && status == CLI_DONE; i++) {
        if (!take_instruction(cli, &all[i]))
            status = CLI_USAGE;
        else if (add_instruction(&list, &all[i]) != 0)
            status = cli_usage(cli, "--set %s: not valid UTF-8, or too long", cli->sets[i]);
        else
            warn_unknown_type(cli, all[i].name);
    }
    if (status == CLI_DONE)
        sink_bin(call_value(call, "instructions"), list.bytes.data, list.bytes.len);
    proplist_builder_release(&list);
    return status;
}
