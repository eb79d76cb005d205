#include "resources/inspect/discovery/unit_data.h"

#include <dirent.h>
#include <pwd.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/discovery/contents.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/file_contents.h"
#include "resources/inspect/places.h"

enum {
    ENTRIES_MAX = 2000, /* Of one directory. */
    DEPTH_MAX = 3,
    VISITS_MAX = 600, /* Of one search for configuration, or for an account's directories. */
    TEXT_BYTES_MAX = 256 << 10,
    UID_FIRST_PERSON = 1000,
    ID_NOBODY = 65534,
};

/* -------------------------------------------------------------------- places */

static bool exists(const struct found_path *f)
{
    return f->kind == PATH_FILE || f->kind == PATH_DIRECTORY;
}

static bool is_gone_after_reboot(const struct found_path *f)
{
    return f->mount->is_in_memory && !f->mount->is_from_outside;
}

/* A volume that is mounted there would hide the files of other programs. */
static bool is_common_directory(const char *path)
{
    return place_is_standard_directory(path) ||
           name_is_in_list(path, "/var/lib/misc /var/lib/private /var/local /var/opt");
}

static bool is_in_engine_store(struct subject *s, const char *path)
{
    return path_is_within_any(path, known_list("engine_stores", s->a));
}

static void add_directory(struct subject *s, const struct found_path *f, const char *reason,
                          bool is_guess)
{
    if (f->kind == PATH_DIRECTORY && !is_common_directory(f->path) && !is_gone_after_reboot(f))
        subject_add_data(s, (struct data_directory){.path = f->path,
                                                    .reason = reason,
                                                    .is_guess = is_guess,
                                                    .is_shared = f->mount->is_shared});
}

/* Add the directory that holds `f`. Instances of one program share its directory in /var/lib. */
static void add_directory_of(struct subject *s, const struct found_path *f, const char *reason,
                             bool is_guess)
{
    const struct found_path *directory = f->kind == PATH_DIRECTORY ? f : f->parent;

    if (subject_data_contains(s, f->path) || is_in_engine_store(s, f->path))
        return;
    const char *top = place_top_directory(directory->path, s->a);

    if (!s->is_one_of_many && !is_guess && !is_common_directory(top))
        directory = path_lookup(s->lookup, top);
    if (f->kind == PATH_FILE && is_common_directory(directory->path) && !is_gone_after_reboot(f))
        subject_gap(s,
                    "The file %s seems to be data, but it cannot move with the service, because "
                    "other programs use its directory. Give it a directory of its own.",
                    f->path);
    add_directory(s, directory, reason, is_guess);
}

static void note_disposable(struct subject *s, const struct found_path *f)
{
    const char *path = f->kind == PATH_DIRECTORY || place_is_standard_directory(f->parent->path)
                           ? f->path
                           : f->parent->path;

    if ((place_is_log(f->path) || place_is_disposable(f->path)) &&
        !place_is_runtime_interface(f->path) && !place_is_standard_directory(path))
        text_set_add(&s->disposable, path);
}

/* ------------------------------------------------------------ strong evidence */

static void note_written_file(struct subject *s, const struct found_path *f)
{
    if (path_suggests_data(f->path))
        add_directory_of(s, f, arena_printf(s->a, "it has %s open for writing", path_name(f->path)),
                         false);
    else if (place_is_log(f->path) || place_is_disposable(f->path))
        note_disposable(s, f);
    else if (!place_is_process_marker(f->path) && !place_is_runtime_interface(f->path))
        subject_gap(s,
                    "The service writes to %s, which lies among configuration or programs. If "
                    "that is data, name its directory with --directories.",
                    f->path);
}

static void note_volume(struct subject *s, const struct process_path *p)
{
    const struct found_path *volume = path_lookup(s->lookup, p->volume);

    if (volume->kind != PATH_DIRECTORY || place_is_runtime_interface(p->own) ||
        place_is_runtime_interface(p->volume) || is_gone_after_reboot(volume))
        return;
    if (path_is_for_scratch(p->own) || path_is_for_scratch(p->volume))
        text_set_add(&s->disposable, volume->path);
    else if (is_common_directory(volume->path))
        subject_gap_common_volume(s, volume->path);
    else
        add_directory(s, volume, "it is mounted writable into the service", false);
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
    else if (f->kind == PATH_FILE)
        note_written_file(s, f);
    else if (f->kind != PATH_DIRECTORY || is_common_directory(f->path))
        return;
    else if (!path_suggests_data(f->path))
        note_disposable(s, f);
    else if (place_is_state(f->path))
        add_directory_of(s, f, "it is the working directory", false);
    else
        text_set_add(&s->doubtful, f->path);
}

void unit_data_note_written(struct subject *s, const char *path)
{
    const struct found_path *f = path_lookup(s->lookup, path);

    if (exists(f))
        add_directory_of(s, f, "it was seen to write there", false);
}

void unit_data_note_declared(struct subject *s, const char *setting, const char *path)
{
    const struct found_path *f = path_lookup(s->lookup, path);

    if (f->kind != PATH_DIRECTORY)
        return;
    /* The name of /etc/NAME alone does not look like configuration. */
    if (path_suggests_data(f->path) && !path_is_within(f->path, "/etc"))
        add_directory(s, f, arena_printf(s->a, "the unit has it in %s", setting), false);
    else
        note_disposable(s, f);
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
static bool may_have_written(struct subject *s, const struct found_path *f)
{
    return f->kind == PATH_FILE && place_may_hold_data(f->path) &&
           (s->account_count > 0 ? is_writable_by_service(s, f)
                                 : s->started_ms != 0 && f->modified_ms >= s->started_ms);
}

static bool seems_written(struct subject *s, const struct found_path *directory)
{
    return is_writable_by_service(s, directory) ||
           contents_find(s, directory, may_have_written) != nullptr;
}

static bool has_read(const struct subject *s, const char *path)
{
    for (const struct source_text *t = s->mentions.texts; t != nullptr; t = t->next)
        if (strcmp(t->path, path) == 0)
            return true;
    return false;
}

static void read_configuration(struct subject *s, const struct found_path *f, unsigned depth,
                               unsigned *visits)
{
    if (++*visits > VISITS_MAX || name_is_leftover(path_name(f->path)) || has_read(s, f->path))
        return;
    char *text = f->kind == PATH_FILE ? file_contents_text(f, TEXT_BYTES_MAX, s->a) : NULL;

    if (text != NULL && !text_starts_with(text, "#!") && strstr(text, "-----BEGIN ") == NULL)
        mentions_add(&s->mentions, TEXT_SETTINGS, f->path, text, false);
    if (f->kind != PATH_DIRECTORY || depth > DEPTH_MAX)
        return;
    for (const struct directory_entry *e = found_path_list(f, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL; e++)
        /* What is in use of sites-available and the like has a link elsewhere. */
        if (strstr(e->name, "-available") == NULL)
            read_configuration(s, path_lookup(s->lookup, found_path_child(f, e->name, s->a)),
                               depth + 1, visits);
}

/* A package's scripts name the paths of many cases that do not apply. */
static void read_own_scripts(struct subject *s)
{
    for (const struct mention *m = s->mentions.first; m != nullptr; m = m->next) {
        const struct found_path *f = path_lookup(s->lookup, m->word[0] == '/' ? m->word : "/");
        char *text = f->kind == PATH_FILE && !place_is_packaged(f->path) && !has_read(s, f->path)
                         ? file_contents_text(f, TEXT_BYTES_MAX, s->a)
                         : nullptr;

        if (text != nullptr && (text_starts_with(text, "#!") ||
                                name_is_in_list(path_suffix(f->path), "js php pl py rb sh")))
            mentions_add(&s->mentions, TEXT_PROGRAM, f->path, text, false);
    }
}

/* The start was not observed, and a server closes its configuration once it has read it. */
static void read_configurations(struct subject *s)
{
    unsigned visits = 0;

    if (s->package == nullptr)
        read_own_scripts(s);
    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next)
        if (m->word[0] == '/' && place_is_configuration(m->word) &&
            !place_is_machine_specific(m->word))
            read_configuration(s, path_lookup(s->lookup, m->word), DEPTH_MAX, &visits);
    /* The package's directories are those of all instances. */
    if (s->is_one_of_many && visits > 0)
        s->packaged.count = 0;
    for (unsigned i = 0; i < s->packaged.count; i++)
        if (path_is_within(s->packaged.items[i], "/etc"))
            read_configuration(s, path_lookup(s->lookup, s->packaged.items[i]), 0, &visits);
}

static bool is_served_content(const char *path)
{
    return path_is_within(path, "/srv") || path_is_within(path, "/var/www");
}

/* A server that runs as root writes with its own rights, or with those of each client. */
static bool may_write_for_clients(const struct subject *s, const struct found_path *directory)
{
    bool is_for_programs =
        path_is_within(directory->path, "/opt") || path_is_within(directory->path, "/usr");
    bool is_roots_alone = directory->uid == 0 && (directory->mode & (S_IWGRP | S_IWOTH)) == 0;

    return s->runs_as_root && !(is_for_programs && is_roots_alone);
}

static void weigh_mention(struct subject *s, const struct mention *m)
{
    const struct found_path *f = path_lookup(s->lookup, m->word);
    const char *source =
        m->source->path[0] != '\0' ? m->source->path : "its command or environment";

    /* The service may create the file later. */
    if (f->kind == PATH_MISSING && f->parent != NULL && path_suggests_data(f->path) &&
        is_writable_by_service(s, f->parent))
        f = f->parent;
    if (!exists(f) || is_common_directory(f->path) || !path_suggests_data(f->path) ||
        path_is_within(f->path, "/etc"))
        return;
    /* An application that no package has installed works among its own code. */
    bool may_be_code = s->package == nullptr && text_set_has(&s->doubtful, f->path);

    if (f->kind == PATH_FILE ? may_have_written(s, f) && (f->mode & S_IXUSR) == 0
                             : seems_written(s, f))
        add_directory_of(s, f, arena_printf(s->a, "%s names it, and it may write there", source),
                         true);
    else if (f->kind == PATH_DIRECTORY && is_served_content(f->path) && !may_be_code)
        add_directory(s, f, arena_printf(s->a, "%s names it as content to serve", source), true);
    else if (m->source->kind == TEXT_SETTINGS && may_write_for_clients(s, f))
        add_directory(s, f, arena_printf(s->a, "%s names it, and it may write there", source),
                      true);
    else if (f->kind == PATH_DIRECTORY && place_is_state(f->path))
        text_set_add(&s->doubtful, f->path);
}

/* A setting such as ~/mail means a directory of each client. The whole home moves, because its
 * owner could make root mount elsewhere. */
static void weigh_homes(struct subject *s, const struct source_text *t)
{
    for (const char *at = t->text; (at = strstr(at, "~/")) != nullptr; at++) {
        const char *name = arena_strndup(s->a, at + 1, strcspn(at + 1, " \t\r\n\"':;,"));
        const struct passwd *user;

        setpwent();
        for (unsigned i = 0; name[1] != '\0' && i < ENTRIES_MAX && (user = getpwent()); i++)
            if (user->pw_uid >= UID_FIRST_PERSON && user->pw_dir[0] == '/' &&
                path_lookup(s->lookup, arena_printf(s->a, "%s%s", user->pw_dir, name))->kind ==
                    PATH_DIRECTORY)
                add_directory(s, path_lookup(s->lookup, user->pw_dir),
                              arena_printf(s->a, "%s names ~%s", t->path, name), true);
        endpwent();
    }
}

static void weigh_packaged(struct subject *s, const struct found_path *f)
{
    if (f->kind != PATH_DIRECTORY || !path_suggests_data(f->path) ||
        !(place_is_state(f->path) || path_is_within(f->path, "/srv")))
        return;
    if (s->runs_as_root || s->account_count == 0 || seems_written(s, f))
        add_directory(s, f, "it is the service's own directory, and it may write there", true);
    else
        text_set_add(&s->doubtful, f->path);
}

void unit_data_search(struct subject *s)
{
    for (unsigned i = 0; i < s->doubtful.count; i++) {
        const struct found_path *f = path_lookup(s->lookup, s->doubtful.items[i]);

        if (seems_written(s, f))
            add_directory(s, f, "it is the working directory, and it may write there", true);
    }
    VALUE_EACH (path, value_get(known_program_of(s), "data"))
        add_directory(s, path_lookup(s->lookup, path->str), "this program is known to write there",
                      true);
    read_configurations(s);
    for (unsigned i = 0; i < s->packaged.count; i++)
        weigh_packaged(s, path_lookup(s->lookup, s->packaged.items[i]));
    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next)
        if (m->word[0] == '/')
            weigh_mention(s, m);
    for (const struct source_text *t = s->mentions.texts; t != nullptr; t = t->next)
        if (t->kind == TEXT_SETTINGS && s->runs_as_root)
            weigh_homes(s, t);
}

/* ------------------------------------------------------------ the whole service */

static bool is_of_another_service(struct subject *s, const char *path)
{
    for (unsigned i = 0; i < s->bystander_count; i++)
        if (subject_data_contains(s->bystanders[i], path))
            return true;
    return path_is_within(path, DISCOVERY_STORAGE_PARENT) || is_in_engine_store(s, path);
}

/* An application's own code may name its directory, and no configuration. */
static void search_owned(struct subject *s, const struct found_path *directory, unsigned depth,
                         unsigned *visits)
{
    for (const struct directory_entry *e = found_path_list(directory, ENTRIES_MAX, s->a);
         e != nullptr && e->name != nullptr && *visits < VISITS_MAX; e++) {
        const char *path = found_path_child(directory, e->name, s->a);

        if ((e->type != DT_DIR && e->type != DT_UNKNOWN) || !path_suggests_data(path) ||
            subject_data_contains(s, path) || is_of_another_service(s, path))
            continue;
        const struct found_path *f = path_lookup(s->lookup, path);

        *visits += depth > 1;
        if (f->kind == PATH_DIRECTORY && is_writable_by_service(s, f) && f->uid != ID_NOBODY &&
            f->gid != ID_NOBODY)
            add_directory(s, f, "an account of the service owns it", true);
        else if (f->kind == PATH_DIRECTORY && depth < DEPTH_MAX)
            search_owned(s, f, depth + 1, visits);
    }
}

static void weigh_other_writers(struct subject *s)
{
    const char *writers[DISCOVERY_DIRECTORIES_MAX];
    unsigned kept = 0;

    processes_find_other_writers(s, writers);
    for (unsigned i = 0; i < s->data_count; i++) {
        if (writers[i] != NULL && s->data[i].is_guess) {
            text_set_add(&s->doubtful, s->data[i].path);
            continue;
        }
        if (writers[i] != NULL && !s->data[i].is_shared)
            subject_note(s,
                         "%s writes to %s, too, and is no part of the service. Stop it before "
                         "the data is moved, and add it to the group.",
                         writers[i], s->data[i].path);
        s->data[kept++] = s->data[i];
    }
    s->data_count = kept;
}

static bool is_alone_in_parent(struct subject *s, const struct found_path *f)
{
    for (const struct directory_entry *e = found_path_list(f->parent, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL; e++)
        if (e->name[0] != '.' && strcmp(e->name, path_name(f->path)) != 0)
            return false;
    return true;
}

/* The owner of a mount point's parent could make root mount elsewhere. So take that parent, where
 * it has nothing else. */
static void rise_to_directories_of_root(struct subject *s)
{
    for (struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        const struct found_path *f = path_lookup(s->lookup, d->path);

        while (f->parent->uid != 0 && f->parent->mount == f->mount &&
               !is_common_directory(f->parent->path) && is_alone_in_parent(s, f))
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
    for (unsigned i = 0; i < unit->disposable.count; i++)
        text_set_add(&s->disposable, unit->disposable.items[i]);
    for (unsigned i = 0; i < unit->doubtful.count; i++)
        text_set_add(&s->doubtful, unit->doubtful.items[i]);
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
        search_owned(s, path_lookup(s->lookup, parents[i]), 1, &(unsigned){0});
    rise_to_directories_of_root(s);
    weigh_other_writers(s);
}
