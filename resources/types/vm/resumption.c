#include "resources/types/vm/resumption.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/error.h"
#include "base/file.h"

/* --------------------------------------------- the text of a `ran` marker file */

enum note_line { NOTE_ID, NOTE_RUN, NOTE_GROUP, NOTE_RESOURCE, NOTE_LOSS };

const char *format_last_run_marker(const struct guest *g, const char *loss)
{
    struct driver *d = g->driver;

    return arena_printf(&d->call, "%" PRIu64 "\n%" PRIu64 "\n%s\n%s\n%s", d->id, d->run, d->group,
                        d->resource, loss != NULL ? loss : "");
}

static const char *note_line(const struct state *s, const char *note, enum note_line line)
{
    for (unsigned i = 0; i < line && strchr(note, '\n') != NULL; i++)
        note = strchr(note, '\n') + 1;
    return arena_strndup(s->arena, note, strcspn(note, "\n"));
}

/* Return whether this resource created the `ran` marker among `files`. Another cluster may use the
 * same directory and resource id, so the group's or the resource's name must match as well. */
static bool last_run_was_ours(const struct driver *d, const struct state *s,
                              const struct state_files *files)
{
    const char *note = state_read_marker_text(s, files->newest[STATE_RAN].path);

    return strtoull(note_line(s, note, NOTE_ID), NULL, 10) == d->id &&
           (strcmp(note_line(s, note, NOTE_GROUP), d->group) == 0 ||
            strcmp(note_line(s, note, NOTE_RESOURCE), d->resource) == 0);
}

/* Get this resource's run number from the `ran` marker file among `files`; 0: unknown. */
static uint64_t read_last_run_number(const struct driver *d, const struct state *s,
                                     const struct state_files *files)
{
    const char *note = state_read_marker_text(s, files->newest[STATE_RAN].path);

    return last_run_was_ours(d, s, files) ? strtoull(note_line(s, note, NOTE_RUN), NULL, 10) : 0;
}

uint64_t resumption_run_of_state(const struct resumption *r)
{
    return read_last_run_number(r->guest->driver, r->source, &r->files);
}

/* Return whether the guest has run since the state `files` were written. That happens if a start
 * could not read this directory, or another node has a separate directory of the same name. */
static bool saved_state_is_outdated(const struct driver *d, const struct state *s,
                                    const struct state_files *files)
{
    uint64_t run = read_last_run_number(d, s, files);

    return run != 0 && run < d->last_run;
}

/* -------------------------------------------------------------------- finding */

static const struct state_file *find_resumable_file(const struct state_files *files)
{
    if (files->newest[STATE_SAVED].path != NULL)
        return &files->newest[STATE_SAVED];
    return files->newest[STATE_MOVED].path != NULL ? &files->newest[STATE_MOVED] : NULL;
}

/* Get why a guest with these state files has lost memory that was to be kept; NULL: no loss. */
static const char *why_memory_is_lost(const struct state *s, const struct state_files *files,
                                      uint64_t ran)
{
    static const struct {
        enum state_kind kind;
        const char *loss;
    } signs[] = {
        {STATE_MOVED, "the paused guest on the live migration's destination is gone"},
        {STATE_MOVING, "the guest's live migration was interrupted"},
        {STATE_STOPPING, "the guest was killed before its state was saved or migrated"},
        {STATE_SAVING, "saving the guest was interrupted"},
        {STATE_RESUMING, "the guest was killed while it was being resumed"},
        {STATE_ASIDE, "the guest's state was set aside when Domain was changed to another guest"},
    };
    const struct state_file *of = files->newest;
    const char *note = state_read_marker_text(s, of[STATE_STOPPING].path);

    if (of[STATE_STOPPING].token >= ran && note[0] != '\0')
        return note;
    for (size_t i = 0; i < COUNT(signs); i++)
        if (of[signs[i].kind].path != NULL && of[signs[i].kind].token >= ran)
            return signs[i].loss;
    return NULL;
}

static bool is_same_dir(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || file_is_same(a, b);
}

struct search {
    struct state_files files[RESUMPTION_DIRS_MAX]; /* The files in each StatePath directory. */
    uint64_t ran;       /* The highest fencing token of a `ran` marker file; 0: none. */
    const char *former; /* A former StatePath; NULL: none. */
    const char *unread; /* Error message if a former StatePath is unreadable, else NULL. */
    bool is_new;        /* The guest has not run or stopped with the present StatePath. */
    bool has_last_run;  /* A `ran` marker file may be from the guest's last run. */
};

static bool read_state_dir(struct resumption *r, struct search *search, const struct state *s)
{
    struct state_files *files = &search->files[r->dir_count];

    driver_progress(CONNECTION_CALL_MS, "the directory %s", s->dir);
    if (!state_read_files(s, files))
        return false;
    if (files->newest[STATE_RAN].token > search->ran)
        search->ran = files->newest[STATE_RAN].token;
    r->dirs[r->dir_count++] = *s;
    return true;
}

static void read_former_dirs(struct resumption *r, struct search *search, struct state present)
{
    const struct value *paths = r->guest->driver->state_paths;

    search->is_new = true;
    for (unsigned i = 0; paths != NULL && i < paths->len && i < RESUMPTION_DIRS_MAX - 1; i++) {
        struct state s = present;

        s.dir = paths->items[i].str;
        driver_progress(CONNECTION_CALL_MS, "the directory %s", s.dir);
        if (is_same_dir(s.dir, present.dir)) {
            search->is_new = false;
        } else if (s.dir[0] == '/') {
            search->former = s.dir;
            if (!read_state_dir(r, search, &s))
                search->unread =
                    arena_printf(s.arena, "cannot read the guest's former StatePath %s: %s", s.dir,
                                 strerror(errno));
        }
    }
}

/* Look for a saved state in one StatePath. It is stale if any StatePath shows a later run. */
static enum driver_outcome find_resumable_state_in_dir(struct resumption *r, struct search *search,
                                                       unsigned position)
{
    const struct state *s = &r->dirs[position];
    const struct state_files *files = &search->files[position];
    const struct state_file *ran = &files->newest[STATE_RAN], *state = find_resumable_file(files);
    const char *noted = note_line(s, state_read_marker_text(s, ran->path), NOTE_LOSS);

    if (files->later != NULL)
        return driver_fail(ERROR_INVALID_STATE,
                           "%s is from a later owner, another group or cluster, or from before a "
                           "restore; if the guest runs nowhere, remove its files there, or keep "
                           "its state as docs/types/vm.md says",
                           files->later);
    if (saved_state_is_outdated(r->guest->driver, s, files))
        return DRIVER_DONE;
    search->has_last_run |= ran->path != NULL;
    if (r->source == NULL && state != NULL && state->token >= search->ran) {
        r->source = s;
        r->files = *files;
    }
    r->is_under_way |= files->newest[STATE_RESUMING].token == s->token;
    if (r->loss == NULL)
        r->loss = why_memory_is_lost(s, files, search->ran);
    if (ran->token == search->ran && last_run_was_ours(r->guest->driver, s, files)) {
        r->is_known = true;
        if (ran->token == s->token && noted[0] != '\0')
            r->noted_loss = noted;
    }
    return DRIVER_DONE;
}

static enum driver_outcome check_state_path_change(struct resumption *r,
                                                   const struct search *search,
                                                   const struct state *present)
{
    /* Without a recorded run number, it is unknown whether the saved state is outdated. */
    bool is_doubtful = search->is_new && r->source != NULL && r->source->dir == present->dir &&
                       resumption_run_of_state(r) == 0;

    for (unsigned i = 0; is_doubtful && &r->dirs[i] != r->source; i++)
        if (search->files[i].newest[STATE_RAN].token >= find_resumable_file(&r->files)->token)
            return driver_set_answer(
                DRIVER_NOWHERE, ERROR_INVALID_STATE,
                "%s may be older than the guest's last run with StatePath %s; remove it to cold "
                "boot the guest, or, if it is the newest saved state, remove %s",
                find_resumable_file(&r->files)->path, r->dirs[i].dir,
                search->files[i].newest[STATE_RAN].path);
    if (r->source != NULL || r->loss != NULL)
        return DRIVER_DONE;
    if (!search->is_new && r->is_known &&
        search->files[r->dir_count - 1].newest[STATE_RAN].token == search->ran)
        return DRIVER_DONE; /* The guest's last stop has used the present directory. */
    /* If StatePath was changed while the guest ran, this may be a failover away from dead storage,
     * which must not wait for an operator. */
    if (search->unread != NULL && search->is_new)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_NOT_FOUND,
            "%s; the guest may have a saved state there: mount the directory, or "
            "create it empty to cold boot the guest",
            search->unread);
    r->loss = search->unread;
    return DRIVER_DONE;
}

static bool resource_ran_other_guest(const struct resumption *r)
{
    for (unsigned i = 0; i < r->dir_count; i++) {
        struct state s = r->dirs[i];
        const struct state_guest *other = NULL;
        struct state_files files;

        driver_progress(CONNECTION_CALL_MS, "the directory %s", s.dir);
        for (state_list_other_guests(&s, &other); other != NULL; other = other->next) {
            s.guest = other->name;
            if (state_read_files(&s, &files) && last_run_was_ours(r->guest->driver, &s, &files))
                return true;
        }
    }
    return false;
}

/* Each run with a StatePath leaves a `ran` marker file. If this node does not see that file, it
 * would not see a saved state either. */
static void report_missing_last_run(struct resumption *r)
{
    struct driver *d = r->guest->driver;
    const struct value *paths = d->state_paths;

    if (d->last_run != 0 && paths != NULL && paths->len > 0 && paths->items[0].str[0] == '/' &&
        !resource_ran_other_guest(r))
        r->loss = arena_printf(&d->call,
                               "%s has no files from the guest's last run; check that the "
                               "directory is mounted, and that all nodes share it",
                               paths->items[0].str);
}

enum driver_outcome find_saved_state_to_resume(struct guest *g, struct resumption *ret)
{
    const struct state present = guest_state_dir(g, g->driver->properties);
    enum driver_outcome outcome = DRIVER_DONE;
    struct search search = {0};

    *ret = (struct resumption){.guest = g};
    if (present.dir[0] != '\0' && present.dir[0] != '/')
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "StatePath must be an absolute path, not %s", present.dir);
    read_former_dirs(ret, &search, present);
    if (present.dir[0] != '\0' && !read_state_dir(ret, &search, &present))
        return driver_set_answer(
            DRIVER_NOT_HERE, error_from_errno(errno),
            "cannot read StatePath %s: %s; the guest may have a saved state there: "
            "mount or create the directory",
            present.dir, strerror(errno));
    for (unsigned i = 0; outcome == DRIVER_DONE && i < ret->dir_count; i++)
        outcome = find_resumable_state_in_dir(ret, &search, i);
    if (outcome == DRIVER_DONE && search.former != NULL)
        outcome = check_state_path_change(ret, &search, &present);
    if (outcome == DRIVER_DONE && ret->source == NULL && ret->loss == NULL && !search.has_last_run)
        report_missing_last_run(ret);
    ret->ran_token = search.ran;
    return outcome;
}

bool resumption_list_dirs(struct guest *g, struct resumption *ret)
{
    const struct state present = guest_state_dir(g, g->driver->properties);
    struct search search = {0};

    *ret = (struct resumption){.guest = g};
    read_former_dirs(ret, &search, present);
    bool is_readable = present.dir[0] == '\0' || read_state_dir(ret, &search, &present);

    ret->ran_token = search.ran;
    return is_readable;
}

/* ----------------------------------------------------------------- consuming */

static enum driver_outcome fail_to_record_run(const struct state *s)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, error_from_errno(errno),
        "cannot record in StatePath %s that the guest runs: %s; make it writable", s->dir,
        strerror(errno));
}

/* Keep the saved state of the guest of `s` from being resumed, if this resource ran it last. */
static bool set_aside_former_guest_state(const struct driver *d, struct state s, const char **loss)
{
    const struct state_file *state;
    struct state_files files;

    if (!state_read_files(&s, &files))
        return false;
    if (!last_run_was_ours(d, &s, &files))
        return true;
    state = find_resumable_file(&files);
    if (state != NULL || why_memory_is_lost(&s, &files, 0) != NULL)
        *loss = arena_printf(
            s.arena, "the property Domain no longer names guest %s, which was to be resumed",
            s.guest);
    if (state != NULL) {
        s.token = state->token;
        if (!state_sync_and_rename(&s, state->path, state_path(&s, STATE_ASIDE, 0)))
            return false;
    }
    if (files.newest[STATE_SAVED].path != NULL)
        *loss = arena_printf(s.arena, "%s; its state is set aside as %s", *loss,
                             state_path(&s, STATE_ASIDE, 0));
    return state_write_marker_text(files.newest[STATE_RAN].path, "");
}

enum driver_outcome set_aside_former_guest_states(const struct resumption *r, const char **ret_loss)
{
    const char *loss = NULL;

    for (unsigned i = 0; !r->is_known && i < r->dir_count; i++) {
        struct state s = r->dirs[i];
        const struct state_guest *other;

        driver_progress(CONNECTION_CALL_MS, "the directory %s", s.dir);
        if (!state_list_other_guests(&s, &other))
            return fail_to_record_run(&s);
        for (; other != NULL; other = other->next) {
            s.guest = other->name;
            if (!set_aside_former_guest_state(r->guest->driver, s, &loss))
                return fail_to_record_run(&s);
        }
    }
    *ret_loss = loss;
    return DRIVER_DONE;
}

/* Do the current StatePath first: if that fails, a saved state in a former one stays usable. */
enum driver_outcome invalidate_saved_state(const struct resumption *r, const char *loss)
{
    const char *present = driver_text(r->guest->driver, "StatePath");

    for (unsigned i = r->dir_count; i-- > 0;) {
        const struct state *s = &r->dirs[i];

        driver_progress(CONNECTION_CALL_MS, "the directory %s", s->dir);
        if (state_mark_guest_running(s, format_last_run_marker(r->guest, loss)) &&
            state_clear_marker(s, STATE_STOPPING))
            continue;
        if (s == r->source || strcmp(s->dir, present) == 0)
            return fail_to_record_run(s);
        driver_log("cannot clean up the former StatePath %s: %s", s->dir, strerror(errno));
    }
    return DRIVER_DONE;
}

/* A former StatePath may be read-only. The start must then fail before it creates a `ran` marker in
 * the current one, or the saved state would count as outdated. */
enum driver_outcome set_resuming_marker(const struct resumption *r)
{
    if (r->source != NULL && !state_set_marker(r->source, STATE_RESUMING))
        return fail_to_record_run(r->source);
    return DRIVER_DONE;
}

void clear_resuming_markers(const struct resumption *r)
{
    for (unsigned i = 0; i < r->dir_count; i++)
        state_clear_marker(&r->dirs[i], STATE_RESUMING);
}
