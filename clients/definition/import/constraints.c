/* Expands orders, colocations and tickets (with sets, tags, templates) into pairs of resources. */
#include "clients/definition/import/private.h"

enum { LINKS_MAX = 200000 };

bool constraint_is_mandatory(const struct link *l)
{
    return l->kind <= LINK_COLOCATION;
}

void add_constraint_pair(struct import *im, struct link link)
{
    struct link *l = memcpy(arena_alloc(im->arena, sizeof link), &link, sizeof link);

    if (link.dependent == link.provider)
        return;
    if (im->links.count == LINKS_MAX)
        import_refuse(im, l->xml,
                      TEXT(im, "the constraints are too large: over %d pairs", LINKS_MAX));
    l->is_same_node |= l->kind == LINK_COPY || l->kind == LINK_COLOCATION;
    list_add(im, &im->links, l);
    list_add(im, &l->provider->links, l);
}

/* ---------------------------------------------------------------- parties */

static void set_add_resource(struct import *im, struct resource_set *p, struct xml *constraint,
                             const char *id, bool may_be_tag)
{
    struct xml *e =
        element_find(im, "primitive group clone master master_slave bundle template", id);
    struct xml *tag = may_be_tag ? element_find(im, "tag", id) : NULL;

    if (e != NULL && e->notes->resource != NULL) {
        list_add(im, &p->resources, e->notes->resource);
    } else if (e != NULL && strcmp(e->name, "template") == 0) {
        import_count_work(im, im->resources.count);
        EACH(cib_resource, r, im->resources)
            if (r->template == e)
                list_add(im, &p->resources, r);
    } else if (tag != NULL) {
        report_carried_over(im, tag);
        XML_EACH(member, tag, "obj_ref")
            set_add_resource(im, p, constraint, member->id, false);
    } else {
        report(im, constraint, FATE_DROPPED, "the CIB has no resource `%s`", id);
    }
}

static struct resource_set *resource_set_from_attribute(struct import *im, struct xml *constraint,
                                                        const char *attribute)
{
    struct resource_set *p = arena_alloc(im->arena, sizeof *p);

    set_add_resource(im, p, constraint, xml_value(constraint, attribute, ""), true);
    return p;
}

static struct list read_resource_sets(struct import *im, struct xml *constraint, const char *role)
{
    struct list sets = {0};

    XML_EACH(reference, constraint, "resource_set") {
        struct xml *set = element_resolve_id_ref(im, reference);
        struct resource_set *p = arena_alloc(im->arena, sizeof *p);

        *p = (struct resource_set){.role = xml_value(set, "role", role),
                                   .action = xml_value(set, "action", "start"),
                                   .is_sequential = is_true(xml_value(set, "sequential", "true")),
                                   .set = set};
        xml_value(set, "require-all", NULL); /* Mark as read, or it is reported as unknown. */
        XML_EACH(member, set, "resource_ref")
            set_add_resource(im, p, constraint, member->id, true);
        list_add(im, &sets, p);
    }
    return sets;
}

struct list constraint_sets(struct import *im, struct xml *constraint, const char *role_attribute)
{
    const char *role = xml_value(constraint, role_attribute, NULL);
    struct list sets = read_resource_sets(im, constraint, role);

    if (sets.count == 0) {
        struct resource_set *p = resource_set_from_attribute(im, constraint, "rsc");

        p->role = role;
        list_add(im, &sets, p);
    }
    return sets;
}

static struct list keep_first_if_sequential(struct list list, bool is_chain)
{
    return is_chain && list.count > 1 ? (struct list){list.items, 1} : list;
}

static struct list keep_last_if_sequential(struct list list, bool is_chain)
{
    return is_chain && list.count > 1 ? (struct list){list.items + list.count - 1, 1} : list;
}

/* One side of a constraint: a resource with a role or an action. */
struct side {
    struct cib_resource *resource;
    const char *mode;
};

static bool side_has_promoted_role(struct side side)
{
    return word_in(side.mode, PROMOTED_WORDS " promote demote");
}

static struct list get_constraint_side_services(struct import *im, struct xml *e, struct side side)
{
    struct cib_resource *r = side.resource;

    if (r->services.count == 0)
        report(im, e, FATE_CHANGED, "%s is a fence device or empty, so it is ignored here",
               r->xml->id);
    else if (side_has_promoted_role(side) && r->promotions.count == 0 &&
             !word_in(side.mode, PROMOTED_WORDS))
        report(im, e, FATE_DROPPED, "%s is not promotable", r->xml->id);
    else if (!side_has_promoted_role(side) || r->promotions.count == 0)
        return r->services;
    return r->promotions;
}

static void add_pairs_between_sides(struct import *im, struct link link, struct side dependent,
                                    struct side provider)
{
    struct list dependents = keep_first_if_sequential(
        get_constraint_side_services(im, link.xml, dependent), !dependent.resource->is_loose);
    struct list providers = keep_last_if_sequential(
        get_constraint_side_services(im, link.xml, provider), !provider.resource->is_loose);

    EACH(service, d, dependents)
        EACH(service, p, providers) {
            link.dependent = d;
            link.provider = p;
            add_constraint_pair(im, link);
        }
}

/* ------------------------------------------------------------ colocations */

static void add_colocation(struct import *im, struct link link, int score, struct side dependent,
                           struct side provider)
{
    bool has_roles = provider.resource->promotions.count > 0;
    bool with_unpromoted = has_roles && word_in(provider.mode, UNPROMOTED_WORDS);

    if (score == 0)
        return;
    if ((word_in(dependent.mode, UNPROMOTED_WORDS) && dependent.resource->promotions.count > 0) ||
        (with_unpromoted && score < 0)) {
        report(im, link.xml, FATE_DROPPED,
               "a colocation for unpromoted copies only is not supported. %s may run with or "
               "without %s",
               dependent.resource->xml->id, provider.resource->xml->id);
        return;
    }
    link.kind = score == SCORE_INFINITY    ? LINK_COLOCATION
                : score == -SCORE_INFINITY ? LINK_NEVER_TOGETHER
                : score > 0                ? LINK_TOGETHER
                                           : LINK_APART;
    if (link.kind == LINK_TOGETHER && has_roles && side_has_promoted_role(provider) &&
        dependent.resource->clone == NULL) {
        link.kind = LINK_COLOCATION;
        report(im, link.xml, FATE_CHANGED,
               "the colocation is now mandatory: %s runs only where %s is promoted",
               dependent.resource->xml->id, provider.resource->xml->id);
    }
    add_pairs_between_sides(im, link, dependent, provider);
    if (with_unpromoted)
        add_colocation(im, link, -score, dependent, (struct side){provider.resource, "Promoted"});
}

static void colocate_within_set(struct import *im, struct xml *e, struct resource_set *p, int score)
{
    bool follows_previous = name_equal(xml_value(p->set, "ordering", "group"), "group");

    score_parse(xml_value(p->set, "score", ""), &score);
    struct link link = {.xml = e, .set = score < 0 ? p->set : NULL};
    for (unsigned i = 1; p->is_sequential && i < p->resources.count; i++) {
        struct side pair[] = {{p->resources.items[i - 1], p->role},
                              {p->resources.items[i], p->role}};

        add_colocation(im, link, score, pair[follows_previous], pair[!follows_previous]);
    }
}

static bool attribute_is_unique_per_node(struct import *im, const char *attribute)
{
    struct value values = TREE_ARRAY;

    EACH(cib_node, node, im->nodes)
        if (node_attribute_value(im, node, attribute) != NULL)
            add_unique(im, &values, node_attribute_value(im, node, attribute));
    return values.len == im->nodes.count;
}

static void read_colocation(struct import *im, struct xml *e)
{
    struct list sets = constraint_sets(im, e, "rsc-role");
    const char *attribute = xml_value(e, "node-attribute", NULL);
    int score;

    if (!score_parse(xml_value(e, "score", "0"), &score)) {
        report(im, e, FATE_DROPPED, "its score is not a number");
        return;
    }
    if (attribute != NULL && !attribute_is_unique_per_node(im, attribute)) {
        report(im, e, FATE_DROPPED,
               "a colocation by the node attribute %s. The resources are "
               "placed independently",
               attribute);
        return;
    }
    if (xml_child(e, "resource_set") == NULL) {
        struct resource_set *with = resource_set_from_attribute(im, e, "with-rsc");

        with->role = xml_value(e, "with-rsc-role", NULL);
        list_add(im, &sets, with);
    }
    xml_value(e, "influence", NULL); /* merge.c reads this; do not report it as unknown. */
    EACH(resource_set, p, sets)
        colocate_within_set(im, e, p, score);
    for (unsigned i = 1; i < sets.count; i++) {
        struct resource_set *a = sets.items[i - 1], *b = sets.items[i];

        EACH(cib_resource, d, keep_first_if_sequential(a->resources, a->is_sequential))
            EACH(cib_resource, p, keep_last_if_sequential(b->resources, b->is_sequential)) {
                import_count_work(im, 50);
                add_colocation(im, (struct link){.xml = e}, score, (struct side){d, a->role},
                               (struct side){p, b->role});
            }
    }
}

/* ----------------------------------------------------------------- orders */

static bool has_only_ips(const struct cib_resource *r)
{
    EACH(service, s, r->services)
        if (!word_in(s->primitive->type, "IPaddr IPaddr2 IPv6addr"))
            return false;
    return true;
}

static bool clones_are_interleaved(struct import *im, struct side dependent, struct side provider)
{
    return dependent.resource->clone != NULL && provider.resource->clone != NULL &&
           !side_has_promoted_role(provider) &&
           setting_flag(im, &dependent.resource->clone->meta, "interleave", false);
}

static void add_order(struct import *im, struct xml *e, const char *kind, struct side first,
                      struct side then)
{
    bool is_symmetrical = is_true(xml_value(e, "symmetrical", "true"));
    bool is_optional = name_equal(kind, "Optional");
    bool starts = word_in(first.mode, "start promote"),
         then_stops = word_in(then.mode, "stop demote");
    struct link link = {.xml = e, .kind = is_optional ? LINK_OPTIONAL : LINK_ORDER};

    if (!word_in(kind, "Mandatory Optional")) {
        report(im, e, FATE_DROPPED, "an order of the kind %s. The actions may overlap", kind);
    } else if (starts && word_in(then.mode, "start promote")) {
        if (!is_optional && !is_symmetrical)
            link.kind = LINK_START;
        link.is_same_node = !is_optional && clones_are_interleaved(im, then, first) &&
                            is_true(xml_value(e, "require-all", "true"));
        add_pairs_between_sides(im, link, then, first);
    } else if (word_in(first.mode, "stop demote") && then_stops) {
        if (!is_symmetrical)
            link.kind = !is_optional && side_has_promoted_role(first) && has_only_ips(then.resource)
                            ? LINK_ADDRESS_STOP
                            : LINK_STOP;
        add_pairs_between_sides(im, link, first, then);
    } else if (starts && then_stops && is_optional) {
        link.kind = LINK_LEAVE;
        add_pairs_between_sides(im, link, then, first);
    } else {
        report(im, e, FATE_DROPPED, "the %s of %s does not wait for the %s of %s", then.mode,
               then.resource->xml->id, first.mode, first.resource->xml->id);
    }
}

static void add_orders_between_sets(struct import *im, struct xml *e, const char *kind,
                                    struct resource_set *a, struct resource_set *b)
{
    bool needs_all = is_true(xml_value(a->set, "require-all", "true")) || a->resources.count == 1;

    if (!needs_all && name_equal(kind, "Mandatory")) {
        report(im, e, FATE_DROPPED,
               "require-all=false. The order is optional now: later "
               "resources start even if none of the set runs");
        kind = "Optional";
    }
    EACH(cib_resource, first, keep_last_if_sequential(a->resources, a->is_sequential && needs_all))
        EACH(cib_resource, then, keep_first_if_sequential(b->resources, b->is_sequential)) {
            import_count_work(im, 50);
            add_order(im, e, kind, (struct side){first, a->action}, (struct side){then, b->action});
        }
}

static void read_order(struct import *im, struct xml *e)
{
    struct list sets = read_resource_sets(im, e, NULL);
    const char *kind =
        xml_value(e, "kind", word_in(xml_value(e, "score", ""), "0") ? "Optional" : "Mandatory");

    xml_value(e, "symmetrical", NULL);
    xml_value(e, "require-all", NULL); /* merge.c reads this; do not report it as unknown. */
    if (sets.count == 0) {
        struct resource_set *first = resource_set_from_attribute(im, e, "first"),
                            *then = resource_set_from_attribute(im, e, "then");

        first->action = xml_value(e, "first-action", "start");
        then->action = xml_value(e, "then-action", first->action);
        add_orders_between_sets(im, e, kind, first, then);
    }
    EACH(resource_set, p, sets) {
        const char *own_kind = xml_value(p->set, "kind", kind);

        for (unsigned i = 1; p->is_sequential && i < p->resources.count; i++)
            add_order(im, e, own_kind, (struct side){p->resources.items[i - 1], p->action},
                      (struct side){p->resources.items[i], p->action});
        if (p_at > 0)
            add_orders_between_sets(im, e, kind, sets.items[p_at - 1], p);
    }
}

/* ------------------------------------------------------- what is left out */

static void read_ticket(struct import *im, struct xml *e)
{
    struct list sets = constraint_sets(im, e, "rsc-role");

    report(im, e, FATE_DROPPED, "Holdfast has no tickets");
    EACH(resource_set, p, sets)
        EACH(cib_resource, r, p->resources) {
            struct list services = get_constraint_side_services(im, e, (struct side){r, p->role});

            EACH(service, s, services)
                exclude_service_from_import(im, s, "without its ticket it could run at two sites");
        }
}

static void leave_out_dependents(struct import *im)
{
    struct list lost = {0};

    EACH(service, s, im->services)
        if (s->is_left_out)
            list_add(im, &lost, s);
    EACH(service, s, lost)
        EACH(link, l, s->links)
            if (constraint_is_mandatory(l) && l->kind != LINK_ADDRESS_STOP &&
                !l->dependent->is_left_out) {
                exclude_service_from_import(im, l->dependent,
                                            TEXT(im, "it needs %s, which is left out", s->name));
                list_add(im, &lost, l->dependent);
            }
}

static void remove_left_out_services(struct import *im)
{
    struct list links = {0};

    EACH(service, s, im->services)
        if (!s->is_left_out)
            list_add(im, &s->group->services, s);
    EACH(cib_resource, r, im->resources) {
        bool is_lost = r->services.count > 0 && r->xml->notes->fate != FATE_LEFT_OUT;

        EACH(service, s, r->services)
            is_lost &= s->is_left_out;
        if (is_lost)
            report(im, r->xml, FATE_LEFT_OUT, "all its resources are left out");
    }
    EACH(link, l, im->links) {
        struct service *lost = l->provider->is_left_out ? l->provider : l->dependent;

        if (lost->is_left_out && l->xml->notes->resource == NULL)
            report(im, l->xml, FATE_DROPPED, "%s is left out", lost->name);
        if (lost->is_left_out)
            continue;
        list_add(im, &links, l);
        list_add(im, &l->dependent->group->links, l);
        if (l->provider->group != l->dependent->group)
            list_add(im, &l->provider->group->links, l);
    }
    im->links = links;
}

void constraints_read(struct import *im)
{
    struct xml *section = xml_child(im->configuration, "constraints");

    XML_EACH(tag, xml_child(im->configuration, "tags"), "tag") {
        report(im, tag, FATE_NOT_NEEDED, "no constraint uses this tag");
        report_children_not_needed(im, tag, "");
    }
    XML_EACH(e, section, "rsc_colocation") {
        report_carried_over(im, e);
        read_colocation(im, e);
    }
    XML_EACH(e, section, "rsc_order") {
        report_carried_over(im, e);
        read_order(im, e);
    }
    XML_EACH(e, section, "rsc_ticket")
        read_ticket(im, e);
    leave_out_dependents(im);
    remove_left_out_services(im);
}
