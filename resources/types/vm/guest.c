#include "resources/types/vm/guest.h"

#include <errno.h>
#include <inttypes.h>
#include <libvirt/libvirt-qemu.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/file.h"
#include "base/format/xml.h"
#include "base/memory.h"
#include "base/text.h"
#include "resources/driver/claim.h"
#include "resources/schema/given_vm.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/watch.h"

#define UNDO_PREFIX ": the start of guest " /* Precedes the guest's name in the cleanup record. */

enum { WAKE_MS = 5000, WAKE_STEP_MS = 20, UUID_DIGITS = 32 };

static void start_watching_guest(struct guest *g)
{
    struct driver *d = g->driver;
    bool heartbeat = driver_number(d, "CheckHeartbeat") != 0;

    g->name = g->qemu.name;
    watch_guest(g->qemu.uuid, heartbeat ? driver_number(d, "HeartbeatTimeout") : 0);
    driver_watch_fd(g->qemu.fd);
    driver_report_pid(g->qemu.hold.process.pid);
}

void guest_init(struct guest *g, struct driver *d)
{
    const char *uri = guest_expand_uri(driver_text(d, "Uri"), d->node, "", &d->arena);
    bool is_local = given_check_local_uri(uri, &d->arena) == NULL;
    struct hold hold;

    *g = (struct guest){.driver = d, .uri = is_local ? uri : NULL, .qemu.fd = -1};
    g->is_from_file = driver_text(d, "Domain")[0] == '/';
    g->files = (enum guest_files)value_number(d->question, "guest_files");
    VALUE_EACH (path, d->state_paths)
        if (text_starts_with(path->str, GUEST_DIRECTORY_PREFIX))
            g->directory = path->str;
    if (g->uri == NULL)
        return;
    driver_watch_fd(watch_start(g->uri));
    if (holds_find(d->holds, HOLD_PROCESS, &hold) && qemu_open(&hold, &g->qemu)) {
        start_watching_guest(g);
        guest_lock_name(g);
    } else if (holds_find(d->holds, HOLD_UNDO, &hold)) {
        g->name = arena_printf(&d->arena, "%s", hold.path + strlen(UNDO_PREFIX));
    }
}

bool guest_lock_name(struct guest *g)
{
    g->is_claimed =
        g->is_claimed || claim_try_lock(arena_printf(&g->driver->call, "guest %s", g->name));
    return g->is_claimed;
}

void guest_release_handles(struct guest *g)
{
    if (g->domain != NULL)
        virDomainFree(g->domain);
    if (g->connection != NULL)
        virConnectClose(g->connection);
    g->domain = NULL;
    g->connection = NULL;
}

enum driver_outcome guest_record_process(struct guest *g, struct qemu *q)
{
    if (!holds_add(g->driver->holds, &q->hold)) {
        int error = errno;

        qemu_close(q);
        return driver_fail_to_hold(error);
    }
    driver_unwatch_fd(g->qemu.fd);
    qemu_close(&g->qemu);
    g->qemu = *q;
    start_watching_guest(g);
    return DRIVER_DONE;
}

bool guest_kill_process(const struct guest *g)
{
    struct qemu q;
    bool is_gone = qemu_find(g->uri, g->name, &q) != QEMU_FOUND || qemu_terminate(&q);

    qemu_close(&q);
    return is_gone;
}

bool guest_add_undo_record(const struct guest *g, enum undo_kind kind)
{
    struct hold undo = {.kind = HOLD_UNDO};

    undo.undo.limit_ms = UNDO_LIMIT_MS;
    undo.undo.note = kind;
    snprintf(undo.path, sizeof undo.path, UNDO_PREFIX "%s", g->name);
    return holds_add(g->driver->holds, &undo);
}

struct state guest_state_in(const struct guest *g, const char *state_path)
{
    struct driver *d = g->driver;
    struct state s = {.dir = state_path, .guest = g->name, .token = d->token, .arena = &d->call};

    if (g->directory != nullptr && state_path[0] == '/') {
        s.dir = arena_printf(s.arena, "%s/%s", state_path, g->directory);
        s.guest = "guest";
    }
    return s;
}

struct state guest_state_dir(const struct guest *g, const struct value *properties)
{
    struct driver *d = g->driver;

    return guest_state_in(g, type_get_text(d->type, properties, "StatePath", &d->call));
}

bool guest_create_directory(const struct guest *g, const struct value *properties)
{
    const struct state s = guest_state_dir(g, properties);

    if (g->directory == nullptr || s.dir[0] != '/')
        return true;
    driver_progress(CONNECTION_CALL_MS, "the directory %s", s.dir);
    return mkdir(s.dir, 0711) == 0 ? file_sync(arena_printf(s.arena, "%s/..", s.dir))
                                   : errno == EEXIST;
}

/* -------------------------------------------------- the cluster's definition */

void guest_set_held(struct guest *g, uint64_t version, const char *xml)
{
    free(g->held_xml);
    g->held_xml = xstrdup(xml);
    g->held_version = version;
}

void guest_read_held(struct guest *g)
{
    const struct held_answer answer = held_query_replica(g->driver->id, &g->driver->call);

    if (answer.code == 0)
        g->files = answer.held.files;
    if (answer.code == 0 && answer.held.version > g->held_version)
        guest_set_held(g, answer.held.version, answer.held.xml);
}

bool guest_is_held(struct guest *g)
{
    guest_read_held(g);
    return g->held_version != 0;
}

struct sync guest_prepare_sync(const struct guest *g)
{
    struct driver *d = g->driver;

    return (struct sync){.connection = g->connection,
                         .dir = d->dir,
                         .node = d->node,
                         .resource = d->id,
                         .arena = &d->call};
}

/* ------------------------------------------------------------------ its name */

static enum driver_outcome read_name_from_xml(struct guest *g, const char *path)
{
    const char *text = file_read(path, &g->driver->call), *error = NULL, *name;

    if (text == NULL)
        return driver_set_answer(DRIVER_NOT_HERE, error_from_errno(errno),
                                 "cannot read %s: %s; each node needs the file that Domain names",
                                 path, strerror(errno));
    name = xml_text(xml_find(xml_parse(text, &g->driver->call, &error), "name"));
    if (error != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA, "%s, %s", path, error);
    if (name[0] == '\0' || strchr(name, '/') != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA,
                                 "%s gives the domain no valid <name>", path);
    g->name = arena_printf(&g->driver->arena, "%s", name);
    return DRIVER_DONE;
}

static bool is_uuid(const char *text)
{
    size_t digits = 0;

    for (const char *at = text; *at != '\0'; at++)
        digits += *at != '-';
    return digits == UUID_DIGITS && text[strspn(text, "0123456789abcdefABCDEF-")] == '\0';
}

enum driver_outcome guest_resolve_name(struct guest *g)
{
    struct driver *d = g->driver;
    const char *given = type_get_text(d->type, d->properties, "Domain", &d->arena);
    char error[CONNECTION_ERROR_BYTES];

    if (g->name != NULL)
        return DRIVER_DONE;
    if (given[0] == '/')
        return read_name_from_xml(g, given);
    if (given_check_domain(given, &d->call) != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "Domain must be a name, a UUID or an absolute path, not %s",
                                 given);
    if (is_uuid(given) && !guest_look_up(g, error))
        return driver_fail(ERROR_SERVICE_NOT_ACTIVE, "%s; start or restart libvirtd", error);
    g->name =
        g->domain != NULL ? arena_printf(&d->arena, "%s", virDomainGetName(g->domain)) : given;
    return DRIVER_DONE;
}

/* ------------------------------------------------------------------- libvirt */

bool guest_look_up(struct guest *g, char error[CONNECTION_ERROR_BYTES])
{
    guest_release_handles(g);
    driver_progress(CONNECTION_WAIT_MS + CONNECTION_CALL_MS, "libvirtd at %s", g->uri);
    g->connection = connection_get(CONNECTION_WAIT_MS);
    if (g->connection == NULL) {
        connection_get_error(error);
        return false;
    }
    if (g->name != NULL)
        g->domain = virDomainLookupByName(g->connection, g->name);
    else
        g->domain = virDomainLookupByUUIDString(g->connection, driver_text(g->driver, "Domain"));
    if (g->domain != NULL || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN)
        return true;
    snprintf(error, CONNECTION_ERROR_BYTES, "libvirtd: %s", virGetLastErrorMessage());
    return false;
}

int guest_state(const struct guest *g, int *ret_reason)
{
    int state;

    if (g->domain != NULL && virDomainGetState(g->domain, &state, ret_reason, 0) == 0)
        return state;
    if (ret_reason != NULL)
        *ret_reason = 0;
    return g->domain == NULL || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? VIR_DOMAIN_SHUTOFF
                                                                           : VIR_DOMAIN_NOSTATE;
}

enum driver_outcome guest_fail_undefined(const struct guest *g)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_NOT_FOUND,
        "libvirt on this node has no domain %s; define it with virsh define, or "
        "give Domain the path of an XML file",
        g->name);
}

void guest_wake_from_sleep(const struct guest *g)
{
    if (guest_state(g, NULL) != VIR_DOMAIN_PMSUSPENDED || virDomainPMWakeup(g->domain, 0) != 0)
        return;
    driver_log("woke the guest, which was asleep");
    for (int waited_ms = 0; waited_ms < WAKE_MS && guest_state(g, NULL) == VIR_DOMAIN_PMSUSPENDED;
         waited_ms += WAKE_STEP_MS)
        poll(NULL, 0, WAKE_STEP_MS);
}

/* Find libvirtd through driver.pid, which it locks beside the PID files of its guests. */
const char *guest_libvirt_root(const char *uri, struct arena *a)
{
    struct stat ours, theirs;
    struct qemu daemon;
    const char *root;

    if (qemu_find(uri, "driver", &daemon) != QEMU_FOUND)
        return "";
    root = arena_printf(a, "/proc/%d/root", (int)daemon.hold.process.pid);
    qemu_close(&daemon);
    if (stat(arena_printf(a, "%s/var/lib/libvirt", root), &theirs) != 0 ||
        (stat("/var/lib/libvirt", &ours) == 0 && ours.st_dev == theirs.st_dev &&
         ours.st_ino == theirs.st_ino))
        return "";
    return root;
}

static const char *format_migration_id_xml(const struct guest *g, uint64_t ticket)
{
    return arena_printf(&g->driver->call, "<ticket>%" PRIu64 "</ticket>", ticket);
}

bool guest_set_migration_id(const struct guest *g, uint64_t ticket)
{
    return virDomainSetMetadata(g->domain, VIR_DOMAIN_METADATA_ELEMENT,
                                format_migration_id_xml(g, ticket), "holdfast", TICKET_NAMESPACE,
                                VIR_DOMAIN_AFFECT_LIVE) == 0;
}

bool guest_has_migration_id(const struct guest *g, uint64_t ticket)
{
    char *element = virDomainGetMetadata(g->domain, VIR_DOMAIN_METADATA_ELEMENT, TICKET_NAMESPACE,
                                         VIR_DOMAIN_AFFECT_LIVE);
    bool has = element != NULL && strstr(element, format_migration_id_xml(g, ticket)) != NULL;

    free(element);
    return has;
}

/* qemu takes over the disks of a migrated guest only when the guest is resumed. Before version 10,
 * it aborts if it is to save a guest without having them, and it has no command to take them. But
 * it takes a disk that is to be exported, even if the export then fails because no NBD server runs.
 * If none of this works, the save is still the best chance for the guest's memory. */
void guest_activate_disks(const struct guest *g)
{
    static const char key[] = "\"node-name\":\"";
    char *nodes = NULL;

    if (virDomainQemuMonitorCommand(g->domain, "{\"execute\":\"query-named-block-nodes\"}", &nodes,
                                    0) != 0)
        return;
    for (const char *at = nodes; (at = strstr(at, key)) != NULL;) {
        const char *command;
        char *answer = NULL;

        at += strlen(key);
        command = arena_printf(&g->driver->call,
                               "{\"execute\":\"block-export-add\",\"arguments\":{\"type\":\"nbd\","
                               "\"id\":\"holdfast\",\"node-name\":\"%.*s\"}}",
                               (int)strcspn(at, "\""), at);
        virDomainQemuMonitorCommand(g->domain, command, &answer, 0);
        free(answer);
    }
    free(nodes);
}
