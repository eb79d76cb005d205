/* Checks what enforcing SELinux changes for this node, since Holdfast has no policy of its own. */
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#include "base/format/shell_quote.h"
#include "base/text.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/alternatives.h"
#include "node/calls/validate/inspection.h"
#include "node/calls/validate/probe.h"
#include "node/host/config/config.h"
#include "resources/os/selinux.h"
#include "resources/schema/types.h"

enum { LABELS_MAX = 64, LABEL_MS = 5000 };

struct labels {
    struct inspection *in;
    unsigned count;
    struct probe *probes[LABELS_MAX]; /* Data directory first, then mounted file systems. */
};

/* Read the SELinux label of p->dir into p->fault. This may block on the disk. */
static void read_selinux_label(struct probe *p)
{
    (void)getxattr(p->dir, "security.selinux", p->fault, SELINUX_LABEL_BYTES - 1);
}

static void start_reading_selinux_label(struct labels *l, const char *dir)
{
    struct probe question = {.run = read_selinux_label};

    _Static_assert(sizeof question.fault >= SELINUX_LABEL_BYTES, "a label fits");
    snprintf(question.dir, sizeof question.dir, "%s", dir);
    if (l->count < LABELS_MAX)
        l->probes[l->count++] = probe_start(&l->in->validator->probes, &question);
}

static void check_selinux_allows_drbd(struct inspection *in, const struct resource *r)
{
    const struct validation_finding f = {
        "selinux-denies",
        SEVERITY_WARNING,
        in->node,
        "resource",
        r->name,
        .fix = arena_printf(in->a, "Run `" SELINUX_DRBD_REMEDY "` on %s.", in->node)};

    if (selinux_blocks_drbd_handlers())
        findings_add(&in->findings, f,
                     "SELinux on %s keeps DRBD from running Holdfast's handlers, so %s could not "
                     "be promoted in a failover.",
                     in->node, r->name);
}

static void report_unconfined_services(struct inspection *in, const struct resource *example)
{
    const struct validation_finding f = {"selinux-unconfined",
                                         SEVERITY_NOTICE,
                                         in->node,
                                         "node",
                                         in->node,
                                         .fix = "To keep a service in its own SELinux domain, run "
                                                "it as a resource of the type systemd."};

    findings_add(&in->findings, f,
                 "SELinux on %s may not confine services that are started by process, script or "
                 "agent resources such as %s: they inherit the daemon's domain.",
                 in->node, example->name);
}

static void check_group_under_selinux(struct labels *l, const struct group *g,
                                      const struct resource **unconfined)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];
        const struct type *t = type_find(r->type);

        if (name_equal(r->type, "ocf:linbit:drbd"))
            check_selinux_allows_drbd(l->in, r);
        else if (t == type_find("ocf") || t == type_find("process") || t == type_find("script"))
            *unconfined = r;
        if (r->state != RESOURCE_ONLINE || g->owner != l->in->config->self)
            continue;
        if (t == type_find("filesystem") || name_equal(r->type, "ocf:heartbeat:Filesystem"))
            start_reading_selinux_label(l, resource_text_property(r, "Directory"));
    }
}

static void *selinux_check_start(struct inspection *in)
{
    const struct cluster *c = inspection_get_cluster_state(in);
    const struct node *self = cluster_node(c, in->config->self);
    struct labels *l = arena_alloc(in->a, sizeof *l);
    const struct resource *unconfined = NULL;

    l->in = in;
    if (!selinux_is_enforcing())
        return l;
    start_reading_selinux_label(l, in->config->file->data_dir);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        if (self != NULL && !self->witness && group_is_allowed_on(g, self))
            check_group_under_selinux(l, g, &unconfined);
    if (unconfined != NULL)
        report_unconfined_services(in, unconfined);
    return l;
}

static bool selinux_check_poll(void *state, uint64_t elapsed_ms)
{
    const struct labels *l = state;

    for (unsigned i = 0; i < l->count; i++)
        if (!probe_is_done(l->probes[i]))
            return elapsed_ms >= LABEL_MS;
    return true;
}

static void check_log_label(struct inspection *in, const struct probe *p)
{
    const struct validation_finding f = {
        "selinux-denies",
        SEVERITY_WARNING,
        in->node,
        "device",
        p->dir,
        .fix = arena_printf(
            in->a,
            "On %s, run `semanage fcontext -a -t var_log_t %s` and `restorecon -R "
            "%s`.",
            in->node, shell_word(arena_printf(in->a, "%s(/(monitor\\.)?log.*)?", p->dir)).text,
            shell_path(p->dir).text)};

    if (selinux_denies("logrotate_t", p->fault, "dir", "remove_name"))
        findings_add(&in->findings, f,
                     "SELinux on %s keeps logrotate from rotating the logs in %s.", in->node,
                     p->dir);
}

static void check_mount_label(struct inspection *in, const struct probe *p)
{
    const char *label = p->fault;
    const struct validation_finding f = {
        "selinux-unlabeled",
        SEVERITY_WARNING,
        in->node,
        "device",
        p->dir,
        .fix = arena_printf(in->a, "Run `restorecon -R %s` on %s, or mount it with context=.",
                            shell_path(p->dir).text, in->node)};

    if (strstr(label, ":unlabeled_t:") != NULL)
        findings_add(&in->findings, f,
                     "The file system at %s on %s has no SELinux labels, so a confined service "
                     "cannot use it.",
                     p->dir, in->node);
}

static void selinux_check_finish(void *state)
{
    const struct labels *l = state;

    for (unsigned i = 0; i < l->count; i++) {
        const struct probe *p = l->probes[i];

        if (!probe_is_done(p))
            findings_add(&l->in->findings,
                         make_not_checked_finding(l->in->node, "node", l->in->node),
                         "Node %s did not finish reading an SELinux label.", l->in->node);
        else if (i == 0)
            check_log_label(l->in, p);
        else
            check_mount_label(l->in, p);
        probe_abandon(l->probes[i]);
    }
}

const struct check check_selinux = {selinux_check_start, selinux_check_poll, selinux_check_finish};
