#include "clients/cli/call/secret_items.h"

#include <string.h>

#include "base/text.h"
#include "clients/cli/call/list_items.h"

static bool is_secret_item(const struct setting *s)
{
    return name_equal(s->name, SECRETS_PROPERTY) && strchr(s->text, '=') != NULL;
}

static const char *secret_value(const struct setting *item)
{
    return strchr(item->text, '=') + 1;
}

static bool secret_names_match(const struct value *shown, const struct setting *item)
{
    return shown->type == VALUE_STR &&
           strncmp(shown->str, item->text, (size_t)(secret_value(item) - item->text)) == 0;
}

static bool should_merge_secrets(const struct cli *cli, const struct setting *all, unsigned count)
{
    bool some = false;

    for (const struct setting *s = all; s < all + count; s++) {
        if (name_equal(s->name, SECRETS_PROPERTY) &&
            (!is_secret_item(s) || s->kind == SETTING_MULTI_SZ))
            return false;
        some |= is_secret_item(s);
    }
    return some && strcmp(cli->command->noun, "resource") == 0 &&
           strcmp(cli->command->verb, "set") == 0;
}

/* Read the resource's present secrets, whose values are masked, as an array. */
static int read_current_secrets(struct cli *cli, struct call *call, struct value *ret)
{
    const struct value *resource, *v;
    int status = cli_read_resource(cli, cli->operand, &resource);

    if (status != CLI_DONE)
        return status;
    call_expect_unchanged(cli, call, resource);
    v = value_get(value_get_map(resource, "properties"), SECRETS_PROPERTY);
    if (v != NULL && v->type == VALUE_ARRAY)
        *ret = *v;
    else if (v != NULL && v->type == VALUE_STR && v->len > 0)
        *ret = (struct value){.type = VALUE_ARRAY, .len = 1, .items = v};
    return CLI_DONE;
}

/* Returns whether the setting may be a base64 password typed without NAME: those end in = or ==. */
static bool is_nameless_secret(const struct setting *s, const struct value *present)
{
    VALUE_EACH (shown, present)
        if (secret_names_match(shown, s))
            return false;
    return strcmp(secret_value(s), "") == 0 || strcmp(secret_value(s), "=") == 0;
}

static bool is_secret_given(const struct value *shown, const struct setting *all, unsigned count)
{
    for (const struct setting *s = all; s < all + count; s++)
        if (is_secret_item(s) && secret_names_match(shown, s))
            return true;
    return false;
}

int merge_secret_items(struct cli *cli, struct call *call, struct setting **all, unsigned *count)
{
    bool merges = should_merge_secrets(cli, *all, *count);
    struct value present = {.type = VALUE_ARRAY};
    int status = merges ? read_current_secrets(cli, call, &present) : CLI_DONE;
    struct setting *list = arena_alloc(&cli->arena, (*count + present.len + 1) * sizeof *list);
    unsigned len = 0, items = 0;

    if (status != CLI_DONE)
        return status;
    for (const struct setting *s = *all; s < *all + *count; s++) {
        if (is_secret_item(s) && is_nameless_secret(s, &present))
            return cli_usage(
                cli,
                "write a secret as Secrets=NAME=VALUE; Secrets=NAME= removes an existing secret");
        if (is_secret_item(s) && secret_value(s)[0] == '\0')
            continue;
        items += is_secret_item(s);
        list[len++] = *s;
    }
    VALUE_EACH (shown, &present) {
        if (shown->type != VALUE_STR || is_secret_given(shown, *all, *count))
            continue;
        items++;
        list[len++] = (struct setting){.name = SECRETS_PROPERTY, .text = shown->str};
    }
    if (merges && items == 0)
        list[len++] = (struct setting){.name = SECRETS_PROPERTY, .text = ""};
    *all = list;
    *count = len;
    return CLI_DONE;
}
