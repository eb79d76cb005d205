#include "node/calls/witness_setup/verdict.h"

#include <string.h>

#include "base/format/shell_quote.h"
#include "groupmgr/state/resources/claim.h"
#include "groupmgr/state/resources/sets.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/status/views/pair.h"
#include "resources/guardian/cleanup/mount_table.h"

enum { LEASE_STEP_MS = 500 };

/* ---------------------------------------------------------------- the nodes */

const struct node *setup_find_peer(const struct cluster *c, uint32_t self)
{
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (n->id != self && n != find_disk_witness_node(c))
            return n;
    return NULL;
}

const char *setup_refuse_members(const struct cluster *c, struct arena *a)
{
    const struct node *witness = NULL, *down = NULL;
    unsigned hosts = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (n == find_disk_witness_node(c))
            continue;
        hosts += !n->witness;
        witness = n->witness ? n : witness;
        down = n->state == NODE_DOWN ? n : down;
    }
    if (hosts < 2)
        return "this witness is for two nodes that run groups, and the cluster has only one: add "
               "the second with `holdfast node invite NAME`";
    if (hosts > 2)
        return arena_printf(a,
                            "this witness is for two nodes, and the cluster has %u: they keep "
                            "their quorum without one. To shrink the cluster, see `holdfast node "
                            "evict --help`",
                            hosts);
    if (witness != NULL)
        return arena_printf(a,
                            "the cluster has the witness node %s: run `holdfast node evict %s`, "
                            "and then repeat this command",
                            witness->name, shell_operand(witness->name).text);
    if (down != NULL)
        return arena_printf(a,
                            "%s is down, and both nodes must take part in the set-up of a witness: "
                            "start holdfastd there, or replace the node",
                            down->name);
    return NULL;
}

static const char *name_of_side(const struct cluster *c, const struct store_findings *f,
                                unsigned side)
{
    const struct node *n = cluster_node(c, f->sides[side].node);

    return n != NULL ? n->name : "an evicted node";
}

bool setup_is_on_one_machine(const struct cluster *c, const struct store_findings *f)
{
    const struct node *own = cluster_node(c, f->sides[SIDE_OWN].node);
    const struct node *peer = cluster_node(c, f->sides[SIDE_PEER].node);

    return own != NULL && peer != NULL && own->life.boot != 0 && own->life.boot == peer->life.boot;
}

/* ---------------------------------------------------------------- the store */

const char *setup_explain_failure(const struct cluster *c, const struct tiebreaker_setting *setting,
                                  const struct store_findings *f, struct arena *a)
{
    const char *own = name_of_side(c, f, SIDE_OWN), *peer = name_of_side(c, f, SIDE_PEER);
    const struct store_result *last = &f->sides[f->failed].last;
    const char *kind = tiebreaker_kind_name(setting->kind);

    switch (f->outcome) {
    case PROOF_PASSED:
        return NULL;
    case PROOF_NODE_SILENT:
        return arena_printf(a,
                            "%s did not answer during the test of the %s: repeat this command when "
                            "both nodes are up",
                            peer, kind);
    case PROOF_TWO_WINNERS:
        return arena_printf(a,
                            "%s let both nodes create the same %s, so both could go on alone: use "
                            "%s",
                            setting->location,
                            setting->kind == TIEBREAKER_SHARE ? "file" : "object",
                            setting->kind == TIEBREAKER_SHARE
                                ? "another file server"
                                : "a service that supports conditional writes (If-None-Match)");
    case PROOF_REQUEST_FAILED:
        break;
    }
    if (f->is_prepared && f->failed == SIDE_PEER && last->has_lost_claims)
        return arena_printf(a, "%s does not see what %s has written to %s: %s", peer, own,
                            setting->location,
                            setting->kind == TIEBREAKER_SHARE
                                ? "mount the same share at that path on both nodes"
                                : "make sure that the URL leads to the same bucket on both nodes");
    return arena_printf(a, "%s cannot use %s: %s", name_of_side(c, f, f->failed), setting->location,
                        last->problem);
}

static bool is_floating_ip_of_store(const struct resource *r, const struct store_findings *f)
{
    struct ip_address floating, server;

    if (!claim_types_overlap(r->type, "IP Address") ||
        !ip_parse(resource_text_property(r, claim_property(r->type)), &floating))
        return false;
    for (unsigned i = 0; i < SIDE_COUNT; i++)
        if (ip_parse(f->sides[i].last.server, &server) && ip_contains(&floating, &server))
            return true;
    return false;
}

static bool is_mount_of_store(const struct resource *r, const char *location, struct arena *a)
{
    const char *directory =
        strcmp(r->type, "File System") == 0                ? resource_text_property(r, "Directory")
        : strcmp(r->type, "ocf:heartbeat:Filesystem") == 0 ? resource_text_property(r, "directory")
                                                           : "";
    size_t len = strlen(directory);

    while (len > 0 && directory[len - 1] == '/')
        len--;
    return len > 0 && path_is_within(location, arena_strndup(a, directory, len));
}

const char *setup_find_resource_of_store(const struct cluster *c,
                                         const struct tiebreaker_setting *setting,
                                         const struct store_findings *f, struct arena *a)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            const struct resource *r = g->resources[i];

            if (is_floating_ip_of_store(r, f))
                return arena_printf(a,
                                    "the server of %s has the floating IP %s of this cluster, so "
                                    "it fails with a node: use a server outside the cluster",
                                    setting->location, r->name);
            if (is_mount_of_store(r, setting->location, a))
                return arena_printf(a,
                                    "%s is mounted by the resource %s, which does not run without "
                                    "a quorum: use a share that /etc/fstab mounts on both nodes",
                                    setting->location, r->name);
        }
    }
    return NULL;
}

const char *setup_find_node_of_store(const struct cluster *c, const struct store_findings *f,
                                     struct arena *a)
{
    for (unsigned i = 0; i < SIDE_COUNT; i++) {
        const struct store_result *last = &f->sides[i].last;

        if (last->is_on_this_node && last->server[0] != '\0')
            return arena_printf(a,
                                "the witness's server %s is the node %s itself, so the other node "
                                "cannot go on if %s fails",
                                last->server, name_of_side(c, f, i), name_of_side(c, f, i));
        if (last->is_on_this_node)
            return arena_printf(a,
                                "on %s the directory is on %s, not on an NFS or SMB share, so it "
                                "may fail with a node",
                                name_of_side(c, f, i),
                                last->file_system[0] != '\0' ? last->file_system : "a local disk");
    }
    return NULL;
}

const char *setup_warn_of_manual_mount(const struct cluster *c, const struct store_findings *f,
                                       struct arena *a)
{
    bool own = f->sides[SIDE_OWN].last.is_mounted_manually;
    bool peer = f->sides[SIDE_PEER].last.is_mounted_manually;

    if (!own && !peer)
        return NULL;
    return arena_printf(
        a, "the share would be missing after a boot of %s: add it to /etc/fstab there",
        own && peer ? "either node" : name_of_side(c, f, own ? SIDE_OWN : SIDE_PEER));
}

const char *setup_advise_lease(const struct config_timing *timing, unsigned delay_ms,
                               struct arena *a)
{
    unsigned before_claim_ms = pair_time_before_claim_ms(timing);
    unsigned needed_ms = before_claim_ms + 2 * delay_ms;

    if (needed_ms <= timing->lease_ms)
        return NULL;
    return arena_printf(a,
                        "the witness takes %u ms for a decision, and the lease leaves %u ms. If it "
                        "is late when a node fails, the other node's services are interrupted: set "
                        "lease_ms = %u under [timing] on both nodes",
                        delay_ms,
                        timing->lease_ms > before_claim_ms ? timing->lease_ms - before_claim_ms : 0,
                        (needed_ms + LEASE_STEP_MS - 1) / LEASE_STEP_MS * LEASE_STEP_MS);
}
