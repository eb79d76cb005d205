/* Private to the recorder process: its loop (process.c), the windows of its services (windows.c),
 * the attribution of events to those (attribution.c), and their writes (writes.c). One thread. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_PRIVATE_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_PRIVATE_H

#include "resources/inspect/recorder/changes.h"
#include "resources/inspect/recorder/file_events.h"
#include "resources/inspect/recorder/lineage.h"
#include "resources/inspect/recorder/open_files.h"
#include "resources/inspect/recorder/protocol.h"
#include "resources/inspect/recorder/units.h"
#include "resources/inspect/recorder/written_data.h"

enum { CHANGED_PATHS_MAX = 16 };

enum window {
    WINDOW_CLOSED,
    WINDOW_STARTING,  /* Everything that the service opens is noted. */
    WINDOW_ARMED,     /* A file has changed, and the service has not opened it yet. */
    WINDOW_RELOADING, /* Only the events of the reloading processes are noted. */
};

/* Times are by clock_slewed_ms(). */
struct service {
    uint64_t id, start, run, online_ms; /* As in protocol.h. */
    enum service_kind kind;
    pid_t guardian;
    struct units units;
    struct notes notes;

    enum window window;
    uint64_t opened_ms;   /* When the window entered its state. */
    uint64_t last_new_ms; /* When the service last loaded a new path. */
    unsigned reloaded;    /* How many paths the reload has added. */
    struct changed_path {
        char *path;
        bool is_opened;
    } changed[CHANGED_PATHS_MAX];
    unsigned changed_count;
    bool has_unseen_systemctl; /* A script ran systemctl, with arguments that are not known. */

    uint64_t visit_ms; /* When /proc is read next, and the record stored if it has changed. */
    bool needs_thorough_visit, needs_unit_files;
    char *gap_unless_stored; /* Not NULL: the stored record is yet to be loaded. */
    struct value defines;    /* Paths that are yet to be noted. In `arena`. */

    struct written_data written;
    struct units containers;   /* The containers that an engine runs for the service. */
    uint64_t writers_visit_ms; /* When its processes are next searched for open data files. */
    uint64_t missed_since_ms;  /* Not 0: writes since then may have caused no event. */
    bool has_outage;           /* The service has run before this process. */
    bool is_ready;             /* `written.ready_ms` is final. */
    bool has_ended;

    struct arena arena;
    UT_hash_handle by_id, by_guardian;
};

struct recording {
    uv_loop_t loop;
    char *dir, *records_dir;   /* The data directory without symbolic links, and DATA/observed. */
    struct mount_table mounts; /* The cluster's storage has the role MOUNT_HELD. */
    struct arena mounts_arena;
    char *cgroups_top; /* May be NULL. */
    struct record_sources sources;
    struct file_events events;
    struct lineage lineage;
    struct mutes mutes;
    struct accounts accounts;
    struct changes changes;
    struct service *by_id, *by_guardian;
    uint64_t batch;          /* Counts the batches of events. */
    uint64_t armed_events;   /* Events outside of starts, in the present budget of may_arm(). */
    uint64_t budget_ends_ms; /* When the next budget may begin. */
    unsigned starting_count; /* Start windows at the last batch with events. */
    unsigned end_count;      /* Services that wait for windows_remove_ended(). */
    bool has_unread_opens;
    bool was_armed;          /* Set by windows_on_change(). */
    struct bytes with_units; /* For one batch: the services that have units and an open window. */
    struct bytes backlog;    /* Events below guardians that the daemon has not named yet. */
    uint64_t backlog_ms;     /* When the backlog was last of use. */
    struct unit_files_query query;
    uint64_t queried_id, queried_start;
};

static inline bool service_is_below_guardian(const struct service *s)
{
    return s->kind == SERVICE_PROCESS || s->kind == SERVICE_SCRIPT;
}

/* Apply a message of the daemon about a resource. */
void windows_apply_message(struct recording *r, const struct value *message);
void windows_on_change(const char *dir, const char *path, enum change what, void *data);
/* Note that the process `p` of the service has used `path`, if the service's window admits that.
 * `p` is a copy if it comes from the backlog. */
void windows_note(struct recording *r, struct service *s, struct lineage_process *p,
                  const char *path, unsigned use);
/* Give a gap to each service that is starting or reloading. */
void windows_set_gap(struct recording *r, const char *clause);
/* Close the windows that are due, and store records, for a short while. Returns when to call it
 * again. `ret_is_open` says whether a window is open. */
uint64_t windows_advance(struct recording *r, bool *ret_is_open);
/* Append the service's processes to `pids`. */
void windows_list_processes(struct recording *r, struct service *s, struct bytes *pids);
/* Finish with the services that have stopped. All their write events must have been attributed. */
void windows_remove_ended(struct recording *r);
void windows_release(struct recording *r);

void writes_begin(struct recording *r, struct service *s, const struct value *message);
void writes_on_online(struct recording *r, struct service *s);
/* Hand the write events of the batch to their services. */
void writes_attribute(struct recording *r);
/* Have all services search for recent writes that may have been missed. */
void writes_note_loss(struct recording *r);
/* Report the data places that are due. Returns when to call it again. */
uint64_t writes_advance(struct recording *r, struct service *s, bool may_visit);
void writes_end(struct service *s);

/* Hand the events of the batch to their services. */
void attribute_events(struct recording *r);
/* Drop the backlog if no service has needed it for a while. */
void attribution_expire_backlog(struct recording *r);
void attribution_release(struct recording *r);
/* Return whether a process below the guardian of `s` is a part of the service. */
bool descent_is_of_service(const struct descent *d, const struct service *s);
/* Get the identity of a process, or else that of its parent. Reads /proc once for each batch. */
const struct record_account *find_account(struct recording *r, struct lineage_process *p);

#endif
