#include "node/types/copy_meta.h"

const char *format_clone_meta_attributes(struct copy_meta m, struct arena *a)
{
    const char *clone =
        arena_printf(a, "clone=%u\nclone_max=%u\nclone_node_max=1\nglobally_unique=false\n",
                     m.clone, m.clone_max);

    if (m.promoted_max == 0)
        return arena_printf(a, "%spromotable=false\n", clone);
    return arena_printf(a,
                        "%spromotable=true\nmaster_max=%u\nmaster_node_max=1\npromoted_max=%u\n"
                        "promoted_node_max=1\n",
                        clone, m.promoted_max, m.promoted_max);
}
