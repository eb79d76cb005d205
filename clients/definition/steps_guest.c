/* Plans the definition of a guest that the cluster holds, or is to hold. */
#include <inttypes.h>

#include "base/secret.h"
#include "base/text.h"
#include "clients/common/line_diff.h"
#include "clients/definition/planner.h"

static uint64_t get_held_version(const struct entry *have)
{
    return have != NULL ? value_number(&have->guest, "version") : 0;
}

bool domain_follows_definition(const struct entry *want, const struct entry *have)
{
    return have != NULL && (want->definition != NULL || get_held_version(have) != 0);
}

static bool xml_has_mask(const char *xml)
{
    return strcmp(xml, SECRET_MASK) == 0 || strstr(xml, "'" SECRET_MASK "'") != NULL ||
           strstr(xml, "\"" SECRET_MASK "\"") != NULL ||
           strstr(xml, ">" SECRET_MASK "</cookie>") != NULL;
}

static bool reject_mask(struct planner *p, const struct entry *want)
{
    bool is_whole = strcmp(want->definition, SECRET_MASK) == 0;

    return reject_definition(
        p->fault, want->name,
        arena_printf(p->arena, "resource %s: " SECRET_MASK " keeps %s, but none is stored",
                     want->name, is_whole ? "the stored definition" : "a stored password"),
        is_whole ? "export the file again, with full access"
                 : "write the password itself instead of the asterisks");
}

/* A file from before the hand-over still names the XML file of that time. */
static void warn_of_ignored_domain(struct planner *p, const struct entry *want,
                                   const struct entry *have)
{
    const struct value given = tree_find(&want->properties, "Domain");

    if (given.type == VALUE_STR && strcmp(given.str, value_text(&have->properties, "Domain")) != 0)
        tree_append(p->arena, &p->plan.warnings,
                    tree_text(arena_printf(p->arena,
                                           "resource %s: Domain is ignored, because the cluster "
                                           "holds the guest. `holdfast export` prints its "
                                           "definition",
                                           want->name)));
}

static struct value name_version(struct arena *a, uint64_t version)
{
    return version != 0 ? tree_text(arena_printf(a, "version %" PRIu64, version)) : TREE_NIL;
}

/* The file's own text is never shown, since it may have passwords. The cluster returns it masked.
 */
static void add_change(struct planner *p, const struct entry *have, struct value *settings)
{
    const struct value *guest = have != NULL ? &have->guest : NULL;
    const char *from = value_text(guest, "xml"),
               *to = value_text(value_get(guest, "checked"), "xml");
    uint64_t version = get_held_version(have);
    struct value setting = tree_map_of(p->arena, "name", tree_text(GUEST_KEY));

    tree_put(p->arena, &setting, "from", name_version(p->arena, version));
    tree_put(p->arena, &setting, "to", name_version(p->arena, version + 1));
    if (from[0] != '\0' && to[0] != '\0')
        tree_put(p->arena, &setting, "diff", tree_text(line_diff(p->arena, from, to)));
    tree_append(p->arena, settings, setting);
}

bool planner_plan_guest(struct planner *p, const struct entry *want, const struct entry *have,
                        struct value *settings)
{
    uint64_t version = get_held_version(have);

    if (want->definition == NULL) {
        if (version != 0)
            warn_of_ignored_domain(p, want, have);
        return true;
    }
    if (version == 0 && xml_has_mask(want->definition))
        return reject_mask(p, want);
    /* The cluster completes a text that lacks the UUID, and alone can compare its passwords. */
    if (version != 0 && (strcmp(want->definition, SECRET_MASK) == 0 ||
                         strcmp(want->definition, value_text(&have->guest, "xml")) == 0 ||
                         value_number(value_get(&have->guest, "checked"), "version") == version))
        return true;
    struct value *params = planner_add_step(p, PHASE_SETTINGS, GUEST_DEFINE, want);

    tree_put(p->arena, params, "xml", tree_text(want->definition));
    if (version != 0)
        tree_put(p->arena, params, "base", tree_uint(version));
    add_change(p, have, settings);
    if (have != NULL && have->runs)
        tree_append(p->arena, &p->plan.warnings,
                    tree_text(arena_printf(
                        p->arena, "resource %s: the definition takes effect at the next boot",
                        want->name)));
    return true;
}
