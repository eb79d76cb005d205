#include "resources/types/vm/managed_save.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/types/vm/disk_stamps.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/gate/gate.h"
#include "resources/types/vm/stop.h"

constexpr size_t COPY_STEP_BYTES = 64 << 20;

bool managed_save_exists(const struct guest *g)
{
    return g->domain != nullptr && virDomainHasManagedSaveImage(g->domain, 0) == 1;
}

/* The order of the two questions spares the image of a save that ends between them. */
void managed_save_remove_if_outdated(const struct guest *g)
{
    if (managed_save_exists(g) && virDomainIsActive(g->domain) == 1 &&
        virDomainManagedSaveRemove(g->domain, 0) == 0)
        driver_log("removed libvirt's managed save image: the guest has run since it was saved");
}

enum driver_outcome managed_save_refuse_start(const struct guest *g)
{
    struct driver *d = g->driver;

    if (d->last_run != 0) /* Otherwise the guest has no directory yet. */
        driver_report_guest_files(GUEST_FILES_SAVED);
    return driver_set_answer(
        DRIVER_NOWHERE, ERROR_INVALID_STATE,
        "libvirt on %s has a managed save image of the guest: boot without it with --set "
        "vm=discard-state; or, if the disks are unchanged, first resume it there with flock %s "
        "virsh start %s",
        d->node,
        shell_path(qemu_runtime_file_path(g->uri, g->name, GATE_PERMIT_SUFFIX, &d->call)).text,
        shell_operand(g->name).text);
}

/* Get the image's path as libvirtd sees it; null if there is none, or no StatePath for it. */
static const char *find_image(struct guest *g, const struct state *s)
{
    if (s->dir[0] != '/' || !guest_look_up(g, (char[CONNECTION_ERROR_BYTES]){}) ||
        !managed_save_exists(g))
        return nullptr;
    return arena_printf(s->arena, "/var/lib/libvirt/qemu/save/%s.save", g->name);
}

void managed_save_stamp_disks(struct guest *g)
{
    const struct state s = guest_state_dir(g, g->driver->properties);
    const char *image = find_image(g, &s);

    if (image != nullptr)
        disk_stamps_write(g, &s, image, g->driver->run);
}

static bool copy_image(const char *from, const char *to)
{
    int in = open(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    ssize_t copied = out < 0 ? -1 : 1;

    while (copied > 0) {
        driver_progress(STATE_SYNC_MS, "the copy of %s", from);
        copied = sendfile(out, in, nullptr, COPY_STEP_BYTES);
    }
    bool is_copied = copied == 0 && fsync(out) == 0;

    if (!is_copied)
        driver_log("cannot copy %s to %s: %s", from, to, strerror(errno));
    if (in >= 0)
        close(in);
    if (out >= 0)
        close(out);
    return is_copied;
}

/* Return whether libvirt has given up the image that had `version`, without having resumed it. */
static bool remove_unused_image(const struct guest *g, const char *path, uint64_t version)
{
    return file_version(path) == version && virDomainManagedSaveRemove(g->domain, 0) == 0 &&
           guest_state(g, nullptr) == VIR_DOMAIN_SHUTOFF;
}

bool managed_save_take_over(struct guest *g)
{
    const struct state s = guest_state_dir(g, g->driver->properties);
    const char *saving = state_path(&s, STATE_SAVING, 0), *saved = state_path(&s, STATE_SAVED, 0);
    const char *image = find_image(g, &s);

    if (image != nullptr) {
        const char *path =
            arena_printf(s.arena, "%s%s", guest_libvirt_root(g->uri, s.arena), image);
        uint64_t version = file_version(path);

        if (access(state_path(&s, STATE_DISKS, 0), F_OK) != 0)
            disk_stamps_write(g, &s, image, g->driver->run);
        if (!copy_image(path, saving) || !state_save_is_complete(saving) ||
            !remove_unused_image(g, path, version)) {
            remove_partial_saved_state(&s);
            return false;
        }
        if (finalize_state_file(&s, saving, saved) == DRIVER_DONE)
            driver_log("took over libvirt's managed save image as %s", saved);
    }
    /* A former driver may have done all this. */
    if (s.dir[0] != '/' || access(saved, F_OK) != 0)
        return false;
    driver_report_guest_files(GUEST_FILES_SAVED);
    return true;
}
