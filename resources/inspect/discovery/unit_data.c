#include "resources/inspect/discovery/unit_data.h"

#include <pwd.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/discovery/contents.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/file_contents.h"
#include "resources/inspect/places.h"

enum { USERS_MAX = 2000, DEPTH_MAX = 4, TEXT_BYTES_MAX = 256 << 10, ID_NOBODY = 65534 };

/* -------------------------------------------------------------------- places */

static bool is_gone_after_reboot(const struct found_path *f)
{
    return f->mount->is_in_memory && !f->mount->is_from_outside;
}

/* A volume that is mounted there would hide the files of other programs. */
static bool is_common_directory(const char *path)
{
    return place_is_standard_directory(path) ||
           name_is_in_list(path, "/var/lib/containerd /var/lib/containers /var/lib/docker "
                                 "/var/lib/misc /var/lib/private /var/local /var/opt");
}

/* Add the directory `f`, or that of the file `f`. */
static void add_data(struct subject *s, const struct found_path *f, const char *reason,
                     bool is_guess)
{
    const struct found_path *directory = f->kind == PATH_FILE ? f->parent : f;

    if (directory->kind != PATH_DIRECTORY || is_gone_after_reboot(f))
        return;
    if (!is_common_directory(directory->path))
        subject_add_data(s, (struct data_directory){.path = directory->path,
                                                    .reason = reason,
                                                    .is_guess = is_guess,
                                                    .is_shared = directory->mount->is_shared});
    else if (f->kind == PATH_FILE)
        subject_gap(s,
                    "The file %s seems to be data, but it cannot move with the service, because "
                    "other programs use its directory. Give it a directory of its own.",
                    f->path);
}

static void note_disposable(struct subject *s, const struct found_path *f)
{
    const char *path = f->kind == PATH_DIRECTORY || place_is_standard_directory(f->parent->path)
                           ? f->path
                           : f->parent->path;

    if (place_is_runtime_interface(f->path) || place_is_standard_directory(path))
        return;
    if (place_is_log(f->path) || place_is_disposable(f->path))
        text_set_add(&s->disposable, path);
    else if (f->kind == PATH_FILE && !place_is_process_marker(f->path) &&
             (place_is_configuration(f->path) || place_is_packaged(f->path)))
        subject_gap(s,
                    "The service writes to %s, which lies among configuration or programs. If "
                    "that is data, name its directory with --directories.",
                    f->path);
}

/* ------------------------------------------------------------ strong evidence */

/* Instances of one program share its directory in /var/lib. */
void unit_data_note_written(struct subject *s, const struct found_path *f, const char *reason)
{
    const char *top = place_top_directory(f->kind == PATH_FILE ? f->parent->path : f->path, s->a);
    bool takes_top = !s->is_one_of_many && !is_common_directory(top);

    add_data(s, takes_top ? path_lookup(s->lookup, top) : f, reason, false);
}

static void note_volume(struct subject *s, const struct process_path *p)
{
    const struct found_path *volume = path_lookup(s->lookup, p->volume);

    if (volume->kind != PATH_DIRECTORY || place_is_runtime_interface(p->own) ||
        place_is_runtime_interface(p->volume) || is_gone_after_reboot(volume))
        return;
    if (place_is_never_data(p->own) || place_is_never_data(p->volume))
        text_set_add(&s->disposable, volume->path);
    else if (is_common_directory(volume->path))
        subject_gap_common_volume(s, volume->path);
    else
        add_data(s, volume, "it is mounted writable into the service", false);
}

void unit_data_note_used(struct subject *s, const struct process_path *p)
{
    if (p->path == NULL) {
        if (p->use == RECORD_WRITE && place_may_hold_data(p->own))
            subject_gap(s,
                        "The service writes data to %s in a root file system of its own. Give it "
                        "a volume for that directory.",
                        path_parent(p->own, s->a));
        return;
    }
    if (p->volume != NULL) {
        note_volume(s, p);
        return;
    }
    const struct found_path *f = path_lookup(s->lookup, p->path);

    if (f->kind == PATH_BROKEN)
        subject_gap(s, "The service uses %s, whose file system does not answer.", f->path);
    else if ((f->kind != PATH_FILE && f->kind != PATH_DIRECTORY) || is_common_directory(f->path))
        return;
    else if (!place_may_hold_data(f->path))
        note_disposable(s, f);
    else if (f->kind == PATH_FILE)
        unit_data_note_written(
            s, f, arena_printf(s->a, "it has %s open for writing", path_name(f->path)));
    else if (place_is_state(f->path))
        unit_data_note_written(s, f, "it is the working directory");
    else
        text_set_add(&s->doubtful, f->path);
}

void unit_data_note_declared(struct subject *s, const char *setting, const char *path)
{
    const struct found_path *f = path_lookup(s->lookup, path);

    if (f->kind == PATH_DIRECTORY && place_may_hold_data(f->path))
        add_data(s, f, arena_printf(s->a, "the unit has it in %s", setting), false);
    else if (f->kind == PATH_DIRECTORY)
        note_disposable(s, f);
}

/* --------------------------------------------------------------- configuration */

static char *read_new_text(struct subject *s, const struct found_path *f)
{
    for (const struct source_text *t = s->mentions.texts; t != nullptr; t = t->next)
        if (strcmp(t->path, f->path) == 0)
            return nullptr;
    return f->kind == PATH_FILE ? file_contents_text(f, TEXT_BYTES_MAX, s->a) : nullptr;
}

/* A file in sites-available or the like is in use only through a link elsewhere. */
static bool is_not_in_use(struct subject *, const char *path)
{
    return name_is_leftover(path_name(path)) || strstr(path_name(path), "-available") != nullptr;
}

static void read_configuration(struct subject *s, const char *path, unsigned depth)
{
    const struct contents_scope scope = {
        .depth = depth, .follows_links = true, .omits = is_not_in_use};

    for (auto f = contents_list(s, path_lookup(s->lookup, path), scope); *f != nullptr; f++) {
        char *text = read_new_text(s, *f);

        if (text != NULL && !text_starts_with(text, "#!") && strstr(text, "-----BEGIN ") == NULL)
            mentions_add(&s->mentions, TEXT_SETTINGS, (*f)->path, text, false);
    }
}

/* A package's scripts name the paths of many cases that do not apply. */
static void read_own_scripts(struct subject *s)
{
    for (const struct mention *m = s->mentions.first; m != nullptr; m = m->next) {
        const struct found_path *f = path_lookup(s->lookup, m->word[0] == '/' ? m->word : "/");
        char *text = place_is_packaged(f->path) ? nullptr : read_new_text(s, f);

        if (text != nullptr && (text_starts_with(text, "#!") ||
                                name_is_in_list(path_suffix(f->path), "js php pl py rb sh")))
            mentions_add(&s->mentions, TEXT_PROGRAM, f->path, text, false);
    }
}

/* The start was not observed, and a server closes its configuration once it has read it. */
static void read_configurations(struct subject *s)
{
    if (s->package == nullptr)
        read_own_scripts(s);
    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next) {
        if (m->word[0] != '/' || !place_is_configuration(m->word) ||
            place_is_machine_specific(m->word))
            continue;
        read_configuration(s, m->word, 1);
        if (s->is_one_of_many) /* The package's directories are those of all instances. */
            s->packaged.count = 0;
    }
    for (unsigned i = 0; i < s->packaged.count; i++)
        if (path_is_within(s->packaged.items[i], "/etc"))
            read_configuration(s, s->packaged.items[i], DEPTH_MAX);
}

/* -------------------------------------------------------------- weak evidence */

/* Root may write everywhere, so only the service's other accounts count. */
static bool is_writable_by_service(const struct subject *s, const struct found_path *f)
{
    for (const struct subject_account *a = s->accounts; a < s->accounts + s->account_count; a++)
        if ((f->uid == a->uid && (f->mode & S_IWUSR) != 0) ||
            (f->gid == a->gid && a->gid != 0 && (f->mode & S_IWGRP) != 0))
            return true;
    return false;
}

/* A service that runs only as root may have written any file that is newer than its start. */
static bool seems_written(struct subject *s, const struct found_path *top)
{
    if (is_writable_by_service(s, top))
        return true;
    for (auto f = contents_list(s, top, (struct contents_scope){.depth = DEPTH_MAX}); *f; f++)
        if ((*f)->kind == PATH_FILE && place_may_hold_data((*f)->path) &&
            (s->account_count > 0 ? is_writable_by_service(s, *f)
                                  : s->started_ms != 0 && (*f)->modified_ms >= s->started_ms))
            return true;
    return false;
}

static bool is_served_content(const char *path)
{
    return path_is_within(path, "/srv") || path_is_within(path, "/var/www");
}

/* Add `f` if the service may write there, which `is_trusted` takes for granted. */
static void weigh(struct subject *s, const struct found_path *f, const char *sign, bool is_trusted)
{
    if (is_common_directory(f->path) || !place_may_hold_data(f->path) ||
        subject_data_contains(s, f->path))
        return;
    if (is_trusted || seems_written(s, f))
        add_data(s, f, arena_printf(s->a, "%s, and it may write there", sign), true);
    else if (f->kind == PATH_DIRECTORY && (place_is_state(f->path) || is_served_content(f->path)))
        text_set_add(&s->doubtful, f->path);
}

/* A server that runs as root writes with its own rights, or with those of each client. */
static bool may_write_for_clients(const struct subject *s, const struct found_path *f)
{
    bool is_for_programs = path_is_within(f->path, "/opt") || path_is_within(f->path, "/usr");
    bool is_roots_alone = f->uid == 0 && (f->mode & (S_IWGRP | S_IWOTH)) == 0;

    return s->runs_as_root && f->kind == PATH_DIRECTORY && !(is_for_programs && is_roots_alone);
}

static void weigh_mention(struct subject *s, const struct mention *m)
{
    const struct found_path *f = path_lookup(s->lookup, m->word);
    const char *source =
        m->source->path[0] != '\0' ? m->source->path : "its command or environment";

    /* The service may create the file later. */
    if (f->kind == PATH_MISSING && f->parent != NULL && place_may_hold_data(f->path) &&
        is_writable_by_service(s, f->parent))
        f = f->parent;
    /* An application that no package has installed works among its own code. */
    bool may_be_code = s->package == nullptr && text_set_has(&s->doubtful, f->path);

    if (f->kind == PATH_DIRECTORY || (f->kind == PATH_FILE && (f->mode & S_IXUSR) == 0))
        weigh(s, f, arena_printf(s->a, "%s names it", source),
              m->source->kind == TEXT_SETTINGS && may_write_for_clients(s, f));
    if (f->kind == PATH_DIRECTORY && is_served_content(f->path) && place_may_hold_data(f->path) &&
        !may_be_code)
        add_data(s, f, arena_printf(s->a, "%s names it as content to serve", source), true);
}

/* Programs keep their settings in a home under names that begin with a dot. */
static bool is_hidden(struct subject *, const char *path)
{
    return path_name(path)[0] == '.';
}

static const struct found_path **list_visible(struct subject *s, const struct found_path *directory)
{
    return contents_list(s, directory, (struct contents_scope){1, true, is_hidden}) + 1;
}

/* A setting such as ~/mail means a directory of each client. The whole home moves, because its
 * owner could make root mount elsewhere. Without such a setting, only the administrator knows
 * whether the files in a home have come through the service. */
static void weigh_home(struct subject *s, const struct found_path *home)
{
    if (home->kind != PATH_DIRECTORY || is_common_directory(home->path))
        return;
    for (const struct source_text *t = s->mentions.texts; t != nullptr; t = t->next) {
        for (const char *at = t->text; t->kind == TEXT_SETTINGS && (at = strstr(at, "~/")); at++) {
            const char *name = arena_strndup(s->a, at + 2, strcspn(at + 2, " \t\r\n\"':;,"));

            if (name[0] != '\0' &&
                path_lookup(s->lookup, found_path_child(home, name, s->a))->kind == PATH_DIRECTORY)
                add_data(s, home, arena_printf(s->a, "%s names ~/%s", t->path, name), true);
        }
    }
    if (s->uses_pam && !home->mount->is_shared && text_is_printable(home->path) &&
        *list_visible(s, home) != nullptr)
        text_set_add(&s->homes, home->path);
}

void unit_data_search(struct subject *s)
{
    const struct passwd *user;

    for (unsigned i = 0; i < s->doubtful.count; i++)
        weigh(s, path_lookup(s->lookup, s->doubtful.items[i]), "it is the working directory",
              false);
    VALUE_EACH (path, value_get(known_program_of(s), "data"))
        add_data(s, path_lookup(s->lookup, path->str), "this program is known to write there",
                 true);
    read_configurations(s);
    for (unsigned i = 0; i < s->packaged.count; i++) {
        const struct found_path *f = path_lookup(s->lookup, s->packaged.items[i]);

        if (f->kind == PATH_DIRECTORY &&
            (place_is_state(f->path) || path_is_within(f->path, "/srv")))
            weigh(s, f, "it is the service's own directory",
                  s->runs_as_root || s->account_count == 0);
    }
    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next)
        if (m->word[0] == '/')
            weigh_mention(s, m);
    setpwent();
    for (unsigned i = 0; s->runs_as_root && i < USERS_MAX && (user = getpwent()) != nullptr; i++)
        if (user->pw_uid >= ID_FIRST_PERSON && user->pw_dir[0] == '/')
            weigh_home(s, path_lookup(s->lookup, user->pw_dir));
    endpwent();
}

/* ------------------------------------------------------------ the whole service */

static bool is_settled(struct subject *s, const char *path)
{
    for (unsigned i = 0; i < s->examined_count; i++)
        if (subject_data_contains(s->units[i], path))
            return true;
    return !place_may_hold_data(path) || path_is_within(path, DISCOVERY_STORAGE_PARENT);
}

/* An application's own code may name its directory, and no configuration. */
static void search_owned(struct subject *s, const char *parent)
{
    const struct contents_scope scope = {.depth = 3, .omits = is_settled};

    for (auto f = contents_list(s, path_lookup(s->lookup, parent), scope) + 1; *f != nullptr; f++)
        if ((*f)->kind == PATH_DIRECTORY && is_writable_by_service(s, *f) &&
            (*f)->uid != ID_NOBODY && (*f)->gid != ID_NOBODY)
            add_data(s, *f, "an account of the service owns it", true);
}

static void weigh_other_writers(struct subject *s)
{
    unsigned kept = 0;

    processes_find_other_writers(s);
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        if (d->other_writer != NULL && d->is_guess) {
            text_set_add(&s->doubtful, d->path);
            continue;
        }
        if (d->other_writer != NULL && !d->is_shared)
            subject_note(s,
                         "%s writes to %s, too, and is no part of the service. Stop it before "
                         "the data is moved, and add it to the group.",
                         d->other_writer, d->path);
        s->data[kept++] = *d;
    }
    s->data_count = kept;
}

/* The owner of a mount point's parent could make root mount elsewhere. So take that parent, where
 * it has nothing else. */
static void rise_to_directories_of_root(struct subject *s)
{
    for (struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        const struct found_path *f = path_lookup(s->lookup, d->path);

        while (f->parent->uid != 0 && f->parent->mount == f->mount &&
               !is_common_directory(f->parent->path) && list_visible(s, f->parent)[0] == f &&
               list_visible(s, f->parent)[1] == nullptr)
            f = f->parent;
        if (f->parent->uid == 0)
            d->path = f->path;
    }
}

static void take_over(struct subject *s, const struct subject *unit)
{
    for (unsigned i = 0; i < unit->data_count; i++)
        subject_add_data(s, unit->data[i]);
    for (unsigned i = 0; i < unit->account_count; i++)
        subject_add_account(s, unit->accounts[i].uid, unit->accounts[i].gid);
    text_set_add_all(&s->disposable, &unit->disposable);
    text_set_add_all(&s->doubtful, &unit->doubtful);
    text_set_add_all(&s->homes, &unit->homes);
}

void unit_data_merge(struct subject *s)
{
    static const char *const parents[] = {"/var/lib", "/var/spool", "/var/opt", "/var/local",
                                          "/var/www", "/srv",       "/opt"};
    bool has_own_accounts = !s->is_one_of_many; /* The instances of a template share theirs. */

    for (unsigned i = 1; i < s->unit_count; i++) {
        bytes_append(&s->pids, s->units[i]->pids.data, s->units[i]->pids.len);
        if (!s->units[i]->is_managed)
            take_over(s, s->units[i]);
    }
    for (unsigned i = 0; i < COUNT(parents) && s->account_count > 0 && has_own_accounts; i++)
        search_owned(s, parents[i]);
    rise_to_directories_of_root(s);
    weigh_other_writers(s);
}
