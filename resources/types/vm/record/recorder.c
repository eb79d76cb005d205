#include "resources/types/vm/record/recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "resources/driver/threads.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/file.h"
#include "resources/types/vm/freezing.h"
#include "resources/types/vm/held/running_guest.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/ownership.h"
#include "resources/types/vm/record/base_images.h"
#include "resources/types/vm/record/devices.h"
#include "resources/types/vm/record/firmware.h"
#include "resources/types/vm/record/media.h"
#include "resources/types/vm/record/metadata.h"

enum {
    STEP_MS = 100,  /* Interval of the cheap check, which only calls stat(). */
    POLL_MS = 5000, /* Interval of the full check, which queries libvirtd. */
    RETRY_MS = 1000,
    CATCH_UP_MS = 5000,
    RESTORE_MS = 30000,
    FINISH_MS = 30000,
    BUDGET_PARTS = 8, /* After lease expiry, a wait gets 1/8 of the time left. */
};

/* The results of one query of libvirtd. Strings that describe a problem are "" if there is none. */
struct findings {
    struct arena arena;
    /* libvirt has no event for a snapshot, but rewrites this file at each change of the guest. */
    const char *status_file;
    const char *config_file;              /* It has libvirt's persistent definition. */
    const char *libvirt_root;             /* See guest_libvirt_root(). */
    const char *firmware[FIRMWARE_PARTS]; /* Paths of the TPM and NVRAM files; NULL: none. */
    const char **images;                  /* Paths of the guest's disk images, NULL-terminated. */
    const char *changes, *risk;
    const char *empty_drive; /* The notice about a missing CD image; NULL: none. */
    bool is_pending;
    int record_error;
    struct suspendability suspendable;
};

/* The state of the recording thread, which no other thread touches. */
static struct recorder {
    const char *uri, *given, *state_path, *node, *resource, *kept;
    struct running_guest held;
    struct qemu qemu; /* With a descriptor of the thread's own. */
    struct ownership owner;
    bool has_polled, has_directory;
    struct findings found;
    uint64_t poll_ms, status_version;
    /* For each firmware file: the file_version() last copied, and when to retry the copy. */
    uint64_t stored[FIRMWARE_PARTS], retry_ms[FIRMWARE_PARTS];
    /* A write may leave a file's mtime unchanged, so each version is copied twice. */
    bool is_settled[FIRMWARE_PARTS];
    int store_error[FIRMWARE_PARTS];
    uint64_t run;
    bool withdraws_snapshots;
    struct metadata_status metadata;
    /* The metadata_version() last recorded, and when to update the record anyway; 0: not due. */
    uint64_t metadata_version, metadata_due_ms;
    bool has_metadata_failed, has_restored_lists;
    uint64_t images_version;
} recorder;

struct report {
    char failure[DRIVER_TEXT_BYTES], risk[DRIVER_TEXT_BYTES], changes[DRIVER_TEXT_BYTES];
    char empty_drive[DRIVER_TEXT_BYTES];
    bool is_valid, is_pending, has_firmware, has_checkpoints, needs_full_backup,
        is_checkpoint_loss_recent;
    char unsuspendable[DRIVER_TEXT_BYTES];
    /* An enum suspend_rating in one byte: reports are compared bytewise, so avoid padding. */
    uint8_t rating;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int report_fd = -1;
/* The mutex `lock` protects the following variables. */
static struct report report;
static uint64_t asked, answered; /* Requests for an immediate update, made and completed. */
static const char *new_path;     /* New path for the GUEST.kept-* directory; NULL: it stays. */
static bool withdraws_snapshots;
static struct qemu new_qemu = {.fd = -1}; /* The guest's next process, until the thread takes it. */

/* --------------------------------------------------------------------- polls */

static bool is_on_nfs(const char *path)
{
    struct statfs fs;

    return statfs(path, &fs) == 0 && fs.f_type == NFS_SUPER_MAGIC;
}

static void find_images(struct recorder *k, virConnectPtr connection, const struct xml *live)
{
    struct findings *f = &k->found;
    const struct xml *first = xml_find(live, "devices/disk");
    size_t count = 0;

    for (const struct xml *disk = first; disk != NULL; disk = xml_next(disk))
        count++;
    f->images = arena_alloc(&f->arena, (count + 1) * sizeof *f->images);
    count = 0;
    for (const struct xml *disk = first; disk != NULL; disk = xml_next(disk)) {
        const char *path = arena_printf(&f->arena, "%s", ownership_image_path(connection, disk));

        f->images[count++] = path;
        if (k->owner.user != 0 && !ownership_relabel_is_off(disk) && is_on_nfs(path))
            f->risk = arena_printf(&f->arena,
                                   "after a failover, libvirt on this node could relabel %s and "
                                   "cause disk errors in the guest; restart the resource",
                                   path);
    }
}

static void find_firmware(struct recorder *k, const struct xml *live, struct xml *record)
{
    struct findings *f = &k->found;
    const char *root = guest_libvirt_root(k->uri, &f->arena);

    f->libvirt_root = root;
    f->status_file = arena_printf(&f->arena, "%s/run/libvirt/qemu/%s.xml", root, k->qemu.name);
    f->config_file = arena_printf(&f->arena, "%s/etc/libvirt/qemu/%s.xml", root, k->qemu.name);
    for (enum firmware_part part = 0; part < FIRMWARE_PARTS; part++) {
        const char *path = firmware_path(live, part);

        if (path[0] == '\0')
            continue;
        xml_set_attribute(record, firmware_file_name(part), path);
        f->firmware[part] = arena_printf(&f->arena, "%s%s", root, path);
        if (k->state_path[0] == '\0' && !is_on_nfs(f->firmware[part]))
            f->risk = arena_printf(&f->arena,
                                   "the guest's %s cannot be transferred to another node; set "
                                   "StatePath, and restart the resource",
                                   firmware_label(part));
    }
}

/* Return whether libvirt has got a definition since the file that Domain names was last written. */
static bool has_ignored_edit(const struct recorder *k)
{
    struct stat file, config;

    return k->held.version == 0 && k->given[0] == '/' && stat(k->given, &file) == 0 &&
           stat(k->found.config_file, &config) == 0 &&
           (config.st_mtim.tv_sec != file.st_mtim.tv_sec
                ? config.st_mtim.tv_sec > file.st_mtim.tv_sec
                : config.st_mtim.tv_nsec > file.st_mtim.tv_nsec);
}

static void compare_devices_with_definition(struct recorder *k, const struct devices *devices,
                                            const struct xml *live)
{
    struct findings *f = &k->found;
    const char *unkept = devices_find_unrecorded_change(devices, live), *changes;
    const char *overlay = devices_find_lost_overlay(devices);
    const char *replaced = devices_find_replaced_disk(devices);
    const struct xml *drive = devices_find_omitted_image(devices);

    devices_apply_to_definition(devices, &changes);
    f->changes = arena_printf(&f->arena, "%s", changes);
    f->is_pending = devices_has_pending_edit(devices);
    if (drive != NULL)
        f->empty_drive =
            arena_printf(&f->arena,
                         "the guest's CD drive %s is empty, because this node lacks %s; "
                         "provide that image and insert it, or remove it from the definition",
                         xml_get(xml_find(drive, "target"), "dev"), media_path(drive));
    if (devices->definition == NULL)
        f->risk = "the guest's definition is missing or malformed, so it could not boot here again";
    else if (overlay != NULL)
        f->risk =
            arena_printf(&f->arena,
                         "the next boot would lose the data in %s, because the guest's definition "
                         "names that overlay's backing file instead; correct the definition",
                         overlay);
    else if (replaced != NULL)
        f->risk = arena_printf(&f->arena,
                               "the guest writes to %s, but its next boot would use the other disk "
                               "that its definition names; undo that edit, or shut the guest down "
                               "and copy the disk then",
                               replaced);
    else if (k->held.problem[0] != '\0')
        f->risk = arena_printf(&f->arena, "%s", k->held.problem);
    else if (has_ignored_edit(k))
        f->risk = arena_printf(&f->arena,
                               "the guest was edited or defined in libvirt, but Holdfast boots it "
                               "from %s; make the edit there, or let the cluster hold the guest, "
                               "so that virsh edit counts: holdfast guest adopt %s",
                               k->given, shell_operand(k->resource).text);
    else if (k->held.version == 0 && k->state_path[0] == '\0' &&
             devices_have_changed(devices, k->given[0] == '/'))
        f->risk = "the guest's devices were changed, and another node would boot it without these "
                  "changes; set StatePath, and restart the resource";
    else if (unkept != NULL)
        f->risk = arena_printf(&f->arena,
                               "the next boot would undo a change of <%s> in the running guest; "
                               "add the change to its definition",
                               unkept);
}

/* Write the record unless it is still `before`. Returns its text. */
static const char *store_record(struct recorder *k, const struct xml *record, const char *before)
{
    const char *after = xml_print(record);

    if (k->found.record_error == 0 && strcmp(before, after) != 0 &&
        !file_write(arena_printf(record->arena, "%s/" KEPT_RECORD, k->kept), after))
        k->found.record_error = errno;
    return after;
}

static void record_running_guest(struct recorder *k, virDomainPtr domain, const struct xml *live,
                                 bool is_asked)
{
    struct arena *a = live->arena;
    struct devices devices = {.definition = k->held.version != 0
                                                ? xml_parse(k->held.xml, a, NULL)
                                                : definition_read(k->given, domain, a),
                              .place = definition_location_id(k->given, k->state_path, k->node),
                              .held_version = k->held.version};
    const struct xml *detailed = definition_read_detailed(domain, a);
    const char *stored;

    if (!k->has_polled)
        k->owner = get_domain_uid_and_gid(virDomainGetConnect(domain), live);
    if (detailed == NULL || virConnectIsAlive(virDomainGetConnect(domain)) != 1)
        return;
    k->has_polled = true;
    /* Create the directory only once: if it disappears, a later owner may have renamed it. */
    k->has_directory = k->has_directory || boot_state_dir_move(NULL, k->kept, a);
    arena_release(&k->found.arena);
    k->found = (struct findings){.risk = ""};
    devices.record = read_device_record(k->kept, a);
    if (devices.record == NULL) {
        k->found.record_error = errno;
        devices.record = read_device_record(NULL, a);
    }
    stored = xml_print(devices.record);
    devices_update_record(&devices, live, GUEST_RAN_ON);
    devices_record_backing_files(&devices, detailed);
    xml_set_attribute(devices.record, "uuid", k->qemu.uuid);
    find_firmware(k, live, devices.record);
    /* StatePath gets a change first: the cluster may be without quorum, and slow to say so. */
    stored = store_record(k, devices.record, stored);
    running_guest_sync(&k->held, virDomainGetConnect(domain), &devices, detailed,
                       k->has_restored_lists, is_asked);
    if (k->held.version != 0) {
        devices_update_record(&devices, live, GUEST_RAN_ON);
        store_record(k, devices.record, stored);
    }
    if (k->found.record_error == 0 &&
        !base_images_record(k->kept, &devices, detailed, jobs_have_block_job(k->found.status_file)))
        k->found.record_error = errno;
    find_images(k, virDomainGetConnect(domain), live);
    compare_devices_with_definition(k, &devices, live);
    k->found.suspendable = devices_get_suspendability(virDomainGetConnect(domain), live);
}

static void poll_libvirt(struct recorder *k, bool is_asked, struct arena *a)
{
    virDomainPtr domain = connection_get_guest(k->qemu.uuid, k->has_polled ? 0 : RETRY_MS);
    const struct xml *live = domain != NULL ? definition_read_live(domain, a) : NULL;

    if (live != NULL && !qemu_has_exited(&k->qemu, 0))
        record_running_guest(k, domain, live, is_asked);
    if (domain != NULL)
        virDomainFree(domain);
    k->poll_ms = driver_clock_ms() + (live != NULL && !k->held.needs_retry ? POLL_MS : RETRY_MS);
}

/* --------------------------------------------------------------------- steps */

static void store_firmware(struct recorder *k, enum firmware_part part, bool is_asked,
                           struct arena *a)
{
    const char *path = k->found.firmware[part];
    uint64_t version = path != NULL ? file_version(path) : 0;

    /* Keep the stored copy if the file vanishes: libvirt deletes a TPM without persistent_state. */
    if (path == NULL || (version == 0 && k->stored[part] != 0))
        return;
    if (!is_asked && ((k->is_settled[part] && version == k->stored[part]) ||
                      driver_clock_ms() < k->retry_ms[part]))
        return;
    if (firmware_store(part, path, k->kept, a)) {
        k->is_settled[part] = k->stored[part] == version;
        k->stored[part] = version;
        k->store_error[part] = 0;
    } else if (errno != EAGAIN) {
        k->store_error[part] = errno;
        k->retry_ms[part] = driver_clock_ms() + RETRY_MS;
    }
}

static void update_metadata(struct recorder *k, bool is_asked, struct arena *a)
{
    uint64_t version = metadata_version(k->found.libvirt_root, k->qemu.name, a);
    /* A restoration that fails may change the lists itself. */
    bool has_changed = version != k->metadata_version && !k->has_metadata_failed;

    if (!is_asked && !has_changed &&
        (k->metadata_due_ms == 0 || driver_clock_ms() < k->metadata_due_ms))
        return;
    virDomainPtr domain = connection_get_guest(k->qemu.uuid, 0);
    const struct metadata_source source = {
        .domain = domain,
        .qemu = &k->qemu,
        .kept = k->kept,
        .libvirt_root = k->found.libvirt_root,
        .node = k->node,
        .run = k->run,
        .has_lists = k->held.version != 0 ? k->held.has_lists : virDomainIsPersistent(domain) == 1,
        .withdraws_snapshots = k->withdraws_snapshots};
    bool is_done = source.domain != NULL && metadata_update(&source, &k->metadata);

    if (source.domain != NULL)
        virDomainFree(source.domain);
    k->metadata_version = version;
    k->has_metadata_failed = !is_done;
    /* The copy must be known to have the lists before the guest stops, and they can change. */
    if (is_done && !k->has_restored_lists && k->held.version != 0 && !k->held.has_lists)
        k->poll_ms = 0;
    k->has_restored_lists = is_done && !k->withdraws_snapshots;
    /* A second change may leave the version as it is, so each version is read twice. */
    k->metadata_due_ms = !is_done      ? driver_clock_ms() + RETRY_MS
                         : has_changed ? driver_clock_ms()
                                       : 0;
}

/* Notice the restore of an image by a program that then starts the guest itself. */
static void watch_images_of_stopped_guest(struct recorder *k)
{
    uint64_t version = 0;

    for (const char **image = k->found.images; *image != NULL; image++)
        version += file_version(*image);
    if (version != k->images_version)
        metadata_check_images(k->kept, k->uri, k->qemu.name);
    k->images_version = version;
}

static void fill_metadata_report(const struct recorder *k, struct report *r)
{
    r->has_checkpoints = k->metadata.has_checkpoints;
    r->needs_full_backup = k->metadata.needs_full_backup;
    r->is_checkpoint_loss_recent = k->metadata.is_loss_recent;
    if (r->risk[0] != '\0')
        return;
    if (k->metadata.problem[0] != '\0')
        snprintf(r->risk, sizeof r->risk, "%s", k->metadata.problem);
    else if (k->metadata.has_entries && k->state_path[0] == '\0')
        snprintf(r->risk, sizeof r->risk,
                 "the guest's checkpoints and snapshots cannot be transferred to another node; set "
                 "StatePath, and restart the resource");
}

static void fill_recorder_report(const struct recorder *k, struct report *r)
{
    const struct findings *f = &k->found;

    r->is_valid = true;
    r->is_pending = f->is_pending;
    r->rating = (uint8_t)f->suspendable.rating;
    if (f->suspendable.why != NULL)
        snprintf(r->unsuspendable, sizeof r->unsuspendable, "%s", f->suspendable.why);
    snprintf(r->risk, sizeof r->risk, "%s", f->risk);
    snprintf(r->changes, sizeof r->changes, "%s", f->changes);
    if (f->empty_drive != NULL)
        snprintf(r->empty_drive, sizeof r->empty_drive, "%s", f->empty_drive);
    if (f->record_error != 0) /* A failure if devices have changed; otherwise only a warning. */
        snprintf(f->changes[0] != '\0' ? r->failure : r->risk, DRIVER_TEXT_BYTES,
                 "cannot record the guest's devices in %s/" KEPT_RECORD ": %s", k->kept,
                 strerror(f->record_error));
    for (enum firmware_part part = 0; part < FIRMWARE_PARTS; part++) {
        r->has_firmware |= f->firmware[part] != NULL;
        if (k->store_error[part] != 0)
            snprintf(r->failure, sizeof r->failure, "cannot copy the guest's %s to %s: %s",
                     firmware_label(part), k->kept, strerror(k->store_error[part]));
    }
}

static void run_recorder_step(struct recorder *k, bool is_asked, struct report *r, struct arena *a)
{
    uint64_t version =
        k->has_polled ? file_version(k->found.status_file) * 3 + file_version(k->found.config_file)
                      : 0;
    bool runs = !qemu_has_exited(&k->qemu, 0);

    if (runs && (is_asked || version != k->status_version || driver_clock_ms() >= k->poll_ms))
        poll_libvirt(k, is_asked, a);
    k->status_version = version;
    if (!k->has_polled)
        return;
    for (enum firmware_part part = 0; part < FIRMWARE_PARTS; part++)
        store_firmware(k, part, is_asked, a);
    for (const char **image = k->found.images; runs && *image != NULL; image++)
        ownership_grant_write(&k->owner, *image);
    if (runs && k->found.firmware[FIRMWARE_NVRAM] != NULL)
        ownership_grant_write(&k->owner, k->found.firmware[FIRMWARE_NVRAM]);
    if (runs)
        update_metadata(k, is_asked, a);
    else if (is_asked && !k->withdraws_snapshots)
        metadata_stamp_images(k->kept, k->found.images);
    else if (k->metadata.has_checkpoints && !k->withdraws_snapshots)
        watch_images_of_stopped_guest(k);
    fill_recorder_report(k, r);
    fill_metadata_report(k, r);
}

static void *recorder_thread(void *argument)
{
    struct recorder *k = argument;

    pthread_mutex_lock(&lock);
    for (;;) {
        uint64_t request = asked;
        bool is_asked = asked != answered;
        const char *to = new_path;
        struct report r = {0};
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        if (new_qemu.fd >= 0) {
            qemu_close(&k->qemu);
            k->qemu = new_qemu;
            k->poll_ms = 0;
            k->metadata_due_ms = driver_clock_ms();
            new_qemu.fd = -1;
        }
        k->withdraws_snapshots = withdraws_snapshots;
        pthread_mutex_unlock(&lock);
        if (to != NULL && strcmp(to, k->kept) != 0 && boot_state_dir_move(k->kept, to, &a))
            k->kept = to;
        run_recorder_step(k, is_asked, &r, &a);
        pthread_mutex_lock(&lock);
        if (memcmp(&r, &report, sizeof r) != 0)
            eventfd_write(report_fd, 1);
        report = r;
        answered = request;
        pthread_cond_broadcast(&changed);
        if (asked == answered)
            thread_wait(&changed, &lock, driver_clock_ms() + STEP_MS);
    }
    return NULL;
}

/* ------------------------------------------------------- for the main thread */

static void hand_process_to_thread(const struct qemu *q)
{
    static struct hold handed;

    if (qemu_is_process(q, &handed))
        return;
    pthread_mutex_lock(&lock);
    qemu_close(&new_qemu);
    new_qemu = *q;
    new_qemu.fd = fcntl(q->fd, F_DUPFD_CLOEXEC, 0);
    if (new_qemu.fd >= 0)
        handed = q->hold;
    pthread_mutex_unlock(&lock);
}

void recorder_start(struct guest *g)
{
    struct driver *d = g->driver;

    if (g->qemu.fd < 0)
        return;
    hand_process_to_thread(&g->qemu);
    if (report_fd >= 0)
        return;
    recorder = (struct recorder){
        .uri = g->uri,
        .given = type_get_text(d->type, d->properties, "Domain", &d->arena),
        .state_path = type_get_text(d->type, d->properties, "StatePath", &d->arena),
        .node = d->node,
        .resource = d->resource,
        .held = {.dir = d->dir, .node = d->node, .resource = d->id},
        .run = d->run,
        .kept = arena_printf(&d->arena, "%s", boot_state_dir_path(g, d->properties)),
        .qemu.fd = -1,
    };
    if (guest_is_held(g)) {
        recorder.held.version = g->held_version;
        recorder.held.xml = xstrdup(g->held_xml);
    }
    report_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    driver_watch_fd(report_fd);
    thread_start(recorder_thread, &recorder);
}

static struct report get_last_recorder_report(void)
{
    struct report r;

    pthread_mutex_lock(&lock);
    r = report;
    pthread_mutex_unlock(&lock);
    return r;
}

void recorder_clear_wakeup(void)
{
    eventfd_t count;

    eventfd_read(report_fd, &count);
}

void recorder_report_notices(const struct guest *g)
{
    struct report r = get_last_recorder_report();

    if (!r.is_valid)
        return;
    guest_report_suspendable(
        g, (struct suspendability){(enum suspend_rating)r.rating, r.unsuspendable});
    if (r.failure[0] != '\0' || r.risk[0] != '\0')
        driver_report_notice(TOPIC_RISK, NOTICE_WARNING, "%s",
                             r.failure[0] != '\0' ? r.failure : r.risk);
    else if (r.needs_full_backup)
        driver_report_notice(TOPIC_RISK, r.is_checkpoint_loss_recent ? NOTICE_WARNING : NOTICE_INFO,
                             "the next backup of the guest must be a full one: its checkpoints "
                             "were lost in a crash, or with the restore of a disk");
    else
        driver_drop_notice(TOPIC_RISK);
    if (r.changes[0] != '\0')
        driver_report_notice(TOPIC_CHANGES, NOTICE_INFO,
                             "the guest has device changes that are not in its definition: %s",
                             r.changes);
    else if (r.empty_drive[0] != '\0')
        driver_report_notice(TOPIC_CHANGES, NOTICE_INFO, "%s", r.empty_drive);
    else
        driver_drop_notice(TOPIC_CHANGES);
    if (r.is_pending)
        driver_report_notice(
            TOPIC_PENDING, NOTICE_INFO,
            "an edit of the guest's definition is pending until the next boot: take "
            "it offline with --set vm=shut-down, then bring it online");
    else
        driver_drop_notice(TOPIC_PENDING);
}

/* Have the recording thread update now; return whether it has finished within the limit. */
static bool request_update_and_wait(const struct driver *d, uint32_t limit_ms, const char *to)
{
    uint32_t part_ms = driver_time_left_ms(d) / BUDGET_PARTS;
    uint64_t until_ms = driver_clock_ms() + (part_ms < limit_ms ? part_ms : limit_ms);
    bool is_done;

    driver_progress(limit_ms, "the guest's devices to be recorded");
    pthread_mutex_lock(&lock);
    asked++;
    new_path = to;
    pthread_cond_broadcast(&changed);
    while (answered != asked && thread_wait(&changed, &lock, until_ms))
        continue;
    is_done = answered == asked;
    pthread_mutex_unlock(&lock);
    return is_done;
}

void recorder_wait_until_up_to_date(const struct guest *g)
{
    if (report_fd >= 0)
        request_update_and_wait(g->driver, CATCH_UP_MS, NULL);
}

void recorder_wait_until_restored(const struct guest *g)
{
    if (report_fd >= 0)
        request_update_and_wait(g->driver, RESTORE_MS, NULL);
}

void recorder_withdraw_snapshots(const struct guest *g, bool are_withdrawn)
{
    pthread_mutex_lock(&lock);
    withdraws_snapshots = are_withdrawn;
    pthread_mutex_unlock(&lock);
    if (report_fd >= 0)
        request_update_and_wait(g->driver, are_withdrawn ? RESTORE_MS : CATCH_UP_MS, NULL);
}

const char *recorder_store_final_state(const struct guest *g, bool has_migrated)
{
    struct driver *d = g->driver;
    struct report r = get_last_recorder_report();
    const char *to;

    if (!r.is_valid)
        return NULL;
    to = arena_printf(&d->arena, "%s", boot_state_dir_path(g, d->newest));
    if ((r.has_firmware || (r.has_checkpoints && !has_migrated) ||
         strcmp(to, boot_state_dir_path(g, d->properties)) != 0) &&
        !request_update_and_wait(d, r.has_firmware ? FINISH_MS : CATCH_UP_MS, to) && r.has_firmware)
        return "the guest's TPM state or UEFI variables were not copied in time";
    r = get_last_recorder_report();
    return r.failure[0] != '\0' ? arena_printf(&d->call, "%s", r.failure) : NULL;
}
