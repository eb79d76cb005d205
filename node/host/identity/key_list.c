#include "node/host/identity/key_list.h"

#include <inttypes.h>

#include "base/format/scan.h"

static const char *const standings[] = {
    [KEY_MEMBER] = "member", [KEY_FOUNDER] = "founder", [KEY_DEPARTING] = "departing"};

struct key_version get_cluster_key_list_version(const struct cluster *c)
{
    return (struct key_version){cluster_epoch(c), cluster_access_list_version(c)};
}

bool key_version_is_newer(struct key_version a, struct key_version than)
{
    if (a.index == 0 || than.index == 0)
        return a.index != 0;
    return a.epoch != than.epoch ? a.epoch > than.epoch : a.index > than.index;
}

static uint64_t node_id_to_bitmask(uint32_t node)
{
    return node >= 1 && node <= FOUNDER_ID_MAX ? UINT64_C(1) << (node - 1) : 0;
}

bool key_entry_has_key(const struct key_entry *e, const struct key_id *key)
{
    return !key_id_is_none(key) &&
           (key_id_equal(&e->keys[0], key) || key_id_equal(&e->keys[1], key));
}

const struct key_entry *key_list_find(const struct key_list *l, uint32_t node)
{
    for (unsigned i = 0; i < l->count; i++)
        if (l->entries[i].node == node)
            return &l->entries[i];
    return NULL;
}

uint32_t key_list_find_node_by_key(const struct key_list *l, const struct key_id *key)
{
    for (unsigned i = 0; i < l->count; i++)
        if (l->entries[i].standing != KEY_DEPARTING && key_entry_has_key(&l->entries[i], key))
            return l->entries[i].node;
    return 0;
}

/* After a forced recovery (epoch > 1), no node may register as an initial member; it must join. */
bool node_id_is_unclaimed(const struct key_list *l, uint32_t node)
{
    return l->version.epoch <= 1 && (node_id_to_bitmask(node) & ~l->retired) != 0 &&
           key_list_find(l, node) == NULL;
}

bool key_list_add(struct key_list *l, const struct key_entry *e)
{
    if (l->count == KEY_LIST_MAX || key_list_find(l, e->node) != NULL)
        return false;
    l->entries[l->count++] = *e;
    return true;
}

void key_list_remove_node_permanently(struct key_list *l, uint32_t node)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < l->count; i++)
        if (l->entries[i].node != node)
            l->entries[kept++] = l->entries[i];
    l->count = kept;
    l->retired |= node_id_to_bitmask(node);
}

bool node_is_evicted_or_vacant(const struct cluster *c, uint32_t node)
{
    return cluster_departed(c, node, NULL) || cluster_node_awaits_replacement(c, node);
}

void key_list_copy_initial_members(struct key_list *l, const struct key_list *old)
{
    for (unsigned i = 0; i < old->count; i++)
        if (old->entries[i].standing == KEY_FOUNDER &&
            node_id_is_unclaimed(l, old->entries[i].node))
            key_list_add(l, &old->entries[i]);
}

void key_list_from_state(const struct key_list *old, const struct cluster *c, struct key_list *ret)
{
    *ret = (struct key_list){.version = get_cluster_key_list_version(c),
                             .secured = cluster_is_secured(c)};
    for (uint32_t node = 1; node <= FOUNDER_ID_MAX; node++)
        if (node_is_evicted_or_vacant(c, node))
            ret->retired |= node_id_to_bitmask(node);
    for (const struct node_keys *n = cluster_next_node_keys(c, NULL); n != NULL;
         n = cluster_next_node_keys(c, n))
        key_list_add(ret, &(struct key_entry){n->node, KEY_MEMBER, {n->keys[0], n->keys[1]}});
    key_list_copy_initial_members(ret, old);
    /* Keep the keys of evicted nodes, which may still vote in Raft; not after a forced recovery. */
    for (unsigned i = 0; old->version.epoch == ret->version.epoch && i < old->count; i++) {
        struct key_entry e = old->entries[i];
        bool removed = false;

        cluster_departed(c, e.node, &removed);
        e.standing = KEY_DEPARTING;
        if (node_is_evicted_or_vacant(c, e.node) && !removed)
            key_list_add(ret, &e);
    }
}

void key_list_write(const struct key_list *l, struct bytes *out)
{
    bytes_printf(out, "version %" PRIu32 " %" PRIu64 "\nsecured %s\nretired %" PRIx64 "\n",
                 l->version.epoch, l->version.index, l->secured ? "yes" : "no", l->retired);
    for (unsigned i = 0; i < l->count; i++) {
        const struct key_entry *e = &l->entries[i];

        bytes_printf(out, "%s %" PRIu32 " %s", standings[e->standing], e->node,
                     key_id_text(&e->keys[0]).text);
        if (!key_id_is_none(&e->keys[1]))
            bytes_printf(out, " %s", key_id_text(&e->keys[1]).text);
        bytes_append(out, "\n", 1);
    }
}

static bool key_read(const char **at, struct key_id *ret)
{
    char word[80];

    return scan_word(at, word, sizeof word) && key_id_parse(word, ret);
}

static bool key_entry_parse(const char **at, struct key_entry *ret)
{
    *ret = (struct key_entry){.standing = KEY_MEMBER};
    for (; !scan_text(at, standings[ret->standing]); ret->standing++)
        if (ret->standing == KEY_DEPARTING)
            return false;
    if (!scan_text(at, " ") || !scan_u32(at, &ret->node) || ret->node == 0 || !scan_text(at, " ") ||
        !key_read(at, &ret->keys[0]))
        return false;
    if (scan_text(at, " ") && !key_read(at, &ret->keys[1]))
        return false;
    return scan_text(at, "\n");
}

bool key_list_read(const char *text, struct key_list *ret)
{
    const char *at = text;
    struct key_entry e;

    *ret = (struct key_list){0};
    if (!scan_text(&at, "version ") || !scan_u32(&at, &ret->version.epoch) ||
        !scan_text(&at, " ") || !scan_u64(&at, &ret->version.index))
        return false;
    ret->secured = scan_text(&at, "\nsecured yes");
    if (!ret->secured && !scan_text(&at, "\nsecured no"))
        return false;
    if (!scan_text(&at, "\nretired ") || !scan_hex(&at, &ret->retired) || !scan_text(&at, "\n"))
        return false;
    while (*at != '\0')
        if (!key_entry_parse(&at, &e) || !key_list_add(ret, &e))
            return false;
    return true;
}
