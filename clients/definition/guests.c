/* Reads the definitions of the guests that the cluster holds, and has the nodes check those of a
 * file. whatif.run cannot do that: only libvirt can judge a definition. */
#include "base/array.h"
#include "base/error.h"
#include "base/secret.h"
#include "clients/definition/calls.h"
#include "clients/definition/entry.h"
#include "resources/schema/given_vm.h"
#include "resources/schema/types.h"

static bool is_denial(uint32_t code)
{
    return code == ERROR_ACCESS_DENIED;
}

static bool is_any_refusal(uint32_t code)
{
    return code != 0;
}

static struct remote_call make_call(struct remote *r, const char *method, const char *name)
{
    return (struct remote_call){.method = method,
                                .params = tree_map_of(r->arena, "name", tree_text(name)),
                                .about = make_object_label(r->arena, "resource", name)};
}

/* Add `xml` to `guest`: the newest definition, or a mask for a caller without full access. */
static bool read_xml(struct remote *r, const char *name, struct value *guest)
{
    struct remote_call call = make_call(r, "guest.get", name);
    const struct value *answer;

    call.tolerates = is_denial;
    if (r->stale)
        tree_put(r->arena, &call.params, "stale", tree_bool(true));
    if (!r->call(r, &call, r->arena, &answer)) {
        answer = TREE_OF(TREE_PAIR("xml", tree_text(SECRET_MASK)));
        *guest = *tree_merge(r->arena, guest, answer);
        return call.refused != 0;
    }
    *guest = *answer;
    return true;
}

static struct remote_call make_check(struct remote *r, const char *name, const char *xml)
{
    struct remote_call call = make_call(r, GUEST_DEFINE, name);

    tree_put(r->arena, &call.params, "xml", tree_text(xml));
    tree_put(r->arena, &call.params, "check_only", tree_bool(true));
    return call;
}

/* Add `checked` to `guest` if the nodes accept `xml`. A refusal is reported later, by
 * check_guest_steps(), which knows whether the plan removes its cause. */
static bool try_xml(struct remote *r, const char *name, const char *xml, struct value *guest)
{
    struct remote_call call = make_check(r, name, xml);
    const struct value *answer;

    call.tolerates = is_any_refusal;
    if (!r->call(r, &call, r->arena, &answer))
        return call.refused != 0;
    *guest = *tree_merge(r->arena, guest, TREE_OF(TREE_PAIR("checked", *answer)));
    return true;
}

/* Get the text that the definition `tree` has for a guest; "" if none. */
static const char *find_xml_in_tree(const struct value *tree, const char *group, const char *name)
{
    const char *const keys[] = {"group", group, "resource", name};
    struct value table = *tree;

    for (size_t i = 0; i < COUNT(keys) && table.type == VALUE_MAP; i++)
        table = tree_find(&table, keys[i]);
    return value_text(&table, GUEST_KEY);
}

static bool read_guest(struct remote *r, const struct value *tree, const char *group,
                       const char *name, struct value *guest)
{
    bool is_held = guest->type == VALUE_MAP;

    if (tree == NULL)
        return !is_held || read_xml(r, name, guest);
    const char *xml = find_xml_in_tree(tree, group, name);

    if (xml[0] == '\0' || strcmp(xml, SECRET_MASK) == 0)
        return true;
    if (is_held && !read_xml(r, name, guest))
        return false;
    return strcmp(xml, value_text(guest, "xml")) == 0 || try_xml(r, name, xml, guest);
}

bool read_guests(struct remote *r, const struct value *tree, struct cluster_answers *all)
{
    all->guests = TREE_MAP;
    VALUE_EACH (group, &all->groups) {
        VALUE_EACH (resource, value_get(group, "resources")) {
            const char *name = value_text(resource, "name");
            struct value version = tree_find(resource, "definition_version"), guest = TREE_NIL;

            if (!type_is_guest(type_find(value_text(resource, "type"))))
                continue;
            if (version.type != VALUE_NIL)
                guest = tree_map_of(r->arena, "version", version);
            if (!read_guest(r, tree, value_text(group, "name"), name, &guest))
                return false;
            tree_put(r->arena, &all->guests, name, guest);
        }
    }
    tree_sort(&all->guests);
    return true;
}

/* Return whether an earlier step changes which libvirts will check the definition of `step`. */
static bool plan_changes_checking_nodes(const struct plan *plan, const struct step *step)
{
    for (const struct step *s = plan->steps; s < step; s++)
        if (s->name == step->name &&
            (step_is_creation(s) || value_get(&s->params, "possible") != NULL ||
             value_get(value_get(&s->params, "properties"), "Uri") != NULL))
            return true;
    return false;
}

/* Return whether `step` deletes a running guest whose stop may save it, so that the cluster would
 * refuse the step. A dry run does not show that. Below level 8, no guest has a `state_directory`.
 */
static bool deletes_guest_that_saves(const struct step *step, const struct cluster_answers *answers)
{
    if (strcmp(step->method, "resource.delete") != 0 || step->type == nullptr ||
        !type_is_guest(type_find(step->type)) || value_is_true(&step->params, "discard_state"))
        return false;
    const struct value *guest = tree_find_named(
        value_get(tree_find_named(&answers->groups, step->group), "resources"), step->name);
    const struct value *properties = value_get(guest, "properties");
    const char *state = value_text(guest, "state");

    return value_text(guest, "state_directory")[0] != '\0' && strcmp(state, "Offline") != 0 &&
           strcmp(state, "Failed") != 0 && value_text(properties, "StatePath")[0] != '\0' &&
           type_get_dword(type_find(step->type), properties, "OfflineAction") == ACTION_SAVE;
}

bool check_guest_steps(struct remote *r, struct planned *p, const struct cluster_answers *answers)
{
    for (const struct step *s = p->plan.steps; s < p->plan.steps + p->plan.step_count; s++) {
        if (deletes_guest_that_saves(s, answers)) {
            r->refuse(r, format_step_location(r, p, s), ERROR_INVALID_STATE,
                      "the guest runs, and its stop would save memory that the deletion loses",
                      "take it offline with --set vm=shut-down first, or add --discard-state (in "
                      "programs: discard_state)");
            return false;
        }
        if (!step_defines_guest(s))
            continue;
        const struct value guest = tree_find_sorted(&answers->guests, s->name);
        const struct value *checked = value_get(&guest, "checked");
        struct remote_call call = make_check(r, s->name, value_text(&s->params, "xml"));

        call.about = format_step_location(r, p, s);
        call.tolerates = p->is_for_apply ? NULL : is_denial;
        r->blame = (struct blame){.key = GUEST_KEY, .line = toml_line_of_key(&p->toml, s->name)};
        if (plan_changes_checking_nodes(&p->plan, s)) {
            p->is_rehearsed = false;
        } else if (checked == NULL && !r->call(r, &call, r->arena, &checked)) {
            if (call.refused == 0)
                return false;
            checked = NULL;
            p->is_rehearsed = false;
        }
        r->blame = (struct blame){0};
        VALUE_EACH (warning, value_get_array(checked, "warnings"))
            add_step_warning(r->arena, p, s, warning->str);
    }
    tree_sort(&p->predicted_warnings);
    return true;
}
