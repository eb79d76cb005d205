#include "resources/types/vm/resumption.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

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

/* Get a number from the `ran` marker file among `files`; 0: unknown. */
static uint64_t note_number(const struct state *s, const struct state_files *files,
                            enum note_line line)
{
    const char *note = state_read_marker_text(s, files->newest[STATE_RAN].path);

    return strtoull(note_line(s, note, line), nullptr, 10);
}

uint64_t resumption_run_of_state(const struct resumption *r)
{
    return note_number(r->source, &r->files, NOTE_RUN);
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

/* Returns whether the place can be read. */
static bool add_place(struct resumption *r, struct state s)
{
    struct place *p = &r->places[r->place_count++];

    *p = (struct place){.state = s};
    return state_read_files(&s, &p->files);
}

/* STORED(0.5.0): add the files in `path` that begin with `name`. Returns whether this resource has
 * run a guest of that name there. */
static bool add_place_by_name(struct resumption *r, const char *path, const char *name)
{
    struct driver *d = r->guest->driver;
    struct place *p = &r->places[r->place_count];

    add_place(r, (struct state){.dir = path, .guest = name, .token = d->token, .arena = &d->call});
    uint64_t id = note_number(&p->state, &p->files, NOTE_ID);

    /* Below level 8, a run would write beside the files of a later owner. */
    if (id != 0 && id != d->id)
        p->files = (struct state_files){.later = r->guest->directory == nullptr ? p->files.later
                                                                                : nullptr};
    return p->files.newest[STATE_RAN].path != nullptr;
}

/* Add the places in one StatePath. Returns 0, or why they cannot be read. */
static int add_state_path(struct resumption *r, const char *path, const char *former_name)
{
    const struct guest *g = r->guest;
    const struct state own = guest_state_in(g, path);

    driver_progress(CONNECTION_CALL_MS, "the directory %s", path);
    for (unsigned i = 0; i < r->place_count; i++)
        if (file_is_same(r->places[i].state.dir, path))
            return 0;
    int error = access(path, R_OK | X_OK) == 0 ? 0 : errno;
    bool is_seen = g->directory != nullptr ? add_place(r, own) : error == 0;

    if (!is_seen && errno != ENOENT)
        error = errno;
    is_seen |= add_place_by_name(r, path, g->name);
    if (former_name != nullptr)
        is_seen |= add_place_by_name(r, path, former_name);
    if (!is_seen)
        r->unseen = own.dir;
    return error;
}

/* Look for a saved state in one place. It is stale if the cluster, or any place, knows of a later
 * run. That happens if a node has a separate directory of the same name. */
static void search_place(struct resumption *r, const struct place *p)
{
    const struct state *s = &p->state;
    const struct state_file *ran = &p->files.newest[STATE_RAN];
    const struct state_file *state = find_resumable_file(&p->files);
    const char *noted = note_line(s, state_read_marker_text(s, ran->path), NOTE_LOSS);
    uint64_t run = note_number(s, &p->files, NOTE_RUN);

    if (run != 0 && run < r->guest->driver->last_run)
        return;
    if (r->source == nullptr && state != nullptr && state->token >= r->ran_token) {
        r->source = s;
        r->files = p->files;
    }
    r->is_under_way |= p->files.newest[STATE_RESUMING].token == s->token;
    if (r->loss == nullptr)
        r->loss = why_memory_is_lost(s, &p->files, r->ran_token);
    if (ran->path != nullptr && ran->token == r->ran_token) {
        r->is_known = true;
        if (ran->token == s->token && noted[0] != '\0')
            r->noted_loss = noted;
    }
}

bool resumption_read(struct guest *g, const char *former_name, struct resumption *ret)
{
    const char *present = driver_text(g->driver, "StatePath");

    *ret = (struct resumption){.guest = g};
    int error = present[0] == '/' ? add_state_path(ret, present, former_name) : 0;

    VALUE_EACH (path, g->driver->state_paths)
        if (path->str[0] == '/' && ret->place_count + 3 <= RESUMPTION_PLACES_MAX)
            add_state_path(ret, path->str, former_name);
    for (unsigned i = 0; i < ret->place_count; i++)
        if (ret->places[i].files.newest[STATE_RAN].token > ret->ran_token)
            ret->ran_token = ret->places[i].files.newest[STATE_RAN].token;
    for (unsigned i = 0; i < ret->place_count; i++)
        search_place(ret, &ret->places[i]);
    errno = error;
    return error == 0;
}

enum driver_outcome find_saved_state_to_resume(struct guest *g, const char *former_name,
                                               struct resumption *ret)
{
    const char *present = driver_text(g->driver, "StatePath");

    if (!resumption_read(g, former_name, ret))
        return driver_set_answer(
            DRIVER_NOT_HERE, error_from_errno(errno),
            "cannot read StatePath %s: %s; the guest may have a saved state there: "
            "mount or create the directory",
            present, strerror(errno));
    if (present[0] != '\0' && present[0] != '/')
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "StatePath must be an absolute path, not %s", present);
    for (unsigned i = 0; i < ret->place_count; i++)
        if (ret->places[i].files.later != nullptr)
            return driver_fail(ERROR_INVALID_STATE,
                               "%s is from a later owner, another group or cluster, or from before "
                               "a restore; if the guest runs nowhere, remove its files there, or "
                               "keep its state as docs/types/vm.md says",
                               ret->places[i].files.later);
    return DRIVER_DONE;
}

/* ----------------------------------------------------------------- consuming */

static enum driver_outcome fail_to_record_run(const struct state *s)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, error_from_errno(errno),
        "cannot record in StatePath %s that the guest runs: %s; make it writable", s->dir,
        strerror(errno));
}

static bool has_files(const struct place *p)
{
    for (enum state_kind kind = 0; kind < STATE_KINDS; kind++)
        if (p->files.newest[kind].path != nullptr)
            return true;
    return false;
}

/* Do this run's place first: if that fails, a saved state in another one stays usable. Files that
 * begin with the guest's name are removed once its directory has a `ran` marker. */
enum driver_outcome invalidate_saved_state(const struct resumption *r, const char *loss)
{
    const struct guest *g = r->guest;
    bool has_state_path = driver_text(g->driver, "StatePath")[0] == '/';

    for (unsigned i = 0; i < r->place_count; i++) {
        const struct state *s = &r->places[i].state;
        bool is_present = i == 0 && has_state_path;
        bool is_left = has_state_path && g->directory != nullptr &&
                       strcmp(basename(s->dir), g->directory) != 0;

        if (!is_present && !has_files(&r->places[i]))
            continue;
        driver_progress(CONNECTION_CALL_MS, "the directory %s", s->dir);
        if (state_mark_guest_running(s, format_last_run_marker(g, loss)) &&
            state_clear_marker(s, STATE_STOPPING) && (!is_left || state_clear_marker(s, STATE_RAN)))
            continue;
        if (s == r->source || is_present)
            return fail_to_record_run(s);
        driver_log("cannot clean up the former StatePath %s: %s", s->dir, strerror(errno));
    }
    if (r->place_count > 0)
        driver_report_guest_files(GUEST_FILES_DIRECTORY);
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
    for (unsigned i = 0; i < r->place_count; i++)
        state_clear_marker(&r->places[i].state, STATE_RESUMING);
}
