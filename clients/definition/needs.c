/* Parses and orders the dependencies between the resources of a group in a definition. */
#include "base/text.h"
#include "clients/definition/entry.h"
#include "groupmgr/state/resources/expression.h"

static const char *format_expression(struct arena *a, const struct expression *e,
                                     const char *const names[])
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    expression_text(e, names, &text);
    return text.len > 0 ? arena_strndup(a, (const char *)text.data, text.len) : "";
}

const char *join_dependencies(struct arena *a, const struct value *names)
{
    const char *texts[PROVIDERS_MAX];
    struct expression e;

    if (names->type != VALUE_ARRAY || names->len > PROVIDERS_MAX)
        return NULL;
    for (uint32_t i = 0; i < names->len; i++) {
        if (names->items[i].type != VALUE_STR)
            return NULL;
        texts[i] = names->items[i].str;
    }
    expression_all(&e, names->len);
    return format_expression(a, &e, texts);
}

static bool find_providers(struct arena *a, const struct entry *group, struct entry *r,
                           struct definition_fault *fault)
{
    const char *names[PROVIDERS_MAX];
    struct expression_error error;
    struct expression e;

    if (!expression_parse(r->needs, a, &e, names, &error))
        return reject_definition(
            fault, r->needs_key,
            arena_printf(a, "needs: %s, at character %zu", error.what, error.position),
            "write the dependencies as in \"[disk] and ([ip1] or [ip2])\", or as a list of names");
    r->providers = arena_alloc(a, (e.count + 1) * sizeof(struct entry *));
    r->provider_count = e.count;
    for (unsigned i = 0; i < e.count; i++) {
        r->providers[i] = entries_find(&group->resources, names[i]);
        if (r->providers[i] == NULL)
            return reject_definition(
                fault, r->needs_key,
                arena_printf(a,
                             "%s needs %s, which is not a resource of group %s in this definition",
                             r->name, names[i], group->name),
                "correct the name, or add the resource to the group");
        names[i] = r->providers[i]->name;
    }
    if (!expression_is_plain(&e)) {
        size_t size = e.len * sizeof *e.tokens;

        r->tokens = memcpy(arena_alloc(a, size), e.tokens, size);
        r->token_count = e.len;
    }
    r->needs = format_expression(a, &e, names);
    return true;
}

static bool resource_is_blocked_by_provider(const struct entry *r)
{
    bool holds[PROVIDERS_MAX];

    for (unsigned i = 0; i < r->provider_count; i++)
        holds[i] = r->providers[i]->state != DESIRED_OFFLINE && !r->providers[i]->is_blocked;
    return !expression_holds(r->tokens, r->token_count, holds, r->provider_count);
}

struct ordering {
    struct arena *arena;
    struct entry **next; /* The next free slot in the group's `in_order`. */
    struct definition_fault *fault;
};

static bool append_after_providers(struct ordering *o, struct entry *r, unsigned depth)
{
    if (r->visit == ORDERED)
        return true;
    if (r->visit == VISITING)
        return reject_definition(
            o->fault, r->needs_key,
            arena_printf(o->arena, "%s depends on itself, directly or indirectly", r->name),
            "remove one dependency of the cycle");
    if (depth > DEPENDENCY_DEPTH_MAX)
        return reject_definition(o->fault, r->name,
                                 arena_printf(o->arena,
                                              "more than %d resources depend on %s in a chain",
                                              DEPENDENCY_DEPTH_MAX, r->name),
                                 "shorten the dependency chain");
    r->visit = VISITING;
    for (unsigned i = 0; i < r->provider_count; i++)
        if (!append_after_providers(o, r->providers[i], depth + 1))
            return false;
    r->visit = ORDERED;
    r->is_blocked = resource_is_blocked_by_provider(r);
    *o->next++ = r;
    return true;
}

bool resolve_resource_dependencies(struct arena *a, struct entry *group,
                                   struct definition_fault *fault)
{
    const struct entries *all = &group->resources;

    group->in_order = arena_alloc(a, (all->count + 1) * sizeof(struct entry *));
    struct ordering o = {.arena = a, .next = group->in_order, .fault = fault};
    for (unsigned i = 0; i < all->count; i++)
        if (!find_providers(a, group, &all->items[i], fault))
            return false;
    for (unsigned i = 0; i < all->count; i++)
        if (!append_after_providers(&o, &all->items[i], 0))
            return false;
    return true;
}

static void mark_providers_of_resource_online(const struct entry *r, const struct entries *present)
{
    bool holds[PROVIDERS_MAX], is_new[PROVIDERS_MAX];

    for (unsigned i = 0; i < r->provider_count; i++) {
        const struct entry *want = r->providers[i], *have = entries_find(present, want->name);

        is_new[i] = want->state == DESIRED_AS_IS && (have == NULL || have->lacks_start);
        holds[i] =
            !want->is_blocked && (want->state == DESIRED_ONLINE ||
                                  (want->state == DESIRED_AS_IS && have != NULL && have->runs));
    }
    if (expression_holds(r->tokens, r->token_count, holds, r->provider_count))
        return;
    for (unsigned i = 0; i < r->provider_count; i++)
        if (is_new[i])
            r->providers[i]->state = DESIRED_ONLINE;
}

void mark_new_providers_online(const struct entry *group, const struct entry *present)
{
    for (unsigned i = 0; i < group->resources.count; i++) {
        const struct entry *want = group->in_order[i];
        const struct entry *have = entries_find(&present->resources, want->name);

        if (have != NULL && have->runs && want->state != DESIRED_OFFLINE && !want->is_blocked &&
            !name_equal(have->needs, want->needs))
            mark_providers_of_resource_online(want, &present->resources);
    }
}
