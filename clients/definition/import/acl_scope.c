/* Finds out what a permission of Pacemaker's ACLs refers to. Only paths of plain steps are read, as
 * in //group[@id='web']/meta_attributes. Any other XPath is ACL_OTHER, which leads to no grant. */
#include <string.h>

#include "clients/definition/import/private.h"

/* What the steps of a path have selected so far. */
struct selection {
    struct xml *element; /* The last element that a step has named by its id, or NULL. */
    const char *tag;     /* Of the last step. */
    bool is_target_role;
    bool is_narrowed; /* A step selects in some other way. */
};

static void select_by_id(struct import *im, struct selection *s, const char *id)
{
    s->element = element_find(im, s->tag, id);
    s->is_narrowed = s->element == NULL;
    if (s->element == NULL)
        return;
    s->tag = s->element->name;
    s->is_target_role =
        word_in(s->tag, "nvpair") && word_in(xml_value(s->element, "name", ""), "target-role");
}

/* Read [@NAME='VALUE'] at `at`. Returns what follows it; NULL if it has another form. */
static const char *read_predicate(struct import *im, struct selection *s, const char *at)
{
    size_t name_len = strcspn(at, "=]");
    const char *quote = at + name_len + 1;

    if (at[name_len] != '=' || (*quote != '\'' && *quote != '"'))
        return NULL;
    const char *end = strchr(quote + 1, *quote);

    if (end == NULL || end[1] != ']')
        return NULL;
    const char *value = arena_strndup(im->arena, quote + 1, (size_t)(end - quote - 1));

    if (text_starts_with(at, "[@id="))
        select_by_id(im, s, value);
    else if (text_starts_with(at, "[@name=") && word_in(value, "target-role"))
        s->is_target_role = true;
    else
        return NULL;
    return end + 2;
}

static void read_xpath(struct import *im, struct selection *s, const char *at)
{
    while (at != NULL && *at == '/') {
        at += strspn(at, "/");
        size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz_-*");

        import_count_work(im, 20);
        s->tag = arena_strndup(im->arena, at, len);
        s->is_narrowed |= !name_is_in_list(
            s->tag, "* cib configuration resources primitive meta_attributes nvpair");
        for (at += len; at != NULL && *at == '[';)
            at = read_predicate(im, s, at);
    }
    s->is_narrowed |= at == NULL || *at != '\0';
}

struct acl_scope acl_scope_read(struct import *im, struct xml *permission)
{
    /* The names `ref` and `tag` are those of Pacemaker before 1.1.12. */
    const char *id = xml_value(permission, "reference", xml_value(permission, "ref", NULL));
    const char *tag = xml_value(permission, "object-type", xml_value(permission, "tag", ""));
    struct selection s = {.tag = "*"};
    struct acl_scope scope = {.part = ACL_OTHER};

    if (id != NULL)
        select_by_id(im, &s, id);
    else
        read_xpath(im, &s, xml_value(permission, "xpath", TEXT(im, "//%s", tag)));
    if (s.is_narrowed || xml_value(permission, "attribute", NULL) != NULL)
        return scope;
    for (const struct xml *e = s.element; e != NULL && scope.resource == NULL; e = e->parent)
        scope.resource = e->notes != NULL ? e->notes->resource : NULL;
    if (s.element != NULL && scope.resource == NULL)
        return scope;
    if (s.is_target_role || word_in(s.tag, "meta_attributes"))
        scope.part = ACL_STATE;
    else if (word_in(s.tag, "resources primitive group clone master"))
        scope.part = ACL_RESOURCE;
    else if (word_in(s.tag, "cib configuration") && s.element == NULL)
        scope.part = ACL_EVERYTHING;
    scope.is_each_resource =
        scope.resource == NULL && (scope.part == ACL_STATE || word_in(s.tag, "primitive"));
    return scope;
}
