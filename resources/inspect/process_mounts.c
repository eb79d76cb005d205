#include "resources/inspect/process_mounts.h"

const char *path_rebase(const char *path, const char *from, const char *to, struct arena *a)
{
    const char *rest = strcmp(path, from) == 0 ? "" : path + (from[1] != '\0' ? strlen(from) : 0);

    return arena_printf(a, "%s%s", to[1] != '\0' || rest[0] == '\0' ? to : "", rest);
}

const char *process_mount_on_node(const struct mount_entry *m, const struct mount_table *node,
                                  struct arena *a)
{
    const char *found = nullptr;

    for (const struct mount_entry *n = node->entries; n < node->entries + node->count; n++) {
        if (n->device != m->device || !path_is_within(m->root, n->root))
            continue;
        const char *path = path_rebase(m->root, n->root, n->point, a);

        if (found == nullptr || strcmp(path, m->point) == 0)
            found = path;
    }
    return found;
}

bool process_has_own_root(const struct mount_table *process, const struct mount_table *node)
{
    const struct mount_entry *own = mount_table_at(process, "/"), *root = mount_table_at(node, "/");

    return own != nullptr && root != nullptr &&
           (own->device != root->device || strcmp(own->root, root->root) != 0);
}
