/* Suggests a `holdfast access grant` for each user and group of Pacemaker's ACLs. A definition has
 * no permissions, so the report lists the commands as tasks. A grant is coarser than an ACL, so
 * each task says what the grant allows beyond the ACL, and what it lacks. */
#include <string.h>

#include "clients/common/shell_text.h"
#include "clients/definition/import/private.h"

/* What the permissions of one kind, write or deny, refer to. */
struct reach {
    bool has_everything, has_all_resources;
    struct list services;
};

/* The sum of the roles of one user or group. The values are arrays of ids of permissions. */
struct rights {
    struct reach written, denied;
    bool reads, reads_everything;
    bool denies_each_resource; /* No write of a resource, or of what contains it, outranks that. */
    struct value denials, configuring, unmatched;
};

static const char *join(struct import *im, const struct value *texts, const char *separator)
{
    const char *all = "";

    VALUE_EACH(text, texts) {
        import_count_work(im, strlen(all) / 16 + 1);
        all = TEXT(im, "%s%s%s", all, all[0] != '\0' ? separator : "", text->str);
    }
    return all;
}

static bool list_contains(struct import *im, const struct list *list, const struct service *wanted)
{
    import_count_work(im, list->count);
    EACH(service, s, *list)
        if (s == wanted)
            return true;
    return false;
}

/* Returns whether the scope has anything that Holdfast knows. */
static bool extend_reach(struct import *im, struct reach *reach, struct acl_scope scope)
{
    unsigned before = reach->services.count;

    if (scope.part == ACL_OTHER)
        return false;
    if (scope.resource == NULL) {
        reach->has_everything |= scope.part == ACL_EVERYTHING;
        reach->has_all_resources = true;
        return true;
    }
    EACH(service, s, scope.resource->services)
        if (!s->is_left_out)
            list_add(im, &reach->services, s);
    EACH(service, s, scope.resource->promotions)
        if (!s->is_left_out)
            list_add(im, &reach->services, s);
    return reach->services.count > before;
}

/* Before Pacemaker 1.1.12, the kind of a permission was its tag. */
static void add_permission(struct import *im, struct rights *r, struct xml *e)
{
    const char *kind = xml_value(e, "kind", e->name);
    const char *id = e->id[0] != '\0' ? e->id : TEXT(im, "line %u", e->line);

    import_count_work(im, 20);
    if (!word_in(kind, "read write deny"))
        return;
    const struct acl_scope scope = acl_scope_read(im, e);

    if (word_in(kind, "deny")) {
        extend_reach(im, &r->denied, scope);
        r->denies_each_resource |= scope.is_each_resource;
        add_unique(im, &r->denials, id);
        return;
    }
    r->reads = true;
    r->reads_everything |= scope.part == ACL_EVERYTHING;
    if (!word_in(kind, "write"))
        return;
    if (!extend_reach(im, &r->written, scope))
        add_unique(im, &r->unmatched, id);
    else if (scope.part != ACL_STATE)
        add_unique(im, &r->configuring, id);
}

static struct rights collect_rights(struct import *im, struct xml *target)
{
    struct rights r = {0};

    for (struct xml *e = target->children; e != NULL; e = e->next) {
        struct xml *role =
            word_in(e->name, "role role_ref") ? element_find(im, "acl_role", e->id) : NULL;

        add_permission(im, &r, e);
        for (struct xml *p = role != NULL ? role->children : NULL; p != NULL; p = p->next)
            add_permission(im, &r, p);
    }
    /* A denial wins against a write of the same part, but not against that of a smaller one. */
    if (r.denied.has_everything ? r.written.has_everything : r.denied.has_all_resources)
        r.written.has_all_resources = false;
    if (r.denies_each_resource)
        r.written = (struct reach){0};
    return r;
}

/* Get the groups that `r` may operate. `beyond` gets their resources that the ACL did not cover. A
 * name with a comma would stand for other groups in the command. */
static struct value choose_groups(struct import *im, const struct rights *r, struct value *beyond)
{
    struct value names = TREE_ARRAY;

    EACH(new_group, g, im->groups) {
        bool is_written = false, is_denied = strchr(g->name, ',') != NULL;

        EACH(service, s, g->services) {
            is_written |=
                r->written.has_all_resources || list_contains(im, &r->written.services, s);
            is_denied |= list_contains(im, &r->denied.services, s);
        }
        if (!is_written || is_denied)
            continue;
        add_unique(im, &names, g->name);
        EACH(service, s, g->services)
            if (!r->written.has_all_resources && !list_contains(im, &r->written.services, s))
                add_unique(im, beyond, s->name);
    }
    return names;
}

/* Get the options of the grant. `more` gets what it allows beyond the ACL. */
static const char *choose_options(struct import *im, const struct rights *r, struct value *more)
{
    struct value beyond = TREE_ARRAY;
    const struct value groups = choose_groups(im, r, &beyond);

    if (!r->reads_everything || r->denials.len > 0)
        add_unique(im, more, "reading the whole cluster, except secrets");
    if (r->written.has_all_resources && r->denied.services.count == 0) {
        add_unique(im, more,
                   "moving, restarting, locking and maintenance of all groups, and "
                   "reading their logs");
        add_unique(im, more, "pausing nodes");
        return "--operate";
    }
    if (groups.len == 0)
        return "--read";
    add_unique(im, more,
               "moving, restarting, locking and maintenance of these groups, and "
               "reading their logs");
    if (beyond.len > 0)
        add_unique(im, more, TEXT(im, "operating %s, in the same groups", join(im, &beyond, ", ")));
    return TEXT(im, "--operate --groups %s", shell_text(im->arena, join(im, &groups, ",")));
}

static const char *describe_list(struct import *im, const char *before, const struct value *items,
                                 const char *separator, const char *after)
{
    return items->len > 0 ? TEXT(im, ". %s%s%s", before, join(im, items, separator), after) : "";
}

static const char *describe_grant(struct import *im, const char *account, const struct rights *r)
{
    const char *command = TEXT(im, "run `holdfast access grant %s", shell_text(im->arena, account));
    struct value more = TREE_ARRAY;

    if (!r->reads)
        return "grant nothing, since its ACL allows nothing";
    if (r->written.has_everything && r->denials.len == 0)
        return TEXT(im, "%s --full`. That equals root on every node", command);
    const char *options = choose_options(im, r, &more);

    return TEXT(
        im, "%s %s`%s%s%s%s", command, options,
        describe_list(im, "Beyond the ACL, that allows ", &more, "; ", ""),
        describe_list(im, "It does not allow changing the configuration (", &r->configuring, ", ",
                      "): only --full does, which equals root on every node"),
        describe_list(im,
                      "Writes of single attributes or of other objects have no "
                      "equivalent (",
                      &r->unmatched, ", ", ")"),
        describe_list(im, "Denials have no equivalent (", &r->denials, ", ",
                      "): no grant hides a part of the cluster, or protects one attribute"));
}

static void translate_target(struct import *im, struct xml *e)
{
    bool is_group = word_in(e->name, "acl_group");
    const char *name = xml_value(e, "name", e->id);
    const struct rights rights = collect_rights(im, e);
    const char *account = TEXT(im, "%s:%s", is_group ? "gid" : "uid", name);

    report_todo(im, TEXT(im, "for the %s %s, %s", is_group ? "Unix group" : "user", name,
                         describe_grant(im, account, &rights)));
}

void translate_acls(struct import *im)
{
    struct xml *acls = xml_child(im->configuration, "acls");
    const struct setting *option = setting_find(im, &im->options, "enable-acl");

    for (struct xml *e = acls != NULL ? acls->children : NULL; e != NULL; e = e->next) {
        report(im, e, FATE_DROPPED,
               "a definition has no permissions. See the grants under `to do`");
        if (!word_in(e->name, "acl_target acl_group acl_user"))
            continue;
        if (option == NULL || !is_true(option->value))
            report_todo(im, "review the following grants: enable-acl is off, so Pacemaker ignored "
                            "its ACLs, and gave full access to the Unix group haclient");
        translate_target(im, e);
    }
}
