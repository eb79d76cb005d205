/* Checks the JSON in a container's Options. The daemon links no JSON library, so this file scans
 * the text itself. It builds no values. */
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/schema/given_container.h"

enum { DEPTH_MAX = 32, COMPARED_KEYS_MAX = 64 };

/* The JSON objects in Options whose members are restricted. */
enum scope { SCOPE_OTHER, SCOPE_TOP, SCOPE_HOST, SCOPE_RESTART };

struct scanner {
    const char *at;
    const char *fault; /* Why a member is refused. NULL after a syntax error. */
    struct arena *arena;
};

static bool scan_value(struct scanner *s, enum scope scope, unsigned depth);

static bool skip_token(struct scanner *s, const char *token)
{
    s->at += strspn(s->at, " \t\r\n");
    if (!text_starts_with(s->at, token))
        return false;
    s->at += strlen(token);
    s->at += strspn(s->at, " \t\r\n");
    return true;
}

static bool skip_one_of(struct scanner *s, const char *characters)
{
    bool found = *s->at != '\0' && strchr(characters, *s->at) != NULL;

    s->at += found;
    return found;
}

static bool scan_digits(struct scanner *s)
{
    size_t len = strspn(s->at, "0123456789");

    s->at += len;
    return len > 0;
}

static bool scan_number(struct scanner *s)
{
    skip_one_of(s, "-");
    if ((!skip_one_of(s, "0") && !scan_digits(s)) || (skip_one_of(s, ".") && !scan_digits(s)))
        return false;
    if (!skip_one_of(s, "eE"))
        return true;
    skip_one_of(s, "+-");
    return scan_digits(s);
}

static bool scan_string(struct scanner *s)
{
    if (!skip_one_of(s, "\""))
        return false;
    while (!skip_one_of(s, "\"")) {
        if ((unsigned char)*s->at < ' ')
            return false;
        if (*s->at++ != '\\' || skip_one_of(s, "\"\\/bfnrt"))
            continue;
        if (!skip_one_of(s, "u") || strspn(s->at, "0123456789abcdefABCDEF") < 4)
            return false;
    }
    return true;
}

/* Return an error message if the member `key`, whose value is next, is not allowed. The engines
 * ignore the case of keys, so a key in another case could override what Holdfast sets. */
static const char *validate_json_member(const struct scanner *s, enum scope scope, const char *key)
{
    static const char *const own[] = {"HostConfig", "Labels", "Mounts", "RestartPolicy",
                                      "AutoRemove"};

    for (size_t i = 0; scope != SCOPE_OTHER && i < COUNT(own); i++)
        if (strcasecmp(key, own[i]) == 0 && strcmp(key, own[i]) != 0)
            return arena_printf(s->arena, "the key %s is case-sensitive; spell it exactly as shown",
                                own[i]);
    if (scope == SCOPE_RESTART && strcmp(key, "Name") == 0 && *s->at == '"' &&
        !text_starts_with(s->at, "\"\"") && !text_starts_with(s->at, "\"no\""))
        return "RestartPolicy is not allowed, because only the cluster may start the container; "
               "use the resource's RestartAction";
    if (scope == SCOPE_HOST && strcmp(key, "AutoRemove") == 0 && text_starts_with(s->at, "true"))
        return "AutoRemove would lose the exit status; leave it out, Holdfast removes the "
               "container";
    return NULL;
}

static enum scope scope_of_json_member(enum scope scope, const char *key)
{
    if (scope == SCOPE_TOP && strcmp(key, "HostConfig") == 0)
        return SCOPE_HOST;
    return scope == SCOPE_HOST && strcmp(key, "RestartPolicy") == 0 ? SCOPE_RESTART : SCOPE_OTHER;
}

static bool scan_object_members(struct scanner *s, enum scope scope, unsigned depth)
{
    const char *keys[COMPARED_KEYS_MAX];
    size_t count = 0;

    if (skip_token(s, "}"))
        return true;
    do {
        const char *from = s->at;

        if (!scan_string(s))
            return false;
        const char *key = arena_strndup(s->arena, from + 1, (size_t)(s->at - from) - 2);
        if (!skip_token(s, ":"))
            return false;
        s->fault = validate_json_member(s, scope, key);
        for (size_t i = 0; i < count; i++)
            if (strcmp(keys[i], key) == 0)
                s->fault = "a JSON object has the same key twice; merge the two entries";
        if (count < COMPARED_KEYS_MAX)
            keys[count++] = key;
        if (s->fault != NULL || !scan_value(s, scope_of_json_member(scope, key), depth))
            return false;
    } while (skip_token(s, ","));
    return skip_token(s, "}");
}

static bool scan_array_items(struct scanner *s, unsigned depth)
{
    if (skip_token(s, "]"))
        return true;
    do {
        if (!scan_value(s, SCOPE_OTHER, depth))
            return false;
    } while (skip_token(s, ","));
    return skip_token(s, "]");
}

static bool scan_value(struct scanner *s, enum scope scope, unsigned depth)
{
    if (depth == DEPTH_MAX)
        return false;
    if (skip_token(s, "{"))
        return scan_object_members(s, scope, depth + 1);
    if (skip_token(s, "["))
        return scan_array_items(s, depth + 1);
    if (*s->at == '"')
        return scan_string(s);
    return skip_token(s, "true") || skip_token(s, "false") || skip_token(s, "null") ||
           scan_number(s);
}

const char *given_check_container_options(const char *text, struct arena *a)
{
    struct scanner s = {.at = text, .arena = a};

    if (skip_token(&s, "{") && scan_object_members(&s, SCOPE_TOP, 1) && *s.at == '\0')
        return NULL;
    if (s.fault != NULL)
        return s.fault;
    return arena_printf(a, "the value is not a JSON object; the error is at byte %td",
                        s.at - text + 1);
}
