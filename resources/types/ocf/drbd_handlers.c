/* DRBD's handlers fence-peer and unfence-peer. drbd.h has their invariant. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <syslog.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/drbd.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

#define VALUE_PREFIX "fenced by "

enum {
    PEER_IS_OUTDATED = 4, /* With this exit status DRBD resumes its writes. */
    UNFENCE_S = 10,       /* DRBD waits for the handler. The next check tries again. */
};

struct handler {
    struct arena arena;
    const char *resource, *attribute;
    struct cluster_view view;
};

static void say(int priority, const char *text)
{
    syslog(priority, "%s: %s", tool_variable("DRBD_RESOURCE"), text);
}

/* The functions that return a text return NULL, or why they have failed. */
static const char *refresh(struct handler *h)
{
    h->view = cluster_view_get(VIEW_WITH_RESOURCES, &h->arena);
    return h->view.kind == VIEW_CURRENT ? NULL
                                        : "this node has lost its lease, or its copy is offline";
}

static const char *begin(struct handler *h)
{
    const char *path = drbd_registration(tool_variable("DRBD_RESOURCE"), &h->arena);
    const char *text = path != NULL ? file_read(path, &h->arena) : NULL;

    openlog(DRBD_LOG_NAME, LOG_PERROR, LOG_DAEMON);
    if (text == NULL)
        return "Holdfast runs no copy of this DRBD resource on this node";
    for (char *rest = arena_printf(&h->arena, "%s", text); rest != NULL;) {
        char *value = strsep(&rest, "\n"), *name = strsep(&value, "=");

        if (value != NULL)
            setenv(name, value, 1);
    }
    text = tool_variable("HOLDFAST_RESOURCE");
    h->resource = arena_strndup(&h->arena, text, strcspn(text, "@"));
    h->attribute = arena_printf(&h->arena, "outdated-%s", h->resource);
    return refresh(h);
}

static struct attribute_key key_of(const struct handler *h, const char *node)
{
    return (struct attribute_key){.node = node, .name = h->attribute, .lasting = true};
}

static const char *outdated(const struct handler *h, const char *node)
{
    return cluster_view_attribute(&h->view, key_of(h, node));
}

/* Get the next other node that has a copy; NULL after the last. Begin with *at = 0. */
static const char *next_peer(const struct handler *h, uint32_t *at)
{
    while (*at < h->view.resources->len) {
        const struct value *r = &h->view.resources->items[(*at)++];

        if (name_equal(cluster_view_text(r, "name"), h->resource) &&
            !name_equal(cluster_view_text(r, "node"), tool_node()))
            return cluster_view_text(r, "node");
    }
    return NULL;
}

static const char *commit(struct handler *h, const char *node, struct attribute_change change)
{
    const char *why = NULL;

    change.key = key_of(h, node);
    return cluster_view_commit(&change, &h->arena, &why) == 0 ? NULL : why;
}

static const char *fence(struct handler *h)
{
    const char *value = arena_printf(&h->arena, VALUE_PREFIX "%s (%" PRIu64 ".%d)", tool_node(),
                                     h->view.index, (int)getpid());
    const char *peer, *why = NULL;

    if (outdated(h, tool_node()) != NULL)
        return "this node's own data is outdated";
    if (next_peer(h, &(uint32_t){0}) == NULL)
        return "no other node is a possible owner. Add the peer with `holdfast resource owners`, "
               "or disable DRBD's fencing";
    for (uint32_t at = 0; why == NULL && (peer = next_peer(h, &at)) != NULL;)
        why = commit(h, peer, (struct attribute_change){.value = value});
    return why;
}

int drbd_fence_peer(void)
{
    struct handler h = {0};
    const char *why = begin(&h);

    if (why == NULL)
        why = fence(&h);
    int status = why == NULL ? PEER_IS_OUTDATED : 1;
    if (why == NULL)
        say(LOG_WARNING, "the peer is outdated, and will not be promoted before a resync");
    else
        say(LOG_ERR, arena_printf(&h.arena, "cannot fence the peer: %s", why));
    arena_release(&h.arena);
    return status;
}

/* The lock lasts until this process and its children have exited. */
static bool lock(struct handler *h, int how)
{
    const char *path = drbd_registration(tool_variable("DRBD_RESOURCE"), &h->arena);
    int fd = path != NULL ? open(path, O_RDONLY) : -1;

    return fd >= 0 && flock(fd, how) == 0;
}

int drbd_resume(void)
{
    struct handler h = {0};
    const char *why = begin(&h);

    if (why == NULL)
        why = lock(&h, LOCK_EX) ? fence(&h) : "cannot lock the file for DRBD's handlers";
    /* NOLINTNEXTLINE(cert-env33-c): a constant. */
    if (why == NULL && system(DRBDADM "resume-io \"$DRBD_RESOURCE\"") != 0)
        why = "`drbdadm resume-io` has failed";
    int status = why != NULL;
    say(LOG_WARNING, either(why, "fenced the peer, and resumed the frozen writes"));
    arena_release(&h.arena);
    return status;
}

static bool peers_are_up_to_date(void)
{
    static const char script[] =
        "state=$(drbdsetup events2 --now \"$DRBD_RESOURCE\") &&"
        " echo \"$state\" | grep -q ' peer-device ' &&"
        " ! echo \"$state\" | grep ' peer-device ' | grep -qv ' peer-disk:UpToDate' &&"
        " ! echo \"$state\" | grep '^exists connection ' | grep -qv ' connection:Connected'";

    return system(script) == 0; /* NOLINT(cert-env33-c): a constant. */
}

static int unfence(struct handler *h)
{
    const char *peer;

    if (outdated(h, tool_node()) != NULL)
        return 0;
    for (uint32_t at = 0; (peer = next_peer(h, &at)) != NULL;) {
        const char *value = outdated(h, peer);

        if (value == NULL || strncmp(value, VALUE_PREFIX, strlen(VALUE_PREFIX)) != 0)
            continue;
        if (!lock(h, LOCK_SH | LOCK_NB) || !peers_are_up_to_date() ||
            commit(h, peer, (struct attribute_change){.if_value = value}) != NULL)
            return DRBD_STILL_OUTDATED;
        say(LOG_NOTICE, arena_printf(&h->arena, "%s is up to date again", peer));
    }
    return 0;
}

int drbd_unfence_peer(void)
{
    struct handler h = {0};

    alarm(UNFENCE_S);
    const char *why = begin(&h);
    int status = why == NULL ? unfence(&h) : 1;
    if (why != NULL)
        say(LOG_WARNING, arena_printf(&h.arena, "cannot unfence the peer: %s", why));
    arena_release(&h.arena);
    return status;
}
