/* The record looks like this:
 *
 *   <metadata node='n1' process='PID START' lost-in-run='7' lost-at='TIME' image-changed='PATH'>
 *     <checkpoints>  libvirt's XML of each, parents first
 *     <snapshots current='NAME'>
 *     <refused>      entries that this node's libvirt has not accepted; the next node may
 *     <deleted>      the name and creation time of entries that other nodes may still list
 *     <images>       their stamps, from the guest's stop until its next start
 *
 * `node` and `process` say for whom the lists are restored. Both are empty during a restoration,
 * so that the next driver repeats one that was interrupted. */
#include "resources/types/vm/record/metadata.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "resources/types/vm/file.h"
#include "resources/types/vm/record/internal_snapshot.h"
#include "resources/types/vm/record/kept.h"
#include "resources/types/vm/record/metadata_lists.h"
#include "resources/types/vm/stamp.h"

enum { DELETED_MAX = 1000 };

struct update {
    const struct metadata_source *source;
    struct metadata_status *status;
    struct arena arena;
    const char *path;
    const char *stored; /* The text of the record in the file. */
    struct xml *record;
    struct xml *listed[METADATA_KINDS]; /* libvirt's lists. */
};

static const char *const list_names[METADATA_KINDS] = {[METADATA_CHECKPOINT] = "checkpoints",
                                                       [METADATA_SNAPSHOT] = "snapshots"};

/* ------------------------------------------------------------------- entries */

static long long creation_time(const struct xml *entry)
{
    return strtoll(xml_text(xml_find(entry, "creationTime")), NULL, 10);
}

static struct xml *find_namesake(const struct xml *list, const struct xml *entry)
{
    struct xml *e = xml_find(list, entry->name);

    while (e != NULL && strcmp(metadata_name(e), metadata_name(entry)) != 0)
        e = xml_next(e);
    return e;
}

/* A name may be used again, so the creation time is a part of an entry's identity. */
static bool has_entry(const struct xml *list, const struct xml *entry)
{
    for (const struct xml *e = xml_find(list, entry->name); e != NULL; e = xml_next(e))
        if (strcmp(metadata_name(e), metadata_name(entry)) == 0 &&
            creation_time(e) == creation_time(entry))
            return true;
    return false;
}

static bool has_parent_in(const struct xml *list, const struct xml *entry)
{
    const char *parent = xml_text(xml_find(entry, "parent/name"));

    for (const struct xml *e = list->children; e != NULL; e = e->next)
        if (strcmp(metadata_name(e), parent) == 0)
            return true;
    return false;
}

/* Move the entries of `from` to a new list in which each follows its parent. An entry whose parent
 * is missing becomes a root. */
static struct xml *sort_parents_first(struct xml *from)
{
    struct xml *sorted = xml_new(from->name, from->arena);

    while (from->children != NULL) {
        struct xml *e = from->children;

        while (e != NULL && has_parent_in(from, e))
            e = e->next;
        e = e != NULL ? e : from->children; /* Lists of two nodes can form a cycle. */
        xml_remove(e);
        if (!has_parent_in(sorted, e))
            xml_remove_all(e, "parent");
        xml_copy(sorted, e);
    }
    return sorted;
}

/* ---------------------------------------------------------------- the record */

static struct xml *section(const struct update *u, const char *name)
{
    struct xml *found = xml_find(u->record, name);

    return found != NULL ? found : xml_add(u->record, name);
}

static void replace_section(const struct update *u, const struct xml *list)
{
    xml_remove_all(u->record, list->name);
    xml_copy(u->record, list);
}

static const char *process_id(struct update *u)
{
    const struct hold *hold = &u->source->qemu->hold;

    return arena_printf(&u->arena, "%d %" PRIu64, (int)hold->process.pid,
                        hold->process.start_ticks);
}

static bool section_has_entries(const struct xml *record, const char *name)
{
    const struct xml *list = xml_find(record, name);

    return list != NULL && list->children != NULL;
}

static bool record_has_entries(const struct update *u)
{
    return section_has_entries(u->record, "checkpoints") ||
           section_has_entries(u->record, "snapshots") || section_has_entries(u->record, "refused");
}

static bool read_record(struct update *u)
{
    u->stored = file_read(u->path, &u->arena);
    if (u->stored == NULL && errno == ENOENT) {
        u->record = xml_new("metadata", &u->arena);
        return true;
    }
    u->record = u->stored != NULL ? xml_parse(u->stored, &u->arena, NULL) : NULL;
    if (u->record == NULL)
        snprintf(
            u->status->problem, sizeof u->status->problem,
            "cannot read the guest's checkpoints and snapshots from %s: %s; fix or remove that "
            "file",
            u->path, strerror(u->stored != NULL ? EBADMSG : errno));
    return u->record != NULL;
}

static bool write_record(struct update *u)
{
    const char *text = xml_print(u->record);

    if (u->stored != NULL && strcmp(text, u->stored) == 0)
        return true;
    /* libvirt drops the lists of a guest that has stopped, perhaps while they were being read. */
    if (u->source->qemu != NULL && qemu_has_exited(u->source->qemu, 0))
        return false;
    if (file_write(u->path, text)) {
        u->stored = text;
        return true;
    }
    if (record_has_entries(u))
        snprintf(u->status->problem, sizeof u->status->problem,
                 "cannot record the guest's checkpoints and snapshots in %s: %s", u->path,
                 strerror(errno));
    return false;
}

static void set_restored(struct update *u, bool is_restored)
{
    xml_set_attribute(u->record, "node", is_restored ? u->source->node : "");
    xml_set_attribute(u->record, "process", is_restored ? process_id(u) : "");
}

static void remember_deletion(const struct update *u, const struct xml *entry)
{
    struct xml *deleted = section(u, "deleted"), *mark = xml_add(deleted, entry->name);
    unsigned count = 0;

    xml_copy(mark, xml_find(entry, "name"));
    xml_copy(mark, xml_find(entry, "creationTime"));
    for (const struct xml *e = deleted->children; e != NULL; e = e->next)
        count++;
    if (count > DELETED_MAX)
        xml_remove(deleted->children);
}

/* Replace the record's lists by libvirt's. */
static void record_lists(const struct update *u)
{
    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++) {
        for (const struct xml *e = section(u, list_names[kind])->children; e != NULL; e = e->next)
            if (!has_entry(u->listed[kind], e) && !has_entry(xml_find(u->record, "deleted"), e))
                remember_deletion(u, e);
    }
    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++)
        replace_section(u, u->listed[kind]);
}

static bool read_lists(struct update *u)
{
    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++) {
        u->listed[kind] = xml_new(list_names[kind], &u->arena);
        if (!metadata_list(u->source->domain, kind, u->listed[kind]))
            return false;
    }
    return true;
}

/* ----------------------------------------------------------- libvirt's files */

static const char *libvirt_directory(const char *root, enum metadata_kind kind, struct arena *a)
{
    return arena_printf(a, "%s/var/lib/libvirt/qemu/%s", root,
                        kind == METADATA_CHECKPOINT ? "checkpoint" : "snapshot");
}

static bool lacks_file(struct update *u, enum metadata_kind kind, const struct xml *entry)
{
    const char *dir = libvirt_directory(u->source->libvirt_root, kind, &u->arena);
    const char *path = arena_printf(&u->arena, "%s/%s/%s.xml", dir,
                                    virDomainGetName(u->source->domain), metadata_name(entry));

    return access(dir, F_OK) == 0 && access(path, F_OK) != 0 && errno == ENOENT;
}

/* When a running guest gets its first definition, libvirt deletes the files of its snapshots and
 * checkpoints. It goes on listing them, but only until libvirtd restarts, which would then look
 * like a deletion by the user. Returns false if this must be repeated. */
static bool rewrite_lost_files(struct update *u, enum metadata_kind kind)
{
    virDomainPtr domain = u->source->domain;
    struct xml *lost = xml_new("lost", &u->arena), *listed = xml_new("listed", &u->arena);
    virDomainJobInfo job;

    for (const struct xml *e = section(u, list_names[kind])->children; e != NULL; e = e->next)
        if (lacks_file(u, kind, e))
            xml_copy(lost, e);
    if (lost->children == NULL)
        return true;
    /* A job may be creating an entry, and somebody may have deleted one since the last list. */
    if ((virDomainGetJobInfo(domain, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE) ||
        !metadata_list(domain, kind, listed))
        return false;
    for (const struct xml *e = listed->children; e != NULL; e = e->next)
        if (has_entry(lost, e) && metadata_rewrite(domain, kind, e) == METADATA_UNANSWERED)
            return false;
    return true;
}

static bool rewrite_all_lost_files(struct update *u)
{
    return rewrite_lost_files(u, METADATA_SNAPSHOT) && rewrite_lost_files(u, METADATA_CHECKPOINT);
}

/* --------------------------------------------------------------- restoration */

static bool libvirt_has_entries(const struct update *u)
{
    return u->listed[METADATA_CHECKPOINT]->children != NULL ||
           u->listed[METADATA_SNAPSHOT]->children != NULL;
}

static bool libvirt_has_recorded_entry(const struct update *u)
{
    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++)
        for (const struct xml *e = u->listed[kind]->children; e != NULL; e = e->next)
            if (has_entry(section(u, list_names[kind]), e))
                return true;
    return false;
}

/* A guest without a definition keeps its lists only through a revert. After any other restart, a
 * tool may have added an entry to the empty lists already. */
static bool lists_of_this_node_win(const struct update *u)
{
    return xml_is(u->record, "node", u->source->node) &&
           (libvirt_has_recorded_entry(u) || u->source->has_lists);
}

/* Add the entries of one kind from `more` to `merged`. Of two with one name, the newer one counts.
 */
static void merge_entries(const struct update *u, enum metadata_kind kind, struct xml *merged,
                          const struct xml *more)
{
    for (const struct xml *e = xml_find(more, metadata_element(kind)); e != NULL; e = xml_next(e)) {
        struct xml *namesake = find_namesake(merged, e);

        if (has_entry(xml_find(u->record, "deleted"), e) ||
            (namesake != NULL && creation_time(namesake) >= creation_time(e)))
            continue;
        xml_remove(namesake);
        xml_copy(merged, e);
    }
}

static void merge_lists(const struct update *u)
{
    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++) {
        struct xml *merged = xml_copy(NULL, section(u, list_names[kind]));
        const char *current = xml_get(merged, "current");

        merge_entries(u, kind, merged, xml_find(u->record, "refused"));
        merge_entries(u, kind, merged, u->listed[kind]);
        merged = sort_parents_first(merged);
        if (current[0] == '\0')
            current = xml_get(u->listed[kind], "current");
        if (current[0] != '\0')
            xml_set_attribute(merged, "current", current);
        replace_section(u, merged);
    }
    xml_remove_all(u->record, "refused");
}

static void record_lost_checkpoint(struct update *u, const struct xml *entry)
{
    driver_log("deleting the checkpoint %s, whose record of changed blocks is lost",
               metadata_name(entry));
    xml_set_attribute(u->record, "lost-in-run",
                      arena_printf(&u->arena, "%" PRIu64, u->source->run));
    xml_set_attribute(u->record, "lost-at", arena_printf(&u->arena, "%lld", (long long)time(NULL)));
}

/* Define the recorded entries of one kind in libvirt, which also validates the checkpoints. */
static bool define_entries(struct update *u, enum metadata_kind kind)
{
    virDomainPtr domain = u->source->domain;
    struct xml *wanted = section(u, list_names[kind]);
    struct xml *defined = xml_new(wanted->name, &u->arena);

    for (struct xml *e = wanted->children; e != NULL; e = e->next) {
        if (!has_parent_in(defined, e))
            xml_remove_all(e, "parent");
        switch (
            kind == METADATA_CHECKPOINT && !xml_is(u->record, "image-changed", "")
                ? METADATA_BROKEN
                : metadata_define(domain, kind, e, xml_is(wanted, "current", metadata_name(e)))) {
        case METADATA_DEFINED:
            xml_copy(defined, e);
            break;
        case METADATA_BROKEN:
            record_lost_checkpoint(u, e);
            if (!metadata_delete_broken_checkpoint(domain, e))
                return false;
            break;
        case METADATA_REFUSED:
            xml_copy(section(u, "refused"), e);
            xml_remove(e);
            break;
        case METADATA_UNANSWERED:
            return false;
        }
    }
    return true;
}

static bool restore_list(struct update *u, enum metadata_kind kind)
{
    bool is_equal =
        strcmp(xml_print(u->listed[kind]), xml_print(section(u, list_names[kind]))) == 0;

    if (is_equal && kind == METADATA_SNAPSHOT)
        return true;
    return (is_equal || metadata_undefine_all(u->source->domain, kind)) && define_entries(u, kind);
}

static void forget_missing_snapshots(const struct update *u)
{
    for (struct xml *e = section(u, "snapshots")->children; e != NULL; e = e->next) {
        if (!internal_snapshot_is_gone(e))
            continue;
        driver_log("forgetting the snapshot %s, which its image no longer has", metadata_name(e));
        remember_deletion(u, e);
        xml_remove(e);
    }
}

/* QEMU loads the bitmaps only when it first runs a guest that it has received or restored. */
static bool guest_is_running(virDomainPtr domain)
{
    int state;

    return virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_RUNNING;
}

static bool restore_lists(struct update *u)
{
    bool is_running = guest_is_running(u->source->domain);
    bool has_won = lists_of_this_node_win(u);

    if (has_won)
        record_lists(u);
    merge_lists(u);
    if (!record_has_entries(u) && !libvirt_has_entries(u))
        return true;
    if (is_running)
        forget_missing_snapshots(u);
    /* While the guest is paused, as in the middle of a revert, libvirt's lists must keep winning.
     */
    if (is_running || !has_won)
        set_restored(u, false);
    return write_record(u) && is_running && restore_list(u, METADATA_CHECKPOINT) &&
           restore_list(u, METADATA_SNAPSHOT) && read_lists(u);
}

/* ---------------------------------------------------------------- the update */

static bool is_restored(struct update *u)
{
    return xml_is(u->record, "node", u->source->node) &&
           xml_is(u->record, "process", process_id(u));
}

static long long checkpoints_lost_at(const struct update *u)
{
    return strtoll(xml_get(u->record, "lost-at"), NULL, 10);
}

static bool needs_full_backup(const struct update *u)
{
    for (const struct xml *e = section(u, "checkpoints")->children; e != NULL; e = e->next)
        if (creation_time(e) >= checkpoints_lost_at(u))
            return false;
    return checkpoints_lost_at(u) != 0;
}

/* A backup tool may define lost checkpoints again, from copies of its own. libvirt cannot delete a
 * checkpoint without bitmaps, so even the tool's full backups would then fail. */
static bool delete_revived_checkpoints(struct update *u)
{
    virDomainPtr domain = u->source->domain;
    bool has_deleted = false;

    for (const struct xml *e = u->listed[METADATA_CHECKPOINT]->children; e != NULL; e = e->next) {
        if (creation_time(e) >= checkpoints_lost_at(u) || has_entry(section(u, "checkpoints"), e))
            continue;
        struct xml *copy = xml_copy(NULL, e);

        if (has_deleted) /* The parent may be gone. */
            xml_remove_all(copy, "parent");
        enum metadata_result result = metadata_define(domain, METADATA_CHECKPOINT, copy, false);

        if (result == METADATA_UNANSWERED ||
            (result == METADATA_BROKEN && !metadata_delete_broken_checkpoint(domain, e)))
            return false;
        has_deleted |= result == METADATA_BROKEN;
    }
    /* The tool may have defined more meanwhile, which must not enter the record unchecked. */
    return !has_deleted || (read_lists(u) && delete_revived_checkpoints(u));
}

static bool restore_and_record(struct update *u)
{
    if (!is_restored(u) && !needs_full_backup(u))
        xml_set_attribute(u->record, "lost-at", "");
    if (is_restored(u) ? !delete_revived_checkpoints(u) : !restore_lists(u))
        return false;
    record_lists(u);
    xml_remove_all(u->record, "images");
    xml_set_attribute(u->record, "image-changed", "");
    set_restored(u, true);
    return write_record(u);
}

static bool withdraw_snapshots(struct update *u)
{
    if (u->listed[METADATA_SNAPSHOT]->children == NULL)
        return !is_restored(u) || restore_and_record(u);
    if (is_restored(u))
        record_lists(u);
    else
        merge_lists(u);
    set_restored(u, false);
    return write_record(u) && metadata_undefine_all(u->source->domain, METADATA_SNAPSHOT);
}

static void fill_status(const struct update *u)
{
    const struct xml *refused = xml_find(u->record, "refused");

    u->status->has_entries = record_has_entries(u);
    u->status->has_checkpoints = section_has_entries(u->record, "checkpoints");
    u->status->needs_full_backup = needs_full_backup(u);
    u->status->is_loss_recent =
        strtoull(xml_get(u->record, "lost-in-run"), NULL, 10) == u->source->run;
    if (refused != NULL && refused->children != NULL && u->status->problem[0] == '\0')
        snprintf(u->status->problem, sizeof u->status->problem,
                 "libvirt on this node refuses the guest's snapshot or checkpoint %s; see the "
                 "resource's log, or remove %s to forget it",
                 metadata_name(refused->children), u->path);
}

bool metadata_update(const struct metadata_source *source, struct metadata_status *ret)
{
    struct update u = {.source = source, .status = ret};
    bool is_done = false;

    *ret = (struct metadata_status){0};
    u.path = arena_printf(&u.arena, "%s/" KEPT_METADATA, source->kept);
    if (read_record(&u)) {
        is_done = read_lists(&u) && (source->withdraws_snapshots
                                         ? withdraw_snapshots(&u)
                                         : restore_and_record(&u) && rewrite_all_lost_files(&u));
        fill_status(&u);
    }
    arena_release(&u.arena);
    return is_done;
}

/* ------------------------------------------------------- while the guest is off */

static bool define_entries_while_off(struct update *u, enum metadata_kind kind)
{
    const struct xml *wanted = section(u, list_names[kind]);

    for (const struct xml *e = wanted->children; e != NULL; e = e->next) {
        if (metadata_define_while_off(u->source->domain, kind, e,
                                      xml_is(wanted, "current", metadata_name(e))))
            continue;
        snprintf(u->status->problem, sizeof u->status->problem,
                 "libvirt refuses the guest's snapshot or checkpoint %s: %s", metadata_name(e),
                 virGetLastErrorMessage());
        return false;
    }
    return true;
}

/* libvirt accepts no snapshot of a guest that is off while that guest has checkpoints. */
static bool restore_lists_while_off(struct update *u)
{
    bool is_equal = true;

    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++)
        is_equal &=
            strcmp(xml_print(u->listed[kind]), xml_print(section(u, list_names[kind]))) == 0;
    return is_equal || (metadata_undefine_all(u->source->domain, METADATA_CHECKPOINT) &&
                        metadata_undefine_all(u->source->domain, METADATA_SNAPSHOT) &&
                        define_entries_while_off(u, METADATA_SNAPSHOT) &&
                        define_entries_while_off(u, METADATA_CHECKPOINT));
}

static bool update_while_off(struct update *u, bool is_leaving)
{
    if (u->source->has_lists && xml_is(u->record, "node", u->source->node)) {
        record_lists(u);
        if (!write_record(u))
            return false;
        if (!is_leaving) /* The next update tries again. */
            rewrite_all_lost_files(u);
        return true;
    }
    /* After a live migration, the record is the target's to write. */
    if (u->source->has_lists && is_leaving)
        return true;
    merge_lists(u);
    set_restored(u, false);
    if (!write_record(u))
        return false;
    if (is_leaving)
        return true;
    if (!restore_lists_while_off(u))
        return false;
    xml_set_attribute(u->record, "node", u->source->node);
    return write_record(u);
}

bool metadata_update_while_off(const struct metadata_source *source, bool is_leaving,
                               struct metadata_status *ret)
{
    struct update u = {.source = source, .status = ret};

    *ret = (struct metadata_status){0};
    u.path = arena_printf(&u.arena, "%s/" KEPT_METADATA, source->kept);
    bool is_done = read_record(&u) && read_lists(&u) && update_while_off(&u, is_leaving);

    arena_release(&u.arena);
    return is_done;
}

bool metadata_has_unrecorded_entry(virDomainPtr domain, const char *kept)
{
    struct update u = {.source = &(struct metadata_source){.domain = domain}};
    const char *text = kept != NULL
                           ? file_read(arena_printf(&u.arena, "%s/" KEPT_METADATA, kept), &u.arena)
                           : NULL;
    const struct xml *record = text != NULL ? xml_parse(text, &u.arena, NULL) : NULL;
    bool has_one = !read_lists(&u);

    for (enum metadata_kind kind = 0; kind < METADATA_KINDS && !has_one; kind++)
        for (const struct xml *e = u.listed[kind]->children; e != NULL; e = e->next)
            has_one |= !has_entry(xml_find(record, list_names[kind]), e) &&
                       !has_entry(xml_find(record, "refused"), e) &&
                       !has_entry(xml_find(record, "deleted"), e);
    arena_release(&u.arena);
    return has_one;
}

/* Read the record for a change of its <images>; NULL if it has no checkpoints, or is unreadable. */
static struct xml *read_record_with_checkpoints(const char *path, struct arena *a)
{
    const char *text = file_read(path, a);
    struct xml *record = text != NULL ? xml_parse(text, a, NULL) : NULL;

    return section_has_entries(record, "checkpoints") ? record : NULL;
}

void metadata_stamp_images(const char *kept, const char *const *images)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *path = arena_printf(&a, "%s/" KEPT_METADATA, kept);
    struct xml *record = read_record_with_checkpoints(path, &a);

    if (record != NULL && xml_find(record, "images") == NULL) {
        struct xml *stamps = xml_add(record, "images");

        for (; *images != NULL; images++)
            xml_copy(stamps, stamp_take_durably(*images, &a));
        file_write(path, xml_print(record));
    }
}

void metadata_check_images(const char *kept, const char *uri, const char *guest)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *path = kept != NULL ? arena_printf(&a, "%s/" KEPT_METADATA, kept) : NULL;
    struct xml *record = path != NULL ? read_record_with_checkpoints(path, &a) : NULL;
    const char *changed = NULL;
    struct qemu q = {.fd = -1};

    for (const struct xml *e = xml_find(record, "images/disk"); e != NULL; e = xml_next(e)) {
        const struct xml *now = stamp_take(xml_get(e, "path"), &a);

        if (now != NULL && !stamps_agree(e, now))
            changed = xml_get(e, "path");
    }
    /* If the guest has a process again, the change may be its own. */
    if (changed != NULL && xml_is(record, "image-changed", "") &&
        qemu_find(uri, guest, &q) == QEMU_NONE) {
        xml_set_attribute(record, "image-changed", changed);
        file_write(path, xml_print(record));
    }
    qemu_close(&q);
}

uint64_t metadata_version(const char *root, const char *guest, struct arena *a)
{
    uint64_t version = 0;

    for (enum metadata_kind kind = 0; kind < METADATA_KINDS; kind++)
        version = version * 3 +
                  file_version(arena_printf(a, "%s/%s", libvirt_directory(root, kind, a), guest));
    return version;
}
