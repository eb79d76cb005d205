#include "resources/types/ocf/drbd/drbd.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/file.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/drbd/clients.h"
#include "resources/drbd/frozen_writes.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/program.h"
#include "resources/guardian/orphans.h"
#include "resources/os/selinux.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/roles.h"
#include "resources/types/ocf/tool_call.h"

#define STATE "drbdsetup events2 --now \"$DRBD_RESOURCE\" | "
#define IS_DRBD_9 STATE "grep ' conn-name:' | grep -qv ' conn-name:peer '"
/* A primary that has crashed still shows as connected for ten seconds. */
#define HAS_ALL_PEERS                                  \
    "peers=$(" STATE "grep '^exists connection ') && " \
    "! echo \"$peers\" | grep -qv ' connection:Connected role:Secondary'"
#define HAS_FAILED_PEER_DISK \
    STATE "grep -E ' peer-disk:(Diskless|Failed)' | grep -qv ' peer-client:yes'"

enum { TOPIC_CONFIGURATION, TOPIC_STATE };
enum { PROGRAM_MS = 20000 };

static bool is_drbd_clone_instance(const struct instance *in)
{
    return getenv(COPY_VARIABLE) != NULL && strcmp(in->agent.name, "drbd") == 0;
}

static const char *path_with_sbin(struct arena *a)
{
    return arena_printf(a, "PATH=%s:/usr/sbin:/sbin", either(getenv("PATH"), "/usr/bin"));
}

const char *drbd_handler_env_path(const char *drbd_resource, struct arena *a)
{
    const char *dir = make_run_dir("ocf-drbd", a);

    if (dir == NULL)
        return NULL;
    return arena_printf(a, "%s/%016" PRIx64, dir,
                        digest_bytes(drbd_resource, strlen(drbd_resource)));
}

enum driver_outcome drbd_save_handler_env(const struct instance *in)
{
    static const char *const names[] = {DAEMON_SOCKET_VARIABLE, HOLDS_VARIABLE,
                                        COPY_VARIABLE,          ORPHANS_VARIABLE,
                                        "HOLDFAST_NODE",        "HOLDFAST_RESOURCE"};
    struct arena *a = &in->d->call;
    const char *path, *text = path_with_sbin(a);

    if (!is_drbd_clone_instance(in))
        return DRIVER_DONE;
    for (unsigned i = 0; i < COUNT(names); i++)
        text = arena_printf(a, "%s\n%s=%s", text, names[i], tool_getenv(names[i]));
    path = drbd_handler_env_path(get_agent_parameter(in, "drbd_resource"), a);
    if (path != NULL && file_replace(path, text, strlen(text), (struct file_options){0}))
        return DRIVER_DONE;
    return driver_fail(error_from_errno(errno), "cannot write the file for DRBD's handlers: %s",
                       strerror(errno));
}

static struct program_result run_with_drbd_env(const struct instance *in, const char *const *argv)
{
    struct arena *a = &in->d->call;
    const char *const environment[] = {
        arena_printf(a, "DRBD_RESOURCE=%s", get_agent_parameter(in, "drbd_resource")),
        arena_printf(a, "DRBDCONF=%s", get_agent_parameter(in, "drbdconf")), path_with_sbin(a),
        NULL};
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
    return run_with_drbd_env(in, (const char *const[]){"/bin/sh", "-c", script, NULL}).status;
}

static struct program_result run_drbd_handler(const struct instance *in, const char *command)
{
    return run_with_drbd_env(in, (const char *const[]){"/proc/self/exe", command, NULL});
}

/* Return whether DRBD has suspended I/O for a reason that matches the extended regex `causes`. */
static bool io_is_suspended_by(const struct instance *in, const char *causes)
{
    return run_script(in, arena_printf(&in->d->call, STATE "grep -Eq ' suspended:[a-z,-]*(%s)'",
                                       causes)) == 0;
}

static const char *describe_handler_failure(const struct instance *in,
                                            const struct program_result *r)
{
    struct arena *a = &in->d->call;
    const char *prefix =
        arena_printf(a, DRBD_LOG_NAME ": %s: ", get_agent_parameter(in, "drbd_resource"));
    const char *why = program_last_line(r, prefix, a);

    return *why != '\0' ? why : program_describe_result(r, a);
}

/* Get the path of the list of blocked clients (drbd/clients.h); "" if it has no directory. */
static const char *blocked_clients_path(const struct instance *in)
{
    const char *path =
        drbd_handler_env_path(get_agent_parameter(in, "drbd_resource"), &in->d->call);

    return path != NULL ? arena_printf(&in->d->call, "%s.blocked", path) : "";
}

static enum driver_outcome resume_suspended_writes(const struct instance *in)
{
    if (!io_is_suspended_by(in, "fencing"))
        return DRIVER_DONE;
    const struct program_result r = run_drbd_handler(in, "drbd-resume");

    /* Do not fail on a timeout: it means lost quorum, and lease expiry will stop the resource. */
    if (r.status == 0 || r.timed_out || holds_lease_expiry_ms(in->d->holds) != 0 ||
        !io_is_suspended_by(in, "fencing"))
        return DRIVER_DONE;
    return driver_fail(ERROR_RESOURCE_FAILED,
                       "DRBD has lost its peer, and its writes stay frozen: %s. See `drbdadm "
                       "status %s`, and reconnect the peer",
                       describe_handler_failure(in, &r),
                       shell_word(get_agent_parameter(in, "drbd_resource")).text);
}

/* Get what DRBD's own settings lack; NULL if they are right, or cannot be read. */
static const char *find_missing_drbd_setting(const struct instance *in)
{
    /* DRBD 9 has a fencing policy per connection; a diskless tiebreaker needs none. */
    static const char script[] =
        "live=$(drbdsetup show \"$DRBD_RESOURCE\") || exit 1\n"
        "case $(" DRBDADM "-d fence-peer \"$DRBD_RESOURCE\" 2>&1) in\n"
        "*/drbd-fence-peer*) ;; *) exit 100; esac\n"
        "case $live in *resource-and-stonith*) ;; *) exit 101; esac\n"
        "! echo \"$live\" | tr -d '\\n' | sed 's/connection *{/\\n/g' | sed 1d |\n"
        "grep -qv -e resource-and-stonith -e 'bitmap[[:space:]]*no;' || exit 101\n"
        "! echo \"$live\" | grep -q 'protocol[[:space:]]*[AB];' || exit 102";
    static const char *const lacks[] = {"Holdfast's drbd-fence-peer as its fence-peer handler",
                                        "`fencing resource-and-stonith`", "`protocol C`"};
    unsigned lack = (unsigned)(run_script(in, script) - 100);

    return lack < COUNT(lacks) ? lacks[lack] : NULL;
}

bool drbd_fences_itself(const struct instance *in)
{
    return is_drbd_clone_instance(in) && find_missing_drbd_setting(in) == NULL;
}

enum driver_outcome drbd_check_promotion(const struct instance *in)
{
    if (!is_drbd_clone_instance(in) || in->d->disk.fencing == DISK_FENCING_NONE ||
        in->d->copy.keeps_role || run_script(in, HAS_ALL_PEERS) == 0)
        return DRIVER_DONE;
    const char *missing = find_missing_drbd_setting(in);

    if (missing == nullptr)
        return DRIVER_DONE;
    return driver_fail(
        ERROR_RESOURCE_FAILED,
        "this disk may lack acknowledged writes, because DRBD has lost its peer, and "
        "does not have %s: reconnect the peer, or accept the loss with "
        "DiskFencing=none and a restart of this copy",
        missing);
}

/* Return whether DRBD 8.4 has a server in the kernel that drbd/clients.h cannot block. */
static bool has_unblockable_server(const struct instance *in)
{
    static const char script[] =
        "{ cat /proc/fs/nfsd/portlist; cd /sys/kernel/config || exit\n"
        "ls -d target/*/*/tpgt_*/lun/* | grep -v -e ^target/iscsi/ -e ^target/loopback/ "
        "-e ^target/vhost/\n"
        "ls -d target/iscsi/*/tpgt_*/np/*\n"
        "for port in nvmet/ports/*; do\n"
        "[ ! -d $port ] || echo $(cat $port/addr_trtype $port/addr_trsvcid); done\n"
        "} 2>/dev/null | grep -Eqv '^tcp (2049|4420)$|:3260$' && ! " IS_DRBD_9;

    /* Skip the script while I/O is frozen: reading the ports of a hung NFS server would block. */
    return !io_is_suspended_by(in, "fencing") && run_script(in, script) == 0;
}

static const char *find_config_error(const struct instance *in)
{
    const char *missing = find_missing_drbd_setting(in);

    if (missing != NULL)
        return arena_printf(
            &in->d->call, "%s: configure the DRBD resource %s with %s (docs/how-to/nfs-on-drbd.md)",
            in->d->disk.fencing == DISK_FENCING_NONE ? "a failover can lose acknowledged writes"
                                                     : "no copy is promoted without its peer",
            get_agent_parameter(in, "drbd_resource"), missing);
    if (selinux_blocks_drbd_handlers())
        return "SELinux keeps DRBD from running Holdfast's handlers, so this node could not be "
               "promoted in a failover: run `" SELINUX_DRBD_REMEDY "`";
    if (resource_is_promoted(in) && has_unblockable_server(in))
        return "if this node is cut off, its NFS server or storage target can acknowledge writes "
               "that DRBD 8.4 discards: serve only TCP at the standard port, or use DRBD 9";
    return "";
}

/* Warn of lost DRBD quorum or outdated peers. `unfencing`: drbd_unfence_peer()'s exit status. */
static void report_replication_warnings(const struct instance *in, int unfencing)
{
    const char *blocked = drbd_clients_unblock(blocked_clients_path(in), &in->d->call);
    const char *name = get_agent_parameter(in, "drbd_resource");

    if (resource_is_promoted(in) && io_is_suspended_by(in, "quorum"))
        driver_report_notice(TOPIC_STATE, NOTICE_WARNING,
                             "DRBD has lost its own quorum, and its writes are frozen: see "
                             "`drbdadm status %s`, and reconnect a peer",
                             shell_word(name).text);
    else if (unfencing == DRBD_STILL_OUTDATED)
        driver_report_notice(TOPIC_STATE, NOTICE_WARNING,
                             "the DRBD peer is outdated, and cannot take over before a resync: see "
                             "`drbdadm status %s`%s%s",
                             shell_word(name).text, blocked != NULL ? "; " : "",
                             either(blocked, ""));
    else if (unfencing == 0)
        driver_report_notice(TOPIC_STATE, NOTICE_WARNING, "%s", either(blocked, ""));
}

enum driver_outcome drbd_check(const struct instance *in, bool thorough)
{
    static bool is_checked; /* DRBD's settings were checked; one resource per driver process. */

    if (!is_drbd_clone_instance(in))
        return DRIVER_DONE;
    if (resume_suspended_writes(in) != DRIVER_DONE)
        return DRIVER_FAILED;
    if (run_script(in, HAS_FAILED_PEER_DISK) == 0)
        run_drbd_handler(in, "drbd-fence-failed-disks");
    if (thorough || !is_checked)
        driver_report_notice(TOPIC_CONFIGURATION, NOTICE_WARNING, "%s", find_config_error(in));
    is_checked = true;
    report_replication_warnings(in, run_drbd_handler(in, "drbd-unfence-peer").status);
    return DRIVER_DONE;
}

enum driver_outcome drbd_complete_promotion(const struct instance *in)
{
    if (!is_drbd_clone_instance(in))
        return DRIVER_DONE;
    const struct program_result r = run_drbd_handler(in, "drbd-fence-stale-peers");

    if (r.status == 0)
        return DRIVER_DONE;
    return driver_fail(ERROR_RESOURCE_FAILED, "cannot fence the DRBD peers that are behind: %s",
                       describe_handler_failure(in, &r));
}

/* Get how long after lease expiry every resource of this node is stopped or killed. */
static uint64_t longest_stop_budget_ms(struct driver *d)
{
    const struct cluster_view v = cluster_view_get(VIEW_WITH_RESOURCES, &d->call);
    uint64_t longest_ms = d->budget_ms;

    VALUE_EACH (r, v.resources) {
        if (name_equal(value_text(r, "node"), d->node) && value_number(r, "budget_ms") > longest_ms)
            longest_ms = value_number(r, "budget_ms");
    }
    return longest_ms;
}

/* A forced demotion fails all frozen writes, but only DRBD 9.1.7 and later have it. */
static void discard_frozen_writes(const struct instance *in)
{
    static const char script[] = IS_DRBD_9
        " && " DRBDADM "secondary --force \"$DRBD_RESOURCE\"\n" DRBDADM
        "disconnect --force \"$DRBD_RESOURCE\"\n" DRBD_DISCARD_FROZEN_WRITES(DRBDADM,
                                                                             "\"$DRBD_RESOURCE\"");

    if (drbd_prepare_to_discard_writes(blocked_clients_path(in)) && run_script(in, script) == 0)
        driver_log("detached DRBD's disk to fail its frozen writes: the lease has expired");
}

/* Writes are discarded only once no process or floating IP is left that could acknowledge them. */
void drbd_release_frozen_writes(const struct instance *in)
{
    uint64_t end_ms = holds_lease_expiry_ms(in->d->holds);

    if (!is_drbd_clone_instance(in) ||
        !io_is_suspended_by(in, end_ms == 0 ? "fencing" : "fencing|quorum"))
        return;
    if (end_ms == 0)
        run_drbd_handler(in, "drbd-resume");
    else if (drbd_writers_are_dead(end_ms, longest_stop_budget_ms(in->d)))
        discard_frozen_writes(in);
}
