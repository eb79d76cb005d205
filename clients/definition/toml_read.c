/* Parses the structure of TOML. A table may gain keys until the text ends, so the parser first
 * builds linked nodes, and then converts them to values. */
#include <search.h>
#include <stdlib.h>

#include "clients/definition/toml_scan.h"

/* How a node of the tree was created, which decides what may be added to it. */
enum origin {
    ORIGIN_IMPLIED, /* A table that a header implies; it may still get its own header. */
    ORIGIN_HEADER,
    ORIGIN_DOTTED, /* A table that a dotted key implies. */
    ORIGIN_VALUE,  /* A value after a "=" or in an array: nothing can be added to it. */
};

struct toml_node {
    const char *key; /* The key; NULL for the root, or an item of an array. */
    unsigned line, depth;
    enum origin origin;
    struct value value; /* The value; a map or array has only `type` and `len` set. */
    struct toml_node *parent, *first, *last, *next;
    const struct toml_node *older; /* The previously created node that has a key. */
};

struct reader {
    struct toml_scanner s;
    void *index; /* tsearch(3): the nodes with keys, by parent and key. */
    const struct toml_node *newest;
};

static int node_compare(const void *a, const void *b)
{
    const struct toml_node *left = a, *right = b;

    if (left->parent != right->parent)
        return (uintptr_t)left->parent < (uintptr_t)right->parent ? -1 : 1;
    return strcmp(left->key, right->key);
}

static struct toml_node *node_find(struct reader *r, struct toml_node *parent, const char *key)
{
    struct toml_node **found =
        tfind(&(struct toml_node){.parent = parent, .key = key}, &r->index, node_compare);

    return found != NULL ? *found : NULL;
}

/* Add an empty table to `parent`. Like all functions that return a node, gives NULL on error. */
static struct toml_node *node_add(struct reader *r, struct toml_node *parent, const char *key,
                                  enum origin origin)
{
    struct toml_node *n = arena_alloc(r->s.arena, sizeof *n);

    if (parent->depth == TOML_DEPTH_MAX) {
        toml_fail(&r->s, "tables and lists are nested too deeply", "look for a missing ] or }");
        return NULL;
    }
    *n = (struct toml_node){.key = key,
                            .line = r->s.line,
                            .depth = parent->depth + 1,
                            .origin = origin,
                            .value.type = VALUE_MAP,
                            .parent = parent};
    *(parent->last != NULL ? &parent->last->next : &parent->first) = n;
    parent->last = n;
    parent->value.len++;
    if (key == NULL)
        return n;
    n->older = r->newest;
    r->newest = n;
    if (tsearch(n, &r->index, node_compare) == NULL)
        abort(); /* Out of memory, as in base/memory.h. */
    return n;
}

static bool table_may_be_reopened(const struct toml_node *n, enum origin as)
{
    if (as == ORIGIN_VALUE || n->origin == ORIGIN_VALUE)
        return false;
    return as == ORIGIN_IMPLIED || n->origin == ORIGIN_IMPLIED ||
           (as == ORIGIN_DOTTED && n->origin == ORIGIN_DOTTED);
}

static struct toml_node *find_or_add_node(struct reader *r, struct toml_node *parent,
                                          const char *key, enum origin as)
{
    struct toml_node *n = node_find(r, parent, key);

    if (n == NULL)
        return node_add(r, parent, key, as);
    if (!table_may_be_reopened(n, as)) {
        toml_fail(&r->s,
                  arena_printf(r->s.arena, "`%s` is given twice, first in line %u", key, n->line),
                  "remove the duplicate, or merge the two");
        return NULL;
    }
    if (as != ORIGIN_IMPLIED)
        n->origin = as;
    return n;
}

/* Read a key with its dots, and the character `end` after it. Returns the node of its last part. */
static struct toml_node *read_key(struct reader *r, struct toml_node *n, enum origin way,
                                  enum origin last, const char *end)
{
    while (n != NULL) {
        const char *key;

        toml_skip_spaces(&r->s);
        if (!toml_scan_key(&r->s, &key))
            return NULL;
        toml_skip_spaces(&r->s);
        if (toml_accept(&r->s, end))
            return find_or_add_node(r, n, key, last);
        if (!toml_accept(&r->s, ".")) {
            toml_fail(&r->s, arena_printf(r->s.arena, "`%s` is expected after a name", end),
                      "put a name in quotes if it has more than A-Z, a-z, 0-9, _ and -");
            return NULL;
        }
        n = find_or_add_node(r, n, key, way);
    }
    return NULL;
}

static bool read_value(struct reader *r, struct toml_node *n);

static bool read_pair(struct reader *r, struct toml_node *table)
{
    struct toml_node *n = read_key(r, table, ORIGIN_DOTTED, ORIGIN_VALUE, "=");

    toml_skip_spaces(&r->s);
    return n != NULL && read_value(r, n);
}

static bool read_array(struct reader *r, struct toml_node *array)
{
    array->value.type = VALUE_ARRAY;
    for (toml_skip_lines(&r->s); !toml_accept(&r->s, "]"); toml_skip_lines(&r->s)) {
        struct toml_node *item = node_add(r, array, NULL, ORIGIN_VALUE);

        if (item == NULL || !read_value(r, item))
            return false;
        toml_skip_lines(&r->s);
        if (!toml_accept(&r->s, ",") && *r->s.at != ']')
            return toml_fail(&r->s,
                             arena_printf(r->s.arena,
                                          "the list that begins in line %u is not closed",
                                          array->line),
                             "put a comma between the items, and ] after the last");
    }
    return true;
}

static bool read_inline_table(struct reader *r, struct toml_node *table)
{
    toml_skip_spaces(&r->s);
    if (toml_accept(&r->s, "}"))
        return true;
    do {
        if (!read_pair(r, table))
            return false;
        toml_skip_spaces(&r->s);
    } while (toml_accept(&r->s, ","));
    return toml_accept(&r->s, "}") ||
           toml_fail(&r->s, "an inline table is not closed",
                     "put a comma between the items, and } on the same line");
}

static bool read_value(struct reader *r, struct toml_node *n)
{
    if (toml_accept(&r->s, "["))
        return read_array(r, n);
    if (toml_accept(&r->s, "{"))
        return read_inline_table(r, n);
    return toml_scan_scalar(&r->s, &n->value);
}

static bool read_lines(struct reader *r, struct toml_node *root)
{
    struct toml_node *table = root;

    for (toml_skip_lines(&r->s); *r->s.at != '\0'; toml_skip_lines(&r->s)) {
        if (toml_accept(&r->s, "[["))
            return toml_fail(&r->s, "[[arrays of tables]] are not supported in a definition",
                             "give each table a name, as in [group.NAME]");
        if (toml_accept(&r->s, "["))
            table = read_key(r, root, ORIGIN_IMPLIED, ORIGIN_HEADER, "]");
        else if (!read_pair(r, table))
            return false;
        if (table == NULL)
            return false;
        toml_skip_comment(&r->s);
        if (*r->s.at != '\n' && *r->s.at != '\0')
            return toml_fail(&r->s, "unexpected text at the end of the line",
                             "write one setting per line, and \\\" for a quote within quotes");
    }
    return true;
}

static struct value node_to_value(const struct toml_node *n, struct arena *a)
{
    struct value v = n->value;

    if (v.type == VALUE_ARRAY) {
        struct value *item = arena_alloc(a, (v.len + (size_t)1) * sizeof *item);

        v.items = item;
        for (const struct toml_node *c = n->first; c != NULL; c = c->next)
            *item++ = node_to_value(c, a);
    } else if (v.type == VALUE_MAP) {
        struct value_pair *pair = arena_alloc(a, (v.len + (size_t)1) * sizeof *pair);

        v.pairs = pair;
        for (const struct toml_node *c = n->first; c != NULL; c = c->next)
            *pair++ = (struct value_pair){
                {.type = VALUE_STR, .len = (uint32_t)strlen(c->key), .str = c->key},
                node_to_value(c, a)};
    }
    return v;
}

static void free_nothing(void *) {}

bool toml_read(const char *text, size_t len, struct arena *a, struct toml *ret,
               struct toml_error *error)
{
    struct toml_node *root = arena_alloc(a, sizeof *root);
    struct reader r = {0};

    root->value.type = VALUE_MAP;
    bool ok = toml_scanner_init(&r.s, text, len, a, error) && read_lines(&r, root);
    tdestroy(r.index, free_nothing);
    if (ok)
        *ret = (struct toml){.root = node_to_value(root, a), .keys = r.newest};
    return ok;
}

unsigned toml_line_of_key(const struct toml *t, const char *key)
{
    for (const struct toml_node *n = t->keys; n != NULL; n = n->older)
        if (n->key == key)
            return n->line;
    return 0;
}
