/* Proposes a witness for a cluster of two nodes. Whether Corosync has `two_node` or a quorum device
 * is not in the CIB, so the proposal follows from the fence devices. */
#include "clients/definition/import/private.h"

/* Fence agents that close a port of a switch, and leave the node running. */
#define FABRIC_AGENTS "fence_brocade fence_cisco_mds fence_ifmib fence_sanbox2 fence_aws_vpc_net"

/* Get the items of all fence levels of a node, each DEVICE or DEVICE:OUTLET. */
static struct value collect_fence_items(struct import *im, const struct cib_node *node)
{
    const struct value *levels = value_get(&node->table, "fence");
    struct value items = TREE_ARRAY;

    for (unsigned level = 1; level <= FENCE_LEVELS_MAX; level++)
        VALUE_EACH(item, value_get(levels, TEXT(im, "%u", level)))
            add_unique(im, &items, item->str);
    return items;
}

static bool leaves_node_running(const struct value *device)
{
    return word_in(value_text(device, "agent"), FABRIC_AGENTS) ||
           value_get(device, "network-fencing") != NULL ||
           value_get(device, "network_fencing") != NULL;
}

/* Get why the fence devices cannot be the witness; NULL: they can. */
static const char *why_not_fencing(struct import *im)
{
    struct value seen = TREE_ARRAY;

    if (!im->is_fencing_enabled)
        return "fencing is disabled";
    EACH(cib_node, node, im->nodes) {
        struct value items = collect_fence_items(im, node);

        if (items.len == 0)
            return TEXT(im, "%s has no device that powers it off", node->name);
        VALUE_EACH(item, &items) {
            const char *device = TEXT(im, "%.*s", (int)strcspn(item->str, ":"), item->str);
            size_t before = seen.len;

            if (leaves_node_running(value_get(&im->fences, device)))
                return TEXT(im, "%s leaves the node running", device);
            add_unique(im, &seen, item->str);
            if (seen.len == before)
                return TEXT(im, "%s would switch both nodes", item->str);
        }
    }
    return NULL;
}

void propose_witness(struct import *im)
{
    if (im->nodes.count != 2 || im->has_witness_disk)
        return;
    const char *obstacle = why_not_fencing(im);

    if (obstacle == NULL)
        report_todo(im, "two nodes need a witness. In place of Corosync's two_node, apply the "
                        "definition and run `holdfast cluster witness --fencing`. In place of a "
                        "quorum device, use a share or a bucket (docs/how-to/two-nodes.md)");
    else
        report_todo(im, TEXT(im,
                             "two nodes need a witness, and it cannot be fencing, because %s. Run "
                             "`holdfast cluster witness` with --share or --bucket. A quorum "
                             "device's machine can also join as a witness "
                             "(docs/how-to/two-nodes.md)",
                             obstacle));
}
