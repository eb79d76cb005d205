/* Reads the CIB's resource tree, and creates the Holdfast resources and their initial groups. */
#include "clients/definition/import/private.h"

#define CLONE_ELEMENTS "clone master master_slave"
#define RESOURCE_ELEMENTS "primitive group bundle " CLONE_ELEMENTS

enum { ID_BYTES_MAX = 160 }; /* Leaves space in a name for suffixes, and for "@NODE". */

struct list gather_nvpairs(struct import *im, struct cib_resource *r, const char *set_name)
{
    struct subject subject = {.resource = r};
    struct list settings = {0};

    for (; r != NULL; r = r->parent) {
        settings_collect(im, &settings, r->xml, set_name, subject);
        settings_collect(im, &settings, r->template, set_name, subject);
    }
    return settings;
}

static void read_meta(struct import *im, struct cib_resource *r)
{
    r->meta = gather_nvpairs(im, r, "meta_attributes");
    settings_collect(im, &r->meta, xml_child(im->configuration, "rsc_defaults"), "meta_attributes",
                     (struct subject){.resource = r});
    setting_add_option(im, &r->meta, "default-resource-stickiness", "resource-stickiness");
    setting_add_option(im, &r->meta, "is-managed-default", "is-managed");
}

static const char *unique_name(struct import *im, struct value *taken, struct xml *e,
                               const char *desired)
{
    const char *name = make_unique_name(im, taken, desired);

    if (name != desired)
        report(im, e, FATE_CHANGED, "%s is named %s, because names ignore case", desired, name);
    return name;
}

static const char *make_promotion_name(struct import *im, const char *id)
{
    const char *name = TEXT(im, "%s-promoted", id);

    return element_find(im, RESOURCE_ELEMENTS, name) == NULL ? name : TEXT(im, "%s-promotion", id);
}

static struct new_group *group_add(struct import *im, struct xml *e, const char *name)
{
    struct new_group *g = arena_alloc(im->arena, sizeof *g);

    if (im->groups.count == GROUPS_MAX)
        import_refuse(im, e, TEXT(im, "the CIB is too large: over %d groups", GROUPS_MAX));
    *g = (struct new_group){
        .name = unique_name(im, &im->group_names, e, name), .xml = e, .allowed = im->all_nodes};
    list_add(im, &im->groups, g);
    return g;
}

static struct service *service_add(struct import *im, struct cib_resource *r, struct new_group *g,
                                   struct service *copy)
{
    struct service *s = arena_alloc(im->arena, sizeof *s);
    const char *name = copy != NULL ? make_promotion_name(im, r->xml->id) : r->xml->id;

    *s = (struct service){.name = unique_name(im, &im->service_names, r->xml, name),
                          .primitive = r,
                          .copy = copy,
                          .group = g,
                          .table = TREE_MAP};
    list_add(im, &im->services, s);
    for (struct cib_resource *up = r; up != NULL; up = up->parent)
        list_add(im, copy != NULL ? &up->promotions : &up->services, s);
    if (copy != NULL)
        add_constraint_pair(
            im, (struct link){.kind = LINK_COPY, .dependent = s, .provider = copy, .xml = r->xml});
    return s;
}

void exclude_service_from_import(struct import *im, struct service *s, const char *why)
{
    if (s->copy == NULL && !s->is_left_out)
        report(im, s->primitive->xml, FATE_LEFT_OUT,
               "%s. Nothing is written for it or for what needs it", why);
    else if (!s->is_left_out)
        report(im, s->primitive->xml, FATE_DROPPED, "it is never promoted: %s", why);
    s->is_left_out = true;
}

/* The Holdfast groups into which the primitives within a CIB element go. */
struct destination {
    /* `group` is NULL if each primitive gets its own. `promoted` is NULL unless promotable. */
    struct new_group *group, *promoted;
    const char *obstacle;
};

static void read_primitive(struct import *im, struct cib_resource *r, struct destination to)
{
    if (name_equal(r->class, "stonith")) {
        list_add(im, &im->devices, r);
        return;
    }
    struct service *s =
        service_add(im, r, to.group != NULL ? to.group : group_add(im, r->xml, r->xml->id), NULL);
    struct service *promotion = to.promoted != NULL ? service_add(im, r, to.promoted, s) : NULL;

    if (to.obstacle != NULL)
        exclude_service_from_import(im, s, to.obstacle);
    else
        service_translate(im, s, promotion);
}

static void set_clone_instance_count(struct new_group *g, int copies)
{
    g->copies = copies < 0 || copies > NODES_MAX ? ON_ALL_NODES : copies;
    if (copies == 0) {
        g->copies = 1;
        g->allowed = 0;
    }
}

static struct destination read_clone(struct import *im, struct cib_resource *r)
{
    struct destination to = {.group = group_add(im, r->xml, r->xml->id)};
    int copies = setting_score(im, &r->meta, "clone-max", ON_ALL_NODES);
    int promoted = setting_score(im, &r->meta, "promoted-max master-max", 1);
    bool shares_nodes = setting_score(im, &r->meta, "clone-node-max", 1) > 1 && copies != 1;
    bool is_unique = setting_flag(im, &r->meta, "globally-unique", shares_nodes);

    set_clone_instance_count(to.group, copies);
    if (shares_nodes && is_unique)
        to.obstacle = "several copies on a node";
    else if (is_unique)
        report(im, r->xml, FATE_CHANGED,
               "its copies are no longer globally unique: they share one name");
    if (setting_flag(im, &r->meta, "ordered", false))
        report(im, r->xml, FATE_CHANGED,
               "its copies may start at the same time, despite `ordered`");
    if (setting_flag(im, &r->meta, "promotable", false) || word_in(r->xml->name, "master*")) {
        to.promoted = group_add(im, r->xml, make_promotion_name(im, r->xml->id));
        if (promoted != 1)
            set_clone_instance_count(to.promoted, promoted);
    }
    return to;
}

static void add_order_between_members(struct import *im, struct xml *e, const struct list *services)
{
    for (unsigned i = 1; i < services->count; i++)
        add_constraint_pair(im, (struct link){.kind = LINK_ORDER,
                                              .dependent = services->items[i],
                                              .provider = services->items[i - 1],
                                              .xml = e});
}

static void read_children(struct import *im, struct xml *e, struct cib_resource *parent,
                          const char *names, struct destination to);

static void read_group(struct import *im, struct cib_resource *r, struct destination to)
{
    bool is_ordered = setting_flag(im, &r->meta, "ordered", true);
    bool is_together = setting_flag(im, &r->meta, "collocated", true);

    if (to.group == NULL && is_together)
        to.group = group_add(im, r->xml, r->xml->id);
    read_children(im, r->xml, r, "primitive", to);
    for (struct cib_resource *up = r; up != NULL; up = up->parent)
        up->is_loose = !is_together;
    if (!is_ordered && is_together && r->services.count > 1)
        report(im, r->xml, FATE_CHANGED, "its members now start in order");
    if (is_ordered || is_together) {
        add_order_between_members(im, r->xml, &r->services);
        add_order_between_members(im, r->xml, &r->promotions);
    }
    if (r->promotions.count > 1)
        report(im, r->xml, FATE_CHANGED,
               "the group is promoted only where each member has a promotion score");
}

static struct cib_resource *resource_add(struct import *im, struct xml *e,
                                         struct cib_resource *parent)
{
    struct cib_resource *r = arena_alloc(im->arena, sizeof *r);
    struct xml *template = element_find(im, "template", xml_value(e, "template", ""));

    if (!name_is_valid(e->id) || strlen(e->id) > ID_BYTES_MAX || strpbrk(e->id, " /@=,") != NULL ||
        e->id[0] == '-')
        import_refuse(im, e,
                      TEXT(im, "<%s> needs a valid id of up to %d bytes", e->name, ID_BYTES_MAX));
    if (element_find(im, RESOURCE_ELEMENTS, e->id) != e)
        import_refuse(im, e, TEXT(im, "two resources have the id %s", e->id));
    *r = (struct cib_resource){.xml = e,
                               .template = template,
                               .parent = parent,
                               .clone = word_in(e->name, CLONE_ELEMENTS) ? r
                                        : parent != NULL                 ? parent->clone
                                                                         : NULL,
                               .class = xml_value(e, "class", xml_value(template, "class", "")),
                               .provider =
                                   xml_value(e, "provider", xml_value(template, "provider", "")),
                               .type = xml_value(e, "type", xml_value(template, "type", ""))};
    e->notes->resource = r;
    list_add(im, &im->resources, r);
    report_carried_over(im, e);
    if (template != NULL)
        report_carried_over(im, template);
    read_meta(im, r);
    return r;
}

static void read_resource(struct import *im, struct cib_resource *r, struct destination to)
{
    if (word_in(r->xml->name, "primitive")) {
        read_primitive(im, r, to);
        return;
    }
    if (word_in(r->xml->name, "group")) {
        read_group(im, r, to);
    } else if (word_in(r->xml->name, "bundle")) {
        to.obstacle = "Holdfast has no bundles";
        to.group = to.promoted = group_add(im, r->xml, r->xml->id);
        read_primitive(im, r, to);
        read_children(im, r->xml, r, "primitive", to);
    } else {
        read_children(im, r->xml, r, "primitive group", read_clone(im, r));
    }
    if (r->services.count == 0)
        report_children_not_needed(im, r->xml, "it applies to no service");
}

static void read_children(struct import *im, struct xml *e, struct cib_resource *parent,
                          const char *names, struct destination to)
{
    for (struct xml *child = e != NULL ? e->children : NULL; child != NULL; child = child->next)
        if (word_in(child->name, names))
            read_resource(im, resource_add(im, child, parent), to);
}

void resources_read(struct import *im)
{
    struct xml *section = xml_child(im->configuration, "resources");

    im->group_names = im->service_names = TREE_MAP;
    XML_EACH(template, section, "template") {
        report(im, template, FATE_NOT_NEEDED, "no resource uses this template");
        report_children_not_needed(im, template, "no resource uses this value");
    }
    read_children(im, section, NULL, RESOURCE_ELEMENTS, (struct destination){0});
}
