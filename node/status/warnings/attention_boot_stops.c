/* Warns of services that a node's boot may have revived (node/checks/unmanaged/boot_stops.h). */
#include <string.h>

#include "base/format/shell_quote.h"
#include "node/checks/check_record.h"
#include "node/status/warnings/attention_private.h"

void attention_check_boot_stops(const struct finder *f)
{
    const struct check_results *all = check_record_list(f->facts->checks, CHECK_BOOT_STOPS);

    for (unsigned i = 0; i < all->count && i < ATTENTION_OWN_MAX; i++) {
        const struct node *n = cluster_node(f->facts->cluster, all->items[i].node);
        const struct resource *r = cluster_resource(f->facts->cluster, all->items[i].resource);
        char *path = arena_strdup(f->a, all->items[i].text);
        const char *noted_name = strsep(&path, "\n"), *why = strsep(&path, "\n");

        if (n == NULL || path == NULL)
            continue;
        const char *name = r != NULL ? r->name : noted_name;
        struct attention_item *item =
            attention_add_for_object(f, ATTENTION_STOP_AFTER_BOOT, n->id, n->name);

        item->text = arena_printf(f->a,
                                  "resource %s may run on %s outside the cluster's control, "
                                  "because it was not stopped there before the last boot: %s",
                                  name, n->name, why);
        item->does = "repeats a stop command that has failed";
        item->advice = arena_printf(
            f->a,
            "`holdfast resource logs %s` shows the command's output. Once the service does not "
            "run on %s, run `rm %s` there",
            shell_operand_with(name, "--node", n->name).text, n->name, shell_word(path).text);
    }
}
