/* Evaluates CIB rules where attributes are constant, and turns the rest into group conditions. */
#include <stdlib.h>

#include "base/array.h"
#include "clients/definition/import/private.h"
#include "groupmgr/state/placement/attributes.h"

enum { RULE_DEPTH_MAX = 40 }; /* An id-ref can lead back to its own rule. */

static const struct comparison {
    const char *name, *sign, *opposite;
    bool if_less, if_equal, if_greater;
} comparisons[] = {
    {"eq", "=", "!=", false, true, false}, {"ne", "!=", "=", true, false, true},
    {"lt", "<", ">=", true, false, false}, {"lte", "<=", ">", true, true, false},
    {"gt", ">", "<=", false, false, true}, {"gte", ">=", "<", false, true, true},
};

static const char *setting_value(struct import *im, const struct list *settings, const char *name)
{
    import_count_work(im, settings->count);
    EACH(setting, s, *settings)
        if (strcmp(s->name, name) == 0)
            return s->value;
    return NULL;
}

const char *node_attribute_value(struct import *im, const struct cib_node *node, const char *name)
{
    if (strcmp(name, "#uname") == 0)
        return node->name;
    if (strcmp(name, "#id") == 0)
        return node->xml->id;
    if (strcmp(name, "#kind") == 0)
        return "cluster";
    if (strcmp(name, "#site-name") == 0 && setting_value(im, &node->attributes, name + 1) != NULL)
        return setting_value(im, &node->attributes, name + 1);
    if (word_in(name, "#site-name #cluster-name"))
        return setting_value(im, &im->options, "cluster-name");
    return setting_value(im, &node->attributes, name);
}

bool attribute_is_set_by_agent(const char *name)
{
    return word_in(name, "master-* *-data-status hana_* lpa_* runs_ers_* pingd *_REPL_INFO");
}

bool attribute_is_fixed(struct import *im, const char *name)
{
    import_count_work(im, im->transients.len);
    if (attribute_is_set_by_agent(name) || value_has_str(&im->transients, name))
        return false;
    EACH(cib_node, node, im->nodes)
        if (node_attribute_value(im, node, name) != NULL)
            return true;
    return word_in(name, "#site-name #cluster-name");
}

bool attribute_name_fits_condition(const char *name)
{
    return name_is_valid(name) && strpbrk(name, " ,=!<>%\"") == NULL;
}

/* Return whether to evaluate a node attribute at import time, instead of making a condition. */
static bool attribute_counts_as_constant(struct import *im, struct subject subject,
                                         const char *name)
{
    if (!attribute_is_fixed(im, name) ||
        (subject.is_live && !word_in(name, "#* standby maintenance")))
        return false;
    if (subject.ret_frozen != NULL && !word_in(name, "#uname #id #kind"))
        *subject.ret_frozen = name;
    return true;
}

static struct reduced_rule constant_rule(bool truth)
{
    return (struct reduced_rule){.is_false = !truth};
}

static struct reduced_rule unsupported_rule(const char *text)
{
    return (struct reduced_rule){.obstacle = text};
}

static int compare_versions(const char *a, const char *b)
{
    while (*a != '\0' || *b != '\0') {
        char *a_end, *b_end;
        unsigned long x = strtoul(a, &a_end, 10), y = strtoul(b, &b_end, 10);

        if (x != y)
            return x < y ? -1 : 1;
        a = *a_end == '.' ? a_end + 1 : "";
        b = *b_end == '.' ? b_end + 1 : "";
    }
    return 0;
}

static int compare_typed(const char *a, const char *b, const char *type)
{
    char *a_end, *b_end;
    bool is_integer = name_equal(type, "integer");
    long double x = is_integer ? (long double)strtoll(a, &a_end, 10) : strtold(a, &a_end);
    long double y = is_integer ? (long double)strtoll(b, &b_end, 10) : strtold(b, &b_end);

    if (name_equal(type, "version"))
        return compare_versions(a, b);
    if (name_equal(type, "string") || a_end == a || b_end == b)
        return name_compare(a, b);
    return (x > y) - (x < y);
}

/* Return whether a Holdfast condition and a Pacemaker rule agree on whether `a` equals `b`. They
 * can differ because Pacemaker may round numbers, or compare them as text. */
static bool condition_compares_like_rule(const char *a, const char *b, const char *type)
{
    int64_t x, y;
    bool are_equal = attribute_number(a, &x) && attribute_number(b, &y) ? x == y : name_equal(a, b);

    return are_equal == (compare_typed(a, b, type) == 0);
}

static struct reduced_rule reduce_comparison(struct import *im, struct xml *e,
                                             struct subject subject, const struct comparison *c,
                                             bool negate)
{
    const char *name = xml_value(e, "attribute", ""), *value = xml_value(e, "value", "");
    bool is_ordering = c->if_less != c->if_greater;
    const char *type = xml_value(e, "type", is_ordering ? "number" : "string");
    struct reduced_rule r = {0};
    const char *present = node_attribute_value(im, subject.node, name);
    int64_t number;

    if (attribute_counts_as_constant(im, subject, name)) {
        if (present == NULL)
            return constant_rule((c->if_less && c->if_greater) != negate);
        int order = compare_typed(present, value, type);
        return constant_rule((order < 0   ? c->if_less
                              : order > 0 ? c->if_greater
                                          : c->if_equal) != negate);
    }
    bool may_differ = is_ordering ? name_equal(type, "string") || present == NULL ||
                                        !attribute_number(present, &number)
                                  : name_equal(type, "version");

    if (attribute_is_fixed(im, name) &&
        (may_differ || (present != NULL && !condition_compares_like_rule(present, value, type))))
        return unsupported_rule("a comparison that Holdfast would evaluate differently");
    if (!attribute_name_fits_condition(value) ||
        (is_ordering && (name_equal(type, "version") || !attribute_number(value, &number))))
        return unsupported_rule("a comparison that Holdfast does not support");
    add_unique(im, &r.conditions, TEXT(im, "%s%s%s", name, negate ? c->opposite : c->sign, value));
    r.assumed = negate && is_ordering ? name : NULL;
    return r;
}

static struct reduced_rule reduce_expression(struct import *im, struct xml *e,
                                             struct subject subject, bool negate)
{
    const char *name = xml_value(e, "attribute", ""), *operation = xml_value(e, "operation", "");
    bool must_exist = name_equal(operation, "defined") != negate;
    struct reduced_rule r = {0};

    if (subject.node == NULL && word_in(name, "#cluster-name") && im->nodes.count > 0)
        subject.node = im->nodes.items[0];
    if (subject.node == NULL)
        return unsupported_rule("a rule on nodes");
    if (!name_equal(xml_value(e, "value-source", "literal"), "literal"))
        return unsupported_rule("a rule on a resource's parameters");
    if (!attribute_counts_as_constant(im, subject, name) &&
        (!attribute_name_fits_condition(name) ||
         word_in(name, "#is_dc #role #ra-version fail-count-*")))
        return unsupported_rule(TEXT(im, "a rule on %s, which Holdfast does not have", name));
    for (size_t i = 0; i < COUNT(comparisons); i++)
        if (name_equal(operation, comparisons[i].name))
            return reduce_comparison(im, e, subject, &comparisons[i], negate);
    if (!word_in(operation, "defined not_defined"))
        return unsupported_rule("a rule with an unknown operation");
    xml_value(e, "type", xml_value(e, "value", NULL)); /* Mark as read. */
    if (attribute_counts_as_constant(im, subject, name))
        return constant_rule((node_attribute_value(im, subject.node, name) != NULL) == must_exist);
    if (!must_exist)
        return (struct reduced_rule){.obstacle = "a rule that needs an attribute to be missing",
                                     .assumed = name};
    add_unique(im, &r.conditions, name);
    return r;
}

static bool matches_agent(struct xml *e, const struct cib_resource *r)
{
    return r != NULL && strcmp(xml_value(e, "class", r->class), r->class) == 0 &&
           strcmp(xml_value(e, "provider", r->provider), r->provider) == 0 &&
           strcmp(xml_value(e, "type", r->type), r->type) == 0;
}

static bool expression_matches_operation(struct xml *e, struct subject subject)
{
    uint32_t ms = subject.interval_ms;

    interval_parse(xml_value(e, "interval", ""), &ms);
    return subject.action != NULL && strcmp(xml_value(e, "name", ""), subject.action) == 0 &&
           ms == subject.interval_ms;
}

static struct reduced_rule combine_rules_with_and(struct import *im, struct reduced_rule a,
                                                  struct reduced_rule b)
{
    if (a.is_false || b.is_false)
        return constant_rule(false);
    if (a.obstacle != NULL || b.obstacle != NULL)
        return unsupported_rule(a.obstacle != NULL ? a.obstacle : b.obstacle);
    for (uint32_t i = 0; i < b.conditions.len; i++)
        add_unique(im, &a.conditions, b.conditions.items[i].str);
    if (a.assumed == NULL || value_has_str(&a.conditions, a.assumed))
        a.assumed =
            b.assumed != NULL && !value_has_str(&a.conditions, b.assumed) ? b.assumed : NULL;
    return a;
}

static bool is_always_true(struct reduced_rule r)
{
    return !r.is_false && r.obstacle == NULL && r.conditions.len == 0;
}

static struct reduced_rule combine_rules_with_or(struct reduced_rule a, struct reduced_rule b)
{
    if (is_always_true(a) || b.is_false)
        return a;
    if (is_always_true(b) || a.is_false)
        return b;
    /* "X is missing, or X is not below 1" is reduced to the comparison alone. */
    if (a.assumed != NULL && b.assumed != NULL && strcmp(a.assumed, b.assumed) == 0 &&
        a.conditions.len + b.conditions.len == 1)
        return a.obstacle == NULL ? a : b;
    if (a.obstacle != NULL || b.obstacle != NULL)
        return unsupported_rule(a.obstacle != NULL ? a.obstacle : b.obstacle);
    return unsupported_rule("a rule with alternatives (`or`) on node attributes that can change");
}

static struct reduced_rule reduce_rule_element(struct import *im, struct xml *e,
                                               struct subject subject, bool negate, unsigned depth)
{
    import_count_work(im, 100);
    e->notes->is_read = true;
    if (strcmp(e->name, "expression") == 0)
        return reduce_expression(im, e, subject, negate);
    if (strcmp(e->name, "rsc_expression") == 0)
        return constant_rule(matches_agent(e, subject.resource) != negate);
    if (strcmp(e->name, "op_expression") == 0)
        return constant_rule(expression_matches_operation(e, subject) != negate);
    if (strcmp(e->name, "date_expression") == 0)
        return unsupported_rule("a rule on dates");
    if (depth > RULE_DEPTH_MAX)
        import_refuse(im, e, "the rules are too deep: a rule refers to itself");
    struct xml *rule = strcmp(e->name, "rule") == 0 ? element_resolve_id_ref(im, e) : NULL;
    if (rule == NULL)
        return unsupported_rule("a rule with an unknown part");

    const char *junction = xml_value(rule, "boolean-op", xml_value(rule, "boolean_op", "and"));
    bool needs_all = name_equal(junction, "or") == negate;
    struct reduced_rule sum = constant_rule(needs_all);

    xml_value(rule, "score", NULL); /* Mark as read: only the outermost rule's score counts. */
    for (struct xml *child = rule->children; child != NULL; child = child->next) {
        struct reduced_rule r = reduce_rule_element(im, child, subject, negate, depth + 1);

        sum = needs_all ? combine_rules_with_and(im, sum, r) : combine_rules_with_or(sum, r);
    }
    return sum;
}

struct reduced_rule rule_reduce(struct import *im, struct xml *rule, struct subject subject,
                                bool negate)
{
    return reduce_rule_element(im, rule, subject, negate, 0);
}
