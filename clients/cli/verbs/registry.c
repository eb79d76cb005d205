/* `holdfast registry`: reads and writes the cluster registry (docs/api/registry.md). */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/proplist_text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

/* The types of values that the command reads or writes, by their numbers on Windows. */
enum { SZ = 1, EXPAND_SZ = 2, BINARY = 3, DWORD = 4, MULTI_SZ = 7, QWORD = 11 };

static const char *key_display_name(const char *key)
{
    return key[0] != '\0' ? key : "(root)";
}

/* ---------------------------------------------------------------- reading */

static const char *format_registry_type(struct arena *a, uint64_t type)
{
    static const char *const names[] = {
        [0] = "none",      [SZ] = "sz",          [EXPAND_SZ] = "expand", [BINARY] = "binary",
        [DWORD] = "dword", [MULTI_SZ] = "multi", [QWORD] = "qword"};

    return type < sizeof names / sizeof names[0] && names[type] != NULL
               ? names[type]
               : arena_printf(a, "%" PRIu64, type);
}

/* Decode the NUL-terminated strings of a registry value. Returns false if they are not UTF-16. */
static bool decode_utf16(struct arena *a, const struct value *data, struct value *ret)
{
    *ret = TREE_ARRAY;
    for (size_t at = 0, len; at < data->len; at += len + PROPLIST_UTF16) {
        len = proplist_text_len(data->bin + at, data->len - at, PROPLIST_UTF16);
        if (len == 0)
            break;
        const char *text = proplist_text_to_utf8(data->bin + at, len, PROPLIST_UTF16, a);
        if (text == NULL)
            return false;
        tree_append(a, ret, tree_text(text));
    }
    return data->len % PROPLIST_UTF16 == 0;
}

/* Decode a registry value's data by its type into a number, a string or a list of strings. Returns
 * nil for other types, or if the data does not fit its type. */
static struct value decode_value_data(struct arena *a, const struct value *value)
{
    const struct value *data = value_get(value, "data");
    uint64_t type = value_number(value, "type");
    struct value meant = {.type = VALUE_UINT};

    if (data == NULL || data->type != VALUE_BIN)
        return TREE_NIL;
    if ((type == DWORD && data->len == 4) || (type == QWORD && data->len == 8))
        return tree_uint(little_endian(data->bin, data->len));
    if ((type != SZ && type != EXPAND_SZ && type != MULTI_SZ) || !decode_utf16(a, data, &meant))
        return TREE_NIL;
    if (type == MULTI_SZ)
        return meant;
    return meant.len > 0 ? meant.items[0] : tree_text("");
}

static int print_key_json(struct cli *cli, const struct value *key)
{
    struct arena *a = &cli->arena;
    struct value shown = TREE_ARRAY;

    VALUE_EACH (v, value_get(key, "values"))
        tree_append(a, &shown,
                    *tree_merge(a, v, TREE_OF(TREE_PAIR("value", decode_value_data(a, v)))));
    return json_print_value(cli, tree_merge(a, key, TREE_OF(TREE_PAIR("values", shown))));
}

static void print_key(struct cli *cli, const struct value *key)
{
    static const struct column columns[] = {
        {.title = "NAME"}, {.title = "TYPE"}, {.title = "VALUE"}};
    struct arena *a = &cli->arena;
    struct table t;

    table_init(&t, a, columns, 3);
    VALUE_EACH (subkey, value_get(key, "subkeys")) {
        table_add(&t, arena_printf(a, "%s\\", text_field(a, subkey, "name")));
        table_add(&t, "key");
        table_add(&t, NULL);
    }
    VALUE_EACH (v, value_get(key, "values")) {
        struct value meant = decode_value_data(a, v);

        table_add(&t, field_equals(v, "name", "") ? "(default)" : text_field(a, v, "name"));
        table_add(&t, format_registry_type(a, value_number(v, "type")));
        table_add(&t, meant.type != VALUE_NIL ? text_value(a, &meant) : text_field(a, v, "data"));
    }
    if (t.cell_count > 0)
        table_print(&t, cli);
    else
        fputs("no subkeys and no values\n", cli->io->out);
}

static bool explain_missing_key(struct cli *cli, uint32_t code)
{
    struct arena *a = &cli->arena;

    if (code != ERROR_FILE_NOT_FOUND && code != ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED)
        return false;
    cli_report(
        cli, arena_printf(a, "key %s", key_display_name(cli->rest_count > 0 ? cli->rest[0] : "")),
        ERROR_FILE_NOT_FOUND,
        cli->rest_count > 1 ? arena_printf(a, "no such value: %s", cli->rest[1]) : "no such key",
        "`holdfast registry get` lists the keys; write a path in quotes: 'Backup\\Jobs'");
    return true;
}

int run_registry_get(struct cli *cli)
{
    const char *path = cli->rest_count > 0 ? cli->rest[0] : "";
    const struct value *key;
    struct call call;

    if (cli->rest_count > 1)
        return cli_usage(cli, "unexpected argument `%s` after `%s`", cli->rest[1], path);
    call_init(&call, "registry.get", false);
    call.explain = explain_missing_key;
    call_str(&call, "key", path);
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    int status = cli_call(cli, &call, arena_printf(&cli->arena, "key %s", key_display_name(path)),
                          &cli->arena, &key);
    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return print_key_json(cli, key);
    print_key(cli, key);
    return CLI_DONE;
}

/* ---------------------------------------------------------------- writing */

/* Begin a registry.write step for the command line's KEY and NAME. The caller calls sink_end(). */
static void begin_registry_write_step(const struct cli *cli, const char *verb, struct sink *s)
{
    sink_map_begin(s);
    sink_kv_str(s, "do", verb);
    sink_kv_str(s, "key", cli->rest[0]);
    sink_kv_str(s, "value", cli->rest_count > 1 ? cli->rest[1] : NULL);
}

static int write_registry(struct cli *cli, struct call *call, const char *done)
{
    const char *what =
        cli->rest_count > 1 ? arena_printf(&cli->arena, "value %s %s", cli->rest[1], done) : done;

    return cli_change(cli, call, CLI_DONE,
                      &(struct change){.kind = "key",
                                       .name = key_display_name(cli->rest[0]),
                                       .doing = "being changed",
                                       .done = what});
}

/* Append the decimal or hex number `text` as `size` bytes. False if it is invalid or too large. */
static bool number_encode(const char *text, size_t size, struct bytes *out)
{
    bool is_hex = text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
    const char *digits = is_hex ? text + 2 : text;

    errno = 0;
    uint64_t number = strtoull(digits, NULL, is_hex ? 16 : 10);
    if (errno != 0 || digits[0] == '\0' || (size == 4 && number > UINT32_MAX) ||
        digits[strspn(digits, is_hex ? "0123456789abcdefABCDEF" : "0123456789")] != '\0')
        return false;
    for (size_t i = 0; i < size; i++)
        bytes_append(out, &(uint8_t){(uint8_t)(number >> 8 * i)}, 1);
    return true;
}

static bool encode_registry_data(const char *text, uint32_t type, struct bytes *out)
{
    if (type != SZ)
        return number_encode(text, type == DWORD ? 4 : 8, out);
    if (!proplist_text_from_utf8(text, strlen(text), PROPLIST_UTF16, out))
        return false;
    bytes_append(out, "\0", PROPLIST_UTF16);
    return true;
}

int run_registry_set(struct cli *cli)
{
    uint32_t type = cli_has(cli, OPTION_DWORD) ? DWORD : cli_has(cli, OPTION_QWORD) ? QWORD : SZ;
    [[gnu::cleanup(bytes_release)]] struct bytes data = BYTES_INIT;
    struct call call;

    if (cli->rest_count != 3)
        return cli_usage(cli, "`registry set` needs KEY NAME VALUE");
    if (cli_has(cli, OPTION_DWORD) && cli_has(cli, OPTION_QWORD))
        return cli_usage(cli, "give --dword or --qword, not both");
    if (!encode_registry_data(cli->rest[2], type, &data))
        return cli_usage(cli, "`%s` is not %s", cli->rest[2],
                         type == SZ      ? "valid UTF-8"
                         : type == DWORD ? "a 32-bit number"
                                         : "a 64-bit number");
    call_init(&call, "registry.write", true);
    struct sink *s = call_value(&call, "steps");
    sink_array(s, 1);
    begin_registry_write_step(cli, "set", s);
    sink_kv_uint(s, "type", type);
    sink_kv_bin(s, "data", data.data, data.len);
    sink_end(s);
    return write_registry(cli, &call, "set");
}

/* Delete a registry key or value. Check that it exists, so that a mistyped name is an error. */
int run_registry_delete(struct cli *cli)
{
    bool of_value = cli->rest_count == 2;
    struct call call;

    if (cli->rest_count != 1 && !of_value)
        return cli_usage(cli, "`registry delete` needs KEY, or KEY NAME");
    if (!of_value && cli->rest[0][0] == '\0')
        return cli_usage(cli, "the root key cannot be deleted: name a key");
    call_init(&call, "registry.write", true);
    call.explain = explain_missing_key;
    struct sink *s = call_value(&call, "steps");
    sink_array(s, 2);
    begin_registry_write_step(cli, of_value ? "exists" : "key-exists", s);
    sink_end(s);
    begin_registry_write_step(cli, of_value ? "delete" : "delete-key", s);
    sink_end(s);
    return write_registry(cli, &call, "deleted");
}
