#include "resources/types/ocf/drbd.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/program.h"
#include "resources/guardian/orphans.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

enum { TOPIC_FENCING, TOPIC_OUTDATED };
enum { PROGRAM_MS = 20000, KILL_MS = 2000 };

static bool is_drbd_copy(const struct instance *in)
{
    return getenv(COPY_VARIABLE) != NULL && strcmp(in->agent.name, "drbd") == 0;
}

static const char *search_path(struct arena *a)
{
    return arena_printf(a, "PATH=%s:/usr/sbin:/sbin", either(getenv("PATH"), "/usr/bin"));
}

const char *drbd_registration(const char *drbd_resource, struct arena *a)
{
    const char *dir = files_dir("ocf-drbd", a);

    if (dir == NULL)
        return NULL;
    return arena_printf(a, "%s/%016" PRIx64, dir,
                        digest_bytes(drbd_resource, strlen(drbd_resource)));
}

enum driver_outcome drbd_register(const struct instance *in)
{
    static const char *const names[] = {DAEMON_SOCKET_VARIABLE, HOLDS_VARIABLE,
                                        COPY_VARIABLE,          ORPHANS_MARK,
                                        "HOLDFAST_NODE",        "HOLDFAST_RESOURCE"};
    struct arena *a = &in->d->call;
    const char *path, *text = search_path(a);

    if (!is_drbd_copy(in))
        return DRIVER_DONE;
    for (unsigned i = 0; i < COUNT(names); i++)
        text = arena_printf(a, "%s\n%s=%s", text, names[i], tool_variable(names[i]));
    path = drbd_registration(action_parameter(in, "drbd_resource"), a);
    if (path != NULL && file_replace(path, text, strlen(text), (struct file_options){0}))
        return DRIVER_DONE;
    return driver_fail(error_from_errno(errno), "cannot write the file for DRBD's handlers: %s",
                       strerror(errno));
}

static struct program_result run(const struct instance *in, const char *const *argv)
{
    struct arena *a = &in->d->call;
    const char *const environment[] = {
        arena_printf(a, "DRBD_RESOURCE=%s", action_parameter(in, "drbd_resource")),
        arena_printf(a, "DRBDCONF=%s", action_parameter(in, "drbdconf")), search_path(a), NULL};
    struct program_result r;

    program_run(&(struct program){.argv = argv,
                                  .environment = environment,
                                  .limit_ms = PROGRAM_MS,
                                  .progress = "DRBD's fencing"},
                &r);
    return r;
}

static int run_script(const struct instance *in, const char *script)
{
    return run(in, (const char *const[]){"/bin/sh", "-c", script, NULL}).status;
}

static struct program_result run_command(const struct instance *in, const char *command)
{
    return run(in, (const char *const[]){"/proc/self/exe", command, NULL});
}

static bool is_frozen(const struct instance *in)
{
    return run_script(in, "drbdsetup events2 --now \"$DRBD_RESOURCE\" | "
                          "grep -q 'suspended:[a-z,-]*fencing'") == 0;
}

static enum driver_outcome check_writes(const struct instance *in)
{
    struct arena *a = &in->d->call;

    if (!is_frozen(in))
        return DRIVER_DONE;
    const struct program_result r = run_command(in, "drbd-resume");
    const char *name = action_parameter(in, "drbd_resource");

    /* A timeout means that there is no quorum. Then the lease decides. */
    if (r.status == 0 || r.timed_out || holds_lease_end_ms(in->d->holds) != 0 || !is_frozen(in))
        return DRIVER_DONE;
    const char *why = program_last_line(&r, arena_printf(a, DRBD_LOG_NAME ": %s: ", name), a);

    return driver_fail(ERROR_RESOURCE_FAILED,
                       "DRBD has lost its peer, and its writes stay frozen: %s. See `drbdadm "
                       "status %s`, and reconnect the peer",
                       *why != '\0' ? why : program_describe(&r, a), shell_word(name).text);
}

static void check_configuration(const struct instance *in)
{
    static const char script[] =
        "live=$(drbdsetup show \"$DRBD_RESOURCE\") || exit 1\n"
        "case $(" DRBDADM "-d fence-peer \"$DRBD_RESOURCE\" 2>&1) in\n"
        "*/drbd-fence-peer*) ;; *) exit 100; esac\n"
        "case $live in *resource-and-stonith*) ;; *) exit 101; esac\n"
        "! echo \"$live\" | grep -q 'protocol[[:space:]]*[AB];' || exit 102";
    static const char *const lacks[] = {"Holdfast's drbd-fence-peer as its fence-peer handler",
                                        "`fencing resource-and-stonith`", "`protocol C`"};
    int status = run_script(in, script);
    unsigned lack = (unsigned)(status - 100);

    if (status == 0)
        driver_drop_notice(TOPIC_FENCING);
    else if (lack < COUNT(lacks))
        driver_report_notice(TOPIC_FENCING, NOTICE_WARNING,
                             "a failover can lose acknowledged writes: configure the DRBD resource "
                             "%s with %s (docs/how-to/nfs-on-drbd.md)",
                             action_parameter(in, "drbd_resource"), lacks[lack]);
}

enum driver_outcome drbd_check(const struct instance *in, bool thorough)
{
    static bool is_checked; /* A process is the driver of one resource. */
    int status;

    if (!is_drbd_copy(in))
        return DRIVER_DONE;
    if (check_writes(in) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (thorough || !is_checked)
        check_configuration(in);
    is_checked = true;
    status = run_command(in, "drbd-unfence-peer").status;
    if (status == 0)
        driver_drop_notice(TOPIC_OUTDATED);
    else if (status == DRBD_STILL_OUTDATED)
        driver_report_notice(TOPIC_OUTDATED, NOTICE_WARNING,
                             "the DRBD peer is outdated, and cannot take over before a resync: see "
                             "`drbdadm status %s`",
                             shell_word(action_parameter(in, "drbd_resource")).text);
    return DRIVER_DONE;
}

/* Get the time after the lease by which every resource of this node is stopped or killed. */
static uint64_t longest_budget_ms(struct driver *d)
{
    const struct cluster_view v = cluster_view_get(VIEW_WITH_RESOURCES, &d->call);
    uint64_t longest_ms = d->budget_ms;

    for (uint32_t i = 0; i < v.resources->len; i++) {
        const struct value *r = &v.resources->items[i];

        if (name_equal(cluster_view_text(r, "node"), d->node) &&
            value_number(r, "budget_ms") > longest_ms)
            longest_ms = value_number(r, "budget_ms");
    }
    return longest_ms;
}

/* With the disk detached first, DRBD treats this node as a crashed primary, and not as one half of
 * a split brain. A frozen write that has reached the local disk still completes with success. So
 * this waits until no process or floating IP is left that could acknowledge it. A server in the
 * kernel still can, at the node's own address. */
void drbd_release_frozen(const struct instance *in)
{
    static const char script[] =
        DRBDADM "disconnect --force \"$DRBD_RESOURCE\"\n" DRBDADM
                "detach --force \"$DRBD_RESOURCE\" && " DRBDADM "resume-io \"$DRBD_RESOURCE\"";
    uint64_t end_ms = holds_lease_end_ms(in->d->holds);

    if (!is_drbd_copy(in) || !is_frozen(in))
        return;
    if (end_ms == 0)
        run_command(in, "drbd-resume");
    else if (clock_boot_ms() >= end_ms + longest_budget_ms(in->d) + KILL_MS &&
             run_script(in, script) == 0)
        driver_log("detached DRBD's disk to fail its frozen writes: the lease has expired");
}
