/* The directory definitions/RESOURCE-ID, below the node's own, is the lock, and has these files:
 *
 *   base          "VERSION HAS-LISTS", a newline, and the copy's XML when it last agreed with that
 *                 version. The XML is empty during a define, which is then repeated.
 *   lost-edit.xml the last edit that was set aside
 *   replaced.xml  the last copy that libvirt had without a base: from before the hand-over, or
 *                 defined by hand on a node that is not the owner */
#include "resources/types/vm/held/sync.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/driver.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/file.h"

#define BASE_FILE "base"
#define LOST_EDIT_FILE "lost-edit.xml"
#define REPLACED_FILE "replaced.xml"

static bool fail(struct sync *s, uint32_t code, const char *problem)
{
    s->code = code;
    s->problem = problem;
    return false;
}

static bool fail_in_libvirt(struct sync *s, const char *doing)
{
    return fail(s, ERROR_RESOURCE_FAILED,
                arena_printf(s->arena, "libvirt on %s cannot %s: %s", s->node, doing,
                             quote_private(virGetLastErrorMessage(), s->arena)));
}

static bool fail_to_write(struct sync *s, const char *path)
{
    return fail(s, error_from_errno(errno),
                arena_printf(s->arena, "cannot write %s: %s", path, strerror(errno)));
}

static bool is_defined_here(const struct sync *s)
{
    return strcmp(s->held.defined_on, s->node) == 0;
}

static const char *held_element(const struct sync *s, const char *name)
{
    return xml_text(xml_find(xml_parse(s->held.xml, s->arena, NULL), name));
}

/* ------------------------------------------------------------------ the base */

static const char *format_path(const char *dir, uint64_t resource, const char *file,
                               struct arena *a)
{
    return arena_printf(a, "%s/definitions/%" PRIu64 "/%s", dir, resource, file);
}

static const char *path_of(const struct sync *s, const char *file)
{
    return format_path(s->dir, s->resource, file, s->arena);
}

static void read_base(struct sync *s)
{
    const char *text = file_read(path_of(s, BASE_FILE), s->arena);
    char *at;

    if (text == NULL || strchr(text, '\n') == NULL)
        return;
    s->base_version = strtoull(text, &at, 10);
    s->has_lists = strtoul(at, NULL, 10) != 0;
    s->base = strchr(text, '\n') + 1;
}

static bool write_base(struct sync *s, uint64_t version, const char *xml)
{
    if (!file_write(path_of(s, BASE_FILE),
                    arena_printf(s->arena, "%" PRIu64 " %d\n%s", version, s->has_lists, xml)))
        return fail_to_write(s, path_of(s, BASE_FILE));
    s->base_version = version;
    s->base = xml;
    return true;
}

void sync_note_lists(struct sync *s)
{
    if (s->has_lists || s->copy == NULL || s->base_version == 0)
        return;
    s->has_lists = true;
    write_base(s, s->base_version, s->base);
}

void sync_forget(struct sync *s)
{
    unlink(path_of(s, BASE_FILE));
    rmdir(path_of(s, ""));
    s->base_version = 0;
    s->base = "";
    s->has_lists = false;
}

/* ------------------------------------------------------------------ the copy */

static void release_copy(struct sync *s)
{
    if (s->domain != NULL)
        virDomainFree(s->domain);
    s->domain = NULL;
    s->copy = NULL;
}

/* Look by UUID: a domain that has only the same name is somebody else's. */
static bool read_copy(struct sync *s)
{
    release_copy(s);
    s->domain = virDomainLookupByUUIDString(s->connection, held_element(s, "uuid"));
    int is_persistent = s->domain != NULL ? virDomainIsPersistent(s->domain) : -1;
    char *xml =
        is_persistent == 1
            ? virDomainGetXMLDesc(s->domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE)
            : NULL;

    if (xml != NULL) {
        s->copy = arena_printf(s->arena, "%s", xml);
        free(xml);
        return true;
    }
    bool is_missing = is_persistent == 0 || virGetLastErrorCode() == VIR_ERR_NO_DOMAIN;

    if (!is_missing)
        fail_in_libvirt(s, "read the guest's definition");
    release_copy(s);
    s->has_lists &= !is_missing;
    return is_missing;
}

static bool define_copy(struct sync *s, const char *xml)
{
    virDomainPtr defined = virDomainDefineXML(s->connection, xml);

    if (defined == NULL)
        return fail_in_libvirt(s, "define the guest");
    virDomainFree(defined);
    return read_copy(s) &&
           (s->copy != NULL || fail(s, ERROR_BUSY, "another program has undefined the guest"));
}

/* The disks and firmware files stay. StatePath has the lists of snapshots and checkpoints. */
static bool undefine_copy(struct sync *s)
{
    if (virDomainUndefineFlags(
            s->domain, VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
                           VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA |
                           VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM) != 0)
        return fail_in_libvirt(s, "undefine its copy of the guest");
    release_copy(s);
    s->has_lists = false;
    return true;
}

/* After another program's start has failed early (see launch.c), libvirt accepts a definition, but
 * keeps the former one. The guest then has two different texts, although it is off. */
static bool define_was_ignored(const struct sync *s)
{
    char *xml = virDomainGetXMLDesc(s->domain, VIR_DOMAIN_XML_SECURE);
    bool differs = xml != NULL && strcmp(xml, s->copy) != 0;

    free(xml);
    return differs && virDomainIsActive(s->domain) == 0;
}

static bool replace_copy(struct sync *s, const char *xml)
{
    return define_copy(s, xml) &&
           (!define_was_ignored(s) || (undefine_copy(s) && define_copy(s, xml)));
}

/* A copy is also newer than the cluster's version after the cluster was restored from a backup. */
static bool copy_is_edited(const struct sync *s)
{
    return s->copy != NULL && s->base[0] != '\0' &&
           (strcmp(s->copy, s->base) != 0 || s->base_version > s->held.version);
}

static bool copy_is_up_to_date(const struct sync *s)
{
    return s->copy != NULL && s->base_version == s->held.version && strcmp(s->copy, s->base) == 0;
}

const char *sync_definition(const struct sync *s)
{
    return copy_is_up_to_date(s) ? s->copy : s->held.xml;
}

/* ---------------------------------------------------------- opening and closing */

static bool lock_directory(struct sync *s)
{
    const char *path = path_of(s, "");

    mkdir(arena_printf(s->arena, "%s/definitions", s->dir), 0700);
    mkdir(path, 0700);
    s->lock_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->lock_fd < 0)
        return fail_to_write(s, path);
    return flock(s->lock_fd, LOCK_EX | LOCK_NB) == 0 ||
           fail(s, ERROR_BUSY, "another process of Holdfast is updating the guest's definition");
}

static bool take_answer(struct sync *s, struct held_answer answer)
{
    if (answer.code == 0) {
        s->held = answer.held;
        return true;
    }
    s->awaits_cluster = true;
    s->has_edit = copy_is_edited(s);
    if (s->has_edit)
        return fail(s, answer.code,
                    arena_printf(s->arena,
                                 "an edit of the guest's definition is only on %s so far: %s",
                                 s->node, answer.message));
    return fail(s, answer.code,
                arena_printf(s->arena, "cannot get the guest's definition from the cluster: %s",
                             answer.message));
}

static bool has_nothing_to_do(const struct sync *s)
{
    if (strcmp(s->held.owner, s->node) == 0)
        return is_defined_here(s) && copy_is_up_to_date(s);
    return !is_defined_here(s) && s->copy == NULL && s->base_version == 0;
}

/* A replica that replays its log shows old states, so it may only tell that nothing is to do. */
bool sync_open(struct sync *s)
{
    s->lock_fd = -1;
    s->problem = s->base = "";
    if (!take_answer(s, held_query_replica(s->resource, s->arena)))
        return false;
    if (s->held.version == 0 && access(path_of(s, BASE_FILE), F_OK) != 0)
        return true;
    if (!lock_directory(s))
        return false;
    read_base(s);
    if (s->held.version != 0 && !read_copy(s))
        return false;
    if (s->held.version != 0 && has_nothing_to_do(s))
        return true;
    if (!take_answer(s, held_query_cluster(s->resource, s->arena)))
        return false;
    if (s->held.version != 0)
        return read_copy(s);
    sync_forget(s);
    return true;
}

void sync_close(struct sync *s)
{
    release_copy(s);
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    s->lock_fd = -1;
}

/* -------------------------------------------------------------------- edits */

const char *sync_describe_lost_edit(const char *dir, uint64_t resource, struct arena *a)
{
    const char *path = format_path(dir, resource, LOST_EDIT_FILE, a);

    if (access(path, F_OK) != 0)
        return NULL;
    return arena_printf(a,
                        "an edit of the guest in libvirt did not become the cluster's version, and "
                        "was undone; it is kept in %s: make the edit again, and remove that file",
                        path);
}

static bool set_edit_aside(struct sync *s, const char *why)
{
    if (!file_write(path_of(s, LOST_EDIT_FILE), s->copy))
        return fail_to_write(s, path_of(s, LOST_EDIT_FILE));
    driver_log("set an edit of the guest's definition aside as %s: %s", path_of(s, LOST_EDIT_FILE),
               why);
    return write_base(s, s->base_version, "");
}

static bool is_rejection(uint32_t code)
{
    return code == ERROR_ALREADY_EXISTS || code == ERROR_INVALID_PARAMETER ||
           code == ERROR_RESOURCE_ONLINE || code == ERROR_INVALID_STATE;
}

/* A copy without a base may be the only record of a device, and is about to be replaced or
 * undefined. It raises no warning, since a hand-over finds such a copy on most nodes. */
static bool keep_copy_without_base(struct sync *s)
{
    const char *path = path_of(s, REPLACED_FILE);

    if (s->copy == NULL || access(path_of(s, BASE_FILE), F_OK) == 0 ||
        strcmp(s->copy, s->held.xml) == 0)
        return true;
    return file_write(path, s->copy) || fail_to_write(s, path);
}

bool sync_hand_in(struct sync *s, bool drops_rejected)
{
    if (!copy_is_edited(s))
        return keep_copy_without_base(s);
    if (!is_defined_here(s))
        return set_edit_aside(s, "the guest had left this node");
    uint64_t base = s->base_version < s->held.version ? s->base_version : s->held.version;
    const struct held_answer answer = held_hand_in(s->resource, base, s->copy, s->arena);

    if (answer.code == ERROR_NOT_OWNER || answer.code == ERROR_REVISION_MISMATCH ||
        (drops_rejected && is_rejection(answer.code)))
        return set_edit_aside(s, answer.message) &&
               take_answer(s, held_query_cluster(s->resource, s->arena));
    if (is_rejection(answer.code))
        return fail(s, answer.code,
                    arena_printf(s->arena,
                                 "the cluster refuses an edit of the guest's definition on %s, so "
                                 "correct that edit: %s",
                                 s->node, answer.message));
    if (answer.code != 0)
        return take_answer(s, answer);
    driver_log("libvirt's edit of the guest is now version %" PRIu64 " of its definition",
               answer.held.version);
    s->held.version = answer.held.version;
    s->held.xml = s->copy;
    return write_base(s, s->held.version, s->copy);
}

bool sync_hand_in_device_changes(struct sync *s, struct devices *d)
{
    const char *changes;

    d->definition = xml_parse(s->copy, d->record->arena, NULL);
    const struct xml *changed = devices_apply_to_definition(d, &changes);

    if (changes[0] != '\0') {
        driver_log("adding changes of the running guest to its definition: %s", changes);
        if (!replace_copy(s, xml_print(changed)) || !sync_hand_in(s, false))
            return false;
        if (!copy_is_up_to_date(s))
            return fail(s, ERROR_BUSY, "the guest's definition has just changed");
        d->definition = xml_parse(s->copy, d->record->arena, NULL);
    }
    d->held_version = s->held.version;
    devices_forget_changes(d);
    return true;
}

/* ---------------------------------------------------------- coming and going */

bool sync_claim(struct sync *s, enum held_claim how)
{
    if (is_defined_here(s))
        return true;
    /* A copy from an earlier time as the owner is out of date, and so are its lists. */
    s->has_lists = false;
    return (s->base_version == 0 || write_base(s, 0, "")) &&
           take_answer(s, held_claim(s->resource, how, s->arena));
}

bool sync_define(struct sync *s)
{
    const uint64_t former_version = s->base_version;
    const char *former = s->base;

    if (copy_is_up_to_date(s))
        return true;
    /* libvirt refuses a definition with another name than its UUID has. */
    if (s->domain != NULL && virDomainIsActive(s->domain) == 0 &&
        strcmp(virDomainGetName(s->domain), held_element(s, "name")) != 0 && !undefine_copy(s))
        return false;
    if (!write_base(s, s->held.version, ""))
        return false;
    if (replace_copy(s, s->held.xml))
        return write_base(s, s->held.version, s->copy);
    if (s->copy != NULL)
        write_base(s, former_version, former);
    return false;
}

bool sync_give_up(struct sync *s)
{
    return !is_defined_here(s) || take_answer(s, held_claim(s->resource, HELD_GIVE_UP, s->arena));
}

bool sync_withdraw(struct sync *s)
{
    /* A running guest would lose its TPM state with its definition. */
    if (s->domain != NULL && virDomainIsActive(s->domain) != 0)
        return fail(s, ERROR_BUSY, "the guest is still active on this node");
    if (s->domain != NULL && !undefine_copy(s))
        return false;
    sync_forget(s);
    return true;
}
