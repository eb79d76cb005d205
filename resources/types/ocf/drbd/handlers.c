/* DRBD's handlers fence-peer and unfence-peer; see drbd.h for the invariant that they keep. */
#include <fcntl.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/file.h>
#include <syslog.h>
#include <unistd.h>

#include "base/copy_report.h"
#include "base/os/spawn.h"
#include "base/text.h"
#include "resources/drbd/marks.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/drbd/drbd.h"
#include "resources/types/ocf/drbd/state.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

enum {
    PEER_IS_OUTDATED = 4, /* With this exit status DRBD resumes its writes. */
    UNFENCE_S = 10,       /* Timeout of unfence-peer, which blocks DRBD. Health checks retry it. */
};

struct handler {
    struct arena arena;
    const char *resource, *attribute;
    struct cluster_view view;
    struct drbd_state state; /* Lists no connections until read_drbd_state(). */
};

static void log_to_syslog(int priority, const char *text)
{
    syslog(priority, "%s: %s", tool_getenv("DRBD_RESOURCE"), text);
}

/* In this file, functions that return a string return an error message, or NULL on success. */
static const char *refresh_cluster_view(struct handler *h)
{
    h->view = cluster_view_get(VIEW_WITH_RESOURCES, &h->arena);
    return h->view.kind == VIEW_CURRENT ? NULL
                                        : "this node has lost its lease, or its copy is offline";
}

static const char *handler_init(struct handler *h)
{
    const char *path = drbd_handler_env_path(tool_getenv("DRBD_RESOURCE"), &h->arena);
    const char *text = path != NULL ? file_read(path, &h->arena) : NULL;

    openlog(DRBD_LOG_NAME, LOG_PERROR, LOG_DAEMON);
    if (text == NULL)
        return "Holdfast runs no copy of this DRBD resource on this node";
    for (char *rest = arena_printf(&h->arena, "%s", text); rest != NULL;) {
        char *value = strsep(&rest, "\n"), *name = strsep(&value, "=");

        if (value != NULL)
            setenv(name, value, 1);
    }
    text = tool_getenv("HOLDFAST_RESOURCE");
    h->resource = arena_strndup(&h->arena, text, strcspn(text, "@"));
    h->attribute = arena_printf(&h->arena, OUTDATED_PREFIX "%s", h->resource);
    return refresh_cluster_view(h);
}

static struct attribute_key outdated_attribute_key(const struct handler *h, const char *node)
{
    return (struct attribute_key){.node = node, .name = h->attribute, .lasting = true};
}

static const char *get_outdated_flag(const struct handler *h, const char *node)
{
    return cluster_view_attribute(&h->view, outdated_attribute_key(h, node));
}

/* Iterate over the other nodes with a DRBD clone instance, from *at = 0; NULL after the last. */
static const char *next_peer(const struct handler *h, uint32_t *at)
{
    while (*at < h->view.resources->len) {
        const struct value *r = &h->view.resources->items[(*at)++];

        if (name_equal(value_text(r, "name"), h->resource) &&
            !name_equal(value_text(r, "node"), tool_node_name()))
            return value_text(r, "node");
    }
    return NULL;
}

static const char *set_outdated_flag(struct handler *h, const char *node,
                                     struct attribute_change change)
{
    const char *why = NULL;

    change.key = outdated_attribute_key(h, node);
    return commit_attribute_change(&change, &h->arena, &why) == 0 ? NULL : why;
}

/* ------------------------------------------------------- copies and connections */

/* DRBD names a connection after the peer's host, which may have a domain. */
static bool connection_is_named_after(const struct drbd_connection *c, const char *node)
{
    size_t len = strlen(node);

    return strncasecmp(c->name, node, len) == 0 && (c->name[len] == '\0' || c->name[len] == '.');
}

static void read_drbd_state(struct handler *h)
{
    const char *peer;

    drbd_state_read(&h->arena, &h->state);
    for (uint32_t at = 0; (peer = next_peer(h, &at)) != NULL;)
        for (unsigned i = 0; i < h->state.count; i++)
            if (connection_is_named_after(&h->state.connections[i], peer))
                h->state.connections[i].node = peer;
}

static const struct drbd_connection *find_connection_to_node(const struct handler *h,
                                                             const char *node)
{
    for (unsigned i = 0; i < h->state.count; i++)
        if (h->state.connections[i].node == node)
            return &h->state.connections[i];
    return NULL;
}

/* Iterate over the DRBD connections that may lead to `node`; NULL after the last. Begin with *at =
 * 0. If no connection is named after `node`, each one that matches no node is a candidate. */
static const struct drbd_connection *next_connection(const struct handler *h, const char *node,
                                                     unsigned *at)
{
    const char *wanted = find_connection_to_node(h, node) != NULL ? node : NULL;

    while (*at < h->state.count) {
        const struct drbd_connection *c = &h->state.connections[(*at)++];

        if (c->has_disk && c->node == wanted)
            return c;
    }
    return NULL;
}

/* Return whether DRBD is connected to `node`, whose disk is UpToDate if it has one. */
static bool peer_is_up_to_date(const struct handler *h, const char *node)
{
    const struct drbd_connection *c = find_connection_to_node(h, node);

    if (c != NULL)
        return c->is_connected && !c->has_stale_disk;
    for (unsigned at = 0; (c = next_connection(h, node, &at)) != NULL;)
        if (!c->is_connected || c->has_stale_disk)
            return false;
    return next_connection(h, node, &(unsigned){0}) != NULL;
}

/* ---------------------------------------------------------------------- fencing */

static bool peer_may_have_replica(const struct handler *h, const char *node)
{
    const struct drbd_connection *c = find_connection_to_node(h, node);

    return c == NULL || c->has_disk;
}

static bool peer_is_behind(const struct handler *h, const char *node)
{
    return peer_may_have_replica(h, node) && !peer_is_up_to_date(h, node);
}

static bool peer_has_newly_lost_disk(const struct handler *h, const char *node)
{
    const struct drbd_connection *c;

    for (unsigned at = 0; (c = next_connection(h, node, &at)) != NULL;)
        if (c->has_lost_disk && (h->state.is_primary || c->is_primary))
            return get_outdated_flag(h, node) == NULL;
    return false;
}

/* DRBD 9 names the lost connection. If its id is unknown, treat every replica as lost. */
static bool peer_connection_is_lost(const struct handler *h, const char *node)
{
    const char *id = tool_getenv("DRBD_PEER_NODE_ID");
    const struct drbd_connection *c;
    bool is_known = false;

    for (unsigned i = 0; i < h->state.count; i++)
        is_known |= strcmp(h->state.connections[i].id, id) == 0;
    for (unsigned at = 0; (c = next_connection(h, node, &at)) != NULL;)
        if (strcmp(c->id, id) == 0)
            return true;
    return !is_known && peer_may_have_replica(h, node);
}

/* A diskless node has current data only through a peer that is up to date. */
static bool this_node_has_current_data(const struct handler *h)
{
    const char *peer;

    for (uint32_t at = 0; h->state.is_diskless && (peer = next_peer(h, &at)) != NULL;)
        if (peer_may_have_replica(h, peer) && peer_is_up_to_date(h, peer) &&
            get_outdated_flag(h, peer) == NULL)
            return true;
    return !h->state.is_diskless;
}

static const char *fence_peers(struct handler *h,
                               bool (*is_chosen)(const struct handler *h, const char *node))
{
    const char *value = drbd_format_mark(MARK_BEHIND, tool_node_name(), h->view.index, &h->arena);
    const char *peer;

    if (get_outdated_flag(h, tool_node_name()) != NULL)
        return "this node's own data is outdated";
    if (next_peer(h, &(uint32_t){0}) == NULL)
        return "no other node is a possible owner. Add the peer with `holdfast resource owners`, "
               "or disable DRBD's fencing";
    if (!this_node_has_current_data(h))
        return "this node has no disk, and reaches no replica with current data";
    for (uint32_t at = 0; (peer = next_peer(h, &at)) != NULL;) {
        if (!is_chosen(h, peer))
            continue;
        const char *why = set_outdated_flag(h, peer, (struct attribute_change){.value = value});
        if (why != NULL)
            return why;
        log_to_syslog(LOG_WARNING,
                      arena_printf(&h->arena,
                                   "%s is outdated, and will not be promoted before a resync",
                                   peer));
    }
    return NULL;
}

int drbd_fence_peer(void)
{
    struct handler h = {0};
    const char *why = handler_init(&h);

    /* Read DRBD's state only if it names the lost peer. DRBD 8.4 does not, and a promotion that
     * waits for this handler may hold the lock that drbdsetup needs. */
    if (why == NULL && getenv("DRBD_PEER_NODE_ID") != NULL)
        read_drbd_state(&h);
    if (why == NULL)
        why = fence_peers(&h, peer_connection_is_lost);
    int status = why == NULL ? PEER_IS_OUTDATED : 1;
    if (why != NULL)
        log_to_syslog(LOG_ERR, arena_printf(&h.arena, "cannot fence the peer: %s", why));
    arena_release(&h.arena);
    return status;
}

/* Log the error `why` unless it is NULL, release `h`, and return the exit status. */
static int handler_exit(struct handler *h, const char *why)
{
    int status = why != NULL;

    if (why != NULL)
        log_to_syslog(LOG_ERR, why);
    arena_release(&h->arena);
    return status;
}

int drbd_fence_stale_peers(void)
{
    struct handler h = {0};
    const char *why = handler_init(&h);
    uint32_t at = 0;

    if (why == NULL && next_peer(&h, &at) != NULL && next_peer(&h, &at) != NULL) {
        read_drbd_state(&h);
        why = fence_peers(&h, peer_is_behind);
    }
    return handler_exit(&h, why);
}

int drbd_fence_failed_disks(void)
{
    struct handler h = {0};
    const char *why = handler_init(&h);

    if (why == NULL) {
        read_drbd_state(&h);
        why = fence_peers(&h, peer_has_newly_lost_disk);
    }
    return handler_exit(&h, why);
}

/* -------------------------------------------------------------------- unfencing */

static bool peer_is_fenced(const struct handler *h, const char *node)
{
    return drbd_parse_mark(either(get_outdated_flag(h, node), "")) == MARK_BEHIND;
}

/* Lock the handlers' environment file until this process and its children have exited. */
static bool lock_env_file(struct handler *h, int how)
{
    const char *path = drbd_handler_env_path(tool_getenv("DRBD_RESOURCE"), &h->arena);
    int fd = path != NULL ? open(path, O_RDONLY) : -1;

    return fd >= 0 && flock(fd, how) == 0;
}

/* Return whether another node may write. A peer that looks UpToDate may lack those writes. */
static bool other_node_may_write(const struct handler *h)
{
    const char *peer;

    for (uint32_t at = 0; !h->state.is_primary && (peer = next_peer(h, &at)) != NULL;) {
        const struct drbd_connection *c = find_connection_to_node(h, peer);
        bool is_idle_tiebreaker = c != NULL && !c->has_disk && c->is_connected && !c->is_primary;

        if (get_outdated_flag(h, peer) == NULL && !is_idle_tiebreaker)
            return true;
    }
    return false;
}

static bool has_fenced_peer(const struct handler *h)
{
    const char *peer;

    for (uint32_t at = 0; (peer = next_peer(h, &at)) != NULL;)
        if (peer_is_fenced(h, peer))
            return get_outdated_flag(h, tool_node_name()) == NULL;
    return false;
}

/* The caller holds the lock on the handlers' environment file. */
static int unfence_peers(struct handler *h)
{
    const char *peer;
    int status = 0;

    read_drbd_state(h);
    for (unsigned i = 0; i < h->state.count; i++)
        if (h->state.connections[i].is_primary && other_node_may_write(h))
            return 0; /* Leave the unfencing, and its warning, to the primary node. */
    for (uint32_t at = 0; (peer = next_peer(h, &at)) != NULL;) {
        const struct attribute_change removal = {.if_value = get_outdated_flag(h, peer)};

        if (!peer_is_fenced(h, peer))
            continue;
        if (!other_node_may_write(h) && peer_is_up_to_date(h, peer) &&
            set_outdated_flag(h, peer, removal) == NULL)
            log_to_syslog(LOG_NOTICE, arena_printf(&h->arena, "%s is up to date again", peer));
        else
            status = DRBD_STILL_OUTDATED;
    }
    return status;
}

int drbd_unfence_peer(void)
{
    struct handler h = {0};
    int status = 0;

    alarm(UNFENCE_S);
    const char *why = handler_init(&h);
    if (why != NULL) {
        log_to_syslog(LOG_WARNING, arena_printf(&h.arena, "cannot unfence the peer: %s", why));
        status = 1;
    } else if (has_fenced_peer(&h)) {
        status = lock_env_file(&h, LOCK_SH | LOCK_NB) ? unfence_peers(&h) : DRBD_STILL_OUTDATED;
    }
    arena_release(&h.arena);
    return status;
}

/* --------------------------------------------------------------------- resuming */

/* Fence all replicas before `drbdadm resume-io`, which would also resume writes without a peer that
 * is lost just then. Afterwards, unfence the replicas that are still up to date. */
static const char *fence_and_resume(struct handler *h)
{
    static const char *const resume[] = {"/bin/sh", "-c", DRBDADM "resume-io \"$DRBD_RESOURCE\"",
                                         NULL};
    struct spawn shell;

    if (!lock_env_file(h, LOCK_EX))
        return "cannot lock the file for DRBD's handlers";
    read_drbd_state(h);
    const char *why = fence_peers(h, peer_may_have_replica);
    if (why != NULL)
        return why;
    if (!spawn_run(&shell, &(struct spawn_plan){.argv = resume, .limit_ms = SPAWN_FOREVER}))
        return "`drbdadm resume-io` has failed";
    log_to_syslog(LOG_WARNING, "fenced the peer, and resumed the frozen writes");
    if (refresh_cluster_view(h) == NULL && has_fenced_peer(h))
        unfence_peers(h);
    return NULL;
}

int drbd_fence_and_resume_io(void)
{
    struct handler h = {0};
    const char *why = handler_init(&h);

    return handler_exit(&h, why != NULL ? why : fence_and_resume(&h));
}
