#include <criterion/criterion.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "clients/cli/output/output.h"
#include "tests/unit/cli/fake.h"

/* Every command that asks or changes, with --json. */
static const char *const lines[][8] = {
    {"cluster", "status"},
    {"cluster", "witness"},
    {"cluster", "digest"},
    {"cluster", "validate"},
    {"cluster", "readiness"},
    {"node", "list"},
    {"node", "show", "n1"},
    {"group", "list"},
    {"group", "show", "DemoGroup"},
    {"group", "create", "g"},
    {"group", "delete", "g"},
    {"group", "rename", "g", "h"},
    {"group", "online", "DemoGroup"},
    {"group", "offline", "DemoGroup"},
    {"group", "move", "DemoGroup"},
    {"group", "set", "DemoGroup", "Description=x"},
    {"cluster", "get"},
    {"cluster", "update-level"},
    {"cluster", "set", "QuarantineThreshold=1"},
    {"cluster", "recover", "--yes"},
    {"node", "pause", "n1", "--drain"},
    {"node", "resume", "n1"},
    {"node", "evict", "n1"},
    {"node", "set", "n1", "Site=a"},
    {"node", "get", "n1"},
    {"group", "cancel", "DemoGroup"},
    {"resource", "restart", "web"},
    {"resource", "run", "web"},
    {"resource", "move", "web", "--to", "g"},
    {"resource", "maintenance", "web", "on"},
    {"resource", "lock", "web", "--reason=backup", "--for=1h"},
    {"resource", "unlock", "web"},
    {"resource", "owners", "web"},
    {"guest", "list"},
    {"guest", "adopt", "web"},
    {"guest", "release", "web"},
    {"guest", "show", "web"},
    {"guest", "history", "web"},
    {"guest", "diff", "web"},
    {"operation", "list"},
    {"operation", "show", "42"},
    {"operation", "cancel", "42"},
    {"operation", "wait", "42"},
    {"wait", "group", "DemoGroup"},
    {"wait", "resource", "db", "--timeout", "0.2"},
    {"wait", "node", "n1"},
    {"wait", "nodes", "--timeout", "0.2"},
    {"wait", "idle", "--timeout", "0.2"},
    {"why", "DemoGroup"},
    {"replay", "--at", "-1h"},
    {"what-if", "node-down", "n1", "n2"},
    {"what-if", "pause", "n1"},
    {"what-if", "resume", "n1"},
    {"what-if", "evict", "n1"},
    {"what-if", "online", "DemoGroup"},
    {"what-if", "offline", "DemoGroup"},
    {"what-if", "move", "DemoGroup", "n2"},
    {"what-if", "fail", "DemoGroup/db"},
    {"what-if", "restart", "db"},
    {"what-if", "set", "DemoGroup", "Priority=1"},
    {"fence", "create", "ipmi", "agent=fence_x", "passwd=y"},
    {"fence", "delete", "ipmi"},
    {"fence", "level", "n1", "1", "ipmi,pdu:7"},
    {"fence", "list"},
    {"fence", "test", "n1"},
    {"fence", "node", "n1", "off"},
    {"fence", "confirm", "n1"},
    {"disk", "test", "data"},
    {"disk", "release", "LABEL=db", "--node", "n1"},
    {"group", "get", "DemoGroup"},
    {"resource", "list"},
    {"resource", "show", "web"},
    {"resource", "logs", "web"},
    {"resource", "create", "DemoGroup/r", "--type", "dummy"},
    {"resource", "delete", "web"},
    {"resource", "online", "DemoGroup/web"},
    {"resource", "offline", "web"},
    {"resource", "fail", "web"},
    {"resource", "rename", "web", "www"},
    {"resource", "depend", "web", "--on", "db"},
    {"resource", "undepend", "web", "--on", "db"},
    {"resource", "set", "web", "a=b"},
    {"resource", "get", "web"},
    {"cluster", "secure"},
    {"cluster", "secure", "--check"},
    {"access", "list"},
    {"access", "grant", "uid:5"},
    {"access", "deny", "uid:5"},
    {"access", "undeny", "uid:5"},
    {"access", "remove", "uid:5"},
    {"access", "revoke", "0a"},
    {"network", "list"},
    {"network", "show", "lan"},
    {"network", "add", "10.1.0.0/24"},
    {"network", "remove", "10.1.0.0/24"},
    {"network", "set", "lan", "Role=all"},
    {"network", "rename", "lan", "wan"},
    {"cluster", "maintenance", "off"},
    {"group", "depend", "DemoGroup", "--on", "other"},
    {"group", "undepend", "DemoGroup", "--on", "other"},
    {"node", "attributes"},
    {"what-if", "attribute", "a=1", "--node", "n1"},
    {"attribute", "list"},
    {"attribute", "set", "a=1"},
    {"attribute", "delete", "a"},
    {"registry", "get", "k"},
    {"registry", "set", "k", "n", "v"},
    {"registry", "delete", "k"},
    {"token", "create", "ci"},
    {"token", "list"},
    {"token", "revoke", "ci"},
    {"whoami"},
    {"version"},
    {"type", "list"},
    {"type", "show", "process"},
    {"events"},
    {"stories"},
    {"watch"},
    {"export"},
};

Test(json, every_command_is_covered_here)
{
    for (unsigned i = 0; i < command_count; i++) {
        /* These need a machine and start a node on it: tests/system/cluster. */
        bool found = commands[i].run == run_node_join || commands[i].run == run_cluster_create;
        /* These need tokens or keys: invite.c, and tests/system/security. */
        found = found || strncmp(commands[i].noun, "log", 3) == 0 ||
                commands[i].run == run_node_invite || commands[i].run == run_user_invite ||
                commands[i].run == run_node_rekey;
        /* This one writes a file: tests/system/security/test_report.py. */
        found = found || strcmp(commands[i].noun, "report") == 0;
        /* These follow a real cluster through several steps: test_routines.py. */
        found = found || commands[i].run == run_drill || commands[i].run == run_cluster_stop ||
                commands[i].run == run_cluster_start || commands[i].run == run_group_restart;
        /* So do these: test_adopt.py. */
        found =
            found || commands[i].run == run_cluster_release || commands[i].run == run_cluster_adopt;
        /* This one prints a document per line: test_roll.py. */
        found = found || commands[i].run == run_cluster_roll;
        /* This one needs a running service: tests/machines/types/test_init.py. */
        found = found || commands[i].run == run_init;
        /* This one needs disks: tests/system/cluster/test_mirror_create.py. */
        found = found || commands[i].run == run_mirror_create;
        /* These need a file: tests/system/cluster/test_definitions.py. */
        found = found || commands[i].operand == WORD_FILE;
        /* So do these: tests/machines/types/test_guest_commands.py. */
        found = found || commands[i].run == run_guest_apply || commands[i].run == run_guest_edit;
        for (size_t k = 0; k < sizeof lines / sizeof lines[0]; k++)
            found =
                found || (strcmp(lines[k][0], commands[i].noun) == 0 &&
                          (commands[i].verb == NULL || strcmp(lines[k][1], commands[i].verb) == 0));
        cr_expect(found, "%s %s", commands[i].noun, commands[i].verb);
    }
}

/* Load the one document that `text` is; NULL if it is none, or more. */
static json_t *load(const char *text)
{
    return json_loads(text, JSON_DECODE_ANY, NULL);
}

/* So that each thing that can be waited for is there. */
static void all_is_well(const struct fake_request *request, struct fake_answer *answer, void *data)
{
    static char nodes[100];

    snprintf(nodes, sizeof nodes, "[{\"name\":\"n1\",\"state\":\"Up\",\"renewal\":%u}]",
             request->seen);
    cluster_at_rest(request, answer, data);
    if (strcmp(request->method, "node.list") == 0)
        answer->json = nodes;
    else if (strcmp(request->method, "attribute.list") == 0)
        answer->json = "{\"attributes\":[{\"name\":\"a\",\"lifetime\":\"forever\"}]}";
    else if (strcmp(request->method, "operation.list") == 0)
        answer->json = "[]";
    else if (strcmp(request->method, "cluster.get") == 0)
        answer->json = "{\"name\":\"c\",\"properties\":{\"ClusterNetworks\":[\"10.1.0.0/24\"]}}";
}

Test(json, every_command_prints_exactly_one_document)
{
    struct fake *f = fake_start(all_is_well, NULL);

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        const char *words[10] = {"--json"};
        struct run r;
        json_t *j;

        memcpy(words + 1, lines[i], sizeof lines[i]);
        r = run_words(f, words);
        j = load(r.out);
        cr_expect_eq(r.status, 0, "%s %s: %s", words[1], words[2], r.err);
        cr_expect_not_null(j, "%s %s: %s", words[1], words[2], r.out);
        cr_expect_str_empty(r.err);
        json_decref(j);
        run_release(&r);
    }
    fake_stop(f);
}

Test(json, lists_are_arrays_of_objects_with_name_state_and_owner)
{
    static const char *const nouns[] = {"node", "group", "resource"};
    struct fake *f = fake_start(NULL, NULL);

    for (size_t i = 0; i < 3; i++) {
        struct run r = RUN(f, nouns[i], "list", "--json");
        json_t *j = load(r.out), *first = json_array_get(j, 0);

        cr_assert(json_is_array(j), "%s", r.out);
        cr_expect(json_is_string(json_object_get(first, "name")));
        cr_expect(json_is_string(json_object_get(first, "state")));
        if (i > 0)
            cr_expect_str_eq(json_string_value(json_object_get(first, "owner")), "n1");
        json_decref(j);
        run_release(&r);
    }
    fake_stop(f);
}

Test(json, a_change_tells_code_operation_and_name)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "--json", "group", "offline", "DemoGroup");
    json_t *j = load(r.out);

    cr_expect_eq(r.status, 0);
    cr_expect_eq(json_integer_value(json_object_get(j, "code")), 997);
    cr_expect_eq(json_integer_value(json_object_get(j, "index")), 42);
    cr_expect_str_eq(json_string_value(json_object_get(j, "name")), "DemoGroup");
    json_decref(j);
    run_release(&r);
    fake_stop(f);
}

static char *printed(enum json_style style, const struct value *v)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    json_print(out, style, v);
    fclose(out);
    cr_assert_eq(text[len - 1], '\n');
    text[len - 1] = '\0';
    return text;
}

/* Released commands print through Jansson, and scripts may depend on its layout. */
Test(json, the_layout_is_that_of_jansson)
{
    static const size_t flags[] = {[JSON_STYLE_COMPACT] = JSON_COMPACT,
                                   [JSON_STYLE_SPACED] = 0,
                                   [JSON_STYLE_INDENTED] = JSON_INDENT(2)};
    struct bytes source = BYTES_INIT;
    struct arena a = {0};
    const struct value *v;
    const char *why;

    bytes_printf(&source, "{\"b\":[[],{},[1,{\"c\":null}],-2,true],\"a\":\"\\u2028");
    for (unsigned c = 1; c < 256; c++)
        bytes_printf(&source, "\\u%04x", c);
    bytes_printf(&source, "\"}");
    cr_assert_eq(json_read((const char *)source.data, source.len, &a, &v, &why), 0);
    json_t *j = json_loadb((const char *)source.data, source.len, 0, NULL);
    for (enum json_style style = JSON_STYLE_COMPACT; style <= JSON_STYLE_INDENTED; style++) {
        char *ours = printed(style, v), *theirs = json_dumps(j, flags[style]);

        cr_expect_str_eq(ours, theirs);
        free(ours);
        free(theirs);
    }
    json_decref(j);
    bytes_release(&source);
    arena_release(&a);
}

static void expect_json(struct value v, const char *text)
{
    char *dumped = printed(JSON_STYLE_COMPACT, &v);
    json_t *again = load(dumped);

    cr_expect_str_eq(dumped, text);
    cr_expect_not_null(again);
    json_decref(again);
    free(dumped);
}

Test(json, merged_fields_keep_their_position)
{
    const struct value *map = TREE_OF(TREE_PAIR("a", tree_uint(1)), TREE_PAIR("b", tree_uint(2)));
    const struct value *changes = TREE_OF(TREE_PAIR("c", TREE_NIL), TREE_PAIR("a", tree_uint(3)));
    struct arena a = {0};

    expect_json(*tree_merge(&a, map, changes), "{\"a\":3,\"b\":2,\"c\":null}");
    expect_json(*tree_merge(&a, map, NULL), "{\"a\":1,\"b\":2}");
    expect_json(*tree_merge(&a, &TREE_ARRAY, NULL), "{}");
    arena_release(&a);
}

Test(json, any_value_becomes_valid_json)
{
    const struct value a = {.type = VALUE_STR, .len = 1, .str = "a"};
    const struct value seven = {.type = VALUE_UINT, .uint = 7};
    const struct value_pair pairs[] = {{a, seven}, {a, a}, {seven, a}};

    expect_json((struct value){.type = VALUE_STR, .len = 4, .str = "a\xff\0b"},
                "\"a\xef\xbf\xbd\xef\xbf\xbd"
                "b\"");
    expect_json((struct value){.type = VALUE_STR, .len = 1, .str = "\033"}, "\"\\u001B\"");
    expect_json((struct value){.type = VALUE_BIN, .len = 2, .bin = (const uint8_t *)"\0\xab"},
                "\"00ab\"");
    expect_json((struct value){.type = VALUE_BIN, .len = 0}, "\"\"");
    expect_json((struct value){.type = VALUE_UINT, .uint = INT64_MAX}, "9223372036854775807");
    expect_json((struct value){.type = VALUE_UINT, .uint = UINT64_MAX}, "\"18446744073709551615\"");
    expect_json((struct value){.type = VALUE_INT, .integer = INT64_MIN}, "-9223372036854775808");
    expect_json((struct value){.type = VALUE_REAL, .real = NAN}, "null");
    expect_json((struct value){.type = VALUE_NIL}, "null");
    expect_json((struct value){.type = VALUE_MAP, .len = 3, .pairs = pairs},
                "{\"a\":7,\"7\":\"a\"}");
}
