#include "web/alerts/message.h"

#include "definition/tree.h"

struct value message_of(struct arena *a, const struct teller *t, const char *id, const char *state,
                        const struct value *item)
{
    static const char *const of_item[] = {"severity", "kind",   "key",   "title",
                                          "text",     "detail", "does",  "advice",
                                          "object",   "names",  "count", "since_ms"};
    struct value message = TREE_MAP;

    tree_put(a, &message, "id", tree_text(id));
    tree_put(a, &message, "state", tree_text(state));
    for (size_t i = 0; i < sizeof of_item / sizeof *of_item; i++)
        tree_put(a, &message, of_item[i], tree_find(item, of_item[i]));
    tree_put(a, &message, "cluster", tree_text(t->cluster));
    tree_put(a, &message, "node", tree_text(t->node));
    tree_put(a, &message, "url", tree_text(t->url));
    tree_put(a, &message, "index", tree_number((int64_t)t->index));
    tree_put(a, &message, "time_ms", tree_number((int64_t)t->time_ms));
    return message;
}

struct value message_marked(struct arena *a, const struct value *message, bool delivered)
{
    struct value copy = TREE_MAP;

    for (uint32_t i = 0; i < message->len; i++)
        tree_put(a, &copy, message->pairs[i].key.str, message->pairs[i].value);
    tree_put(a, &copy, "delivered", tree_bool(delivered));
    return copy;
}

struct value message_own_item(struct arena *a, const struct teller *t, const char *kind,
                              const char *severity, const char *title, const char *text)
{
    struct value item = TREE_MAP, names = TREE_ARRAY;

    tree_append(a, &names, tree_text(t->node));
    tree_put(a, &item, "severity", tree_text(severity));
    tree_put(a, &item, "kind", tree_text(kind));
    tree_put(a, &item, "key", tree_text(kind));
    tree_put(a, &item, "title", tree_text(title));
    tree_put(a, &item, "text", tree_text(text));
    tree_put(a, &item, "object", tree_text("node"));
    tree_put(a, &item, "names", names);
    tree_put(a, &item, "count", tree_number(1));
    tree_put(a, &item, "since_ms", tree_number(0));
    return item;
}
