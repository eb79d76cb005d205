#include "resources/inspect/discovery/unit_data.h"

#include <ctype.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/file_contents.h"
#include "resources/inspect/identity.h"
#include "resources/inspect/places.h"

enum {
    ENTRIES_MAX = 2000, /* Of one directory. */
    DEPTH_MAX = 3,
    VISITS_MAX = 400, /* Of one search below a directory. */
    TEXT_BYTES_MAX = 256 << 10,
    STEM_BYTES_MIN = 3,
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
static bool may_have_written(const struct subject *s, const struct found_path *f)
{
    return f->kind == PATH_FILE && place_may_hold_data(f->path) &&
           (s->account_count > 0 ? is_writable_by_service(s, f)
                                 : s->started_ms != 0 && f->modified_ms >= s->started_ms);
}

static bool has_written_file(struct subject *s, const struct found_path *directory, unsigned depth,
                             unsigned *visits)
{
    for (const struct directory_entry *e = found_path_list(directory, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL && ++*visits < VISITS_MAX; e++) {
        const struct found_path *f =
            path_lookup(s->lookup, found_path_child(directory, e->name, s->a));

        if (f->parent == directory &&
            (may_have_written(s, f) || (f->kind == PATH_DIRECTORY && depth < DEPTH_MAX &&
                                        has_written_file(s, f, depth + 1, visits))))
            return true;
    }
    return false;
}

static bool seems_written(struct subject *s, const struct found_path *directory)
{
    return is_writable_by_service(s, directory) ||
           has_written_file(s, directory, 1, &(unsigned){0});
}

/* Compare the first words of two names: "redis" is that of redis-server and of redis.conf. A
 * daemon's final "d" is ignored. */
static bool has_same_stem(const char *a, const char *b)
{
    size_t a_len = 0, b_len = 0;

    while (isalpha((unsigned char)a[a_len]))
        a_len++;
    while (isalpha((unsigned char)b[b_len]))
        b_len++;
    size_t len = MIN(a_len, b_len);
    const char *longer = a_len > b_len ? a : b;

    return len >= STEM_BYTES_MIN && strncasecmp(a, b, len) == 0 &&
           (a_len == b_len || (MAX(a_len, b_len) == len + 1 && longer[len] == 'd'));
}

static bool is_named_after_service(const struct subject *s, const char *name)
{
    for (unsigned i = 0; i < s->account_count; i++)
        if (name_equal(name, identity_user_name(s->accounts[i].uid)))
            return true;
    return has_same_stem(name, s->name);
}

static void read_configuration(struct subject *s, const struct found_path *f, unsigned depth,
                               unsigned *visits)
{
    if (++*visits > VISITS_MAX || name_is_leftover(path_name(f->path)))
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

/* The start was not observed, and a server closes its configuration once it has read it. */
static void read_configurations(struct subject *s)
{
    const struct found_path *etc = path_lookup(s->lookup, "/etc");
    unsigned visits = 0;

    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next)
        if (m->word[0] == '/' && place_is_configuration(m->word) &&
            !place_is_machine_specific(m->word))
            read_configuration(s, path_lookup(s->lookup, m->word), DEPTH_MAX, &visits);
    for (const struct directory_entry *e = found_path_list(etc, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL && !s->is_one_of_many; e++)
        if (is_named_after_service(s, e->name))
            read_configuration(s, path_lookup(s->lookup, found_path_child(etc, e->name, s->a)), 1,
                               &visits);
}

static bool is_served_content(const char *path)
{
    return path_is_within(path, "/srv") || path_is_within(path, "/var/www");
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
    bool is_working_directory = text_set_has(&s->doubtful, f->path);

    if (f->kind == PATH_FILE ? may_have_written(s, f) && (f->mode & S_IXUSR) == 0
                             : seems_written(s, f))
        add_directory_of(s, f, arena_printf(s->a, "%s names it, and it may write there", source),
                         true);
    else if (f->kind == PATH_DIRECTORY && is_served_content(f->path) && !is_working_directory)
        add_directory(s, f, arena_printf(s->a, "%s names it as content to serve", source), true);
    else if (f->kind == PATH_DIRECTORY && place_is_state(f->path))
        text_set_add(&s->doubtful, f->path);
}

static void weigh_namesakes(struct subject *s, const char *parent_path)
{
    const struct found_path *parent = path_lookup(s->lookup, parent_path);

    for (const struct directory_entry *e = found_path_list(parent, ENTRIES_MAX, s->a);
         e != NULL && e->name != NULL; e++) {
        if (!is_named_after_service(s, e->name))
            continue;
        const struct found_path *f =
            path_lookup(s->lookup, found_path_child(parent, e->name, s->a));

        if (f->kind != PATH_DIRECTORY || !path_suggests_data(f->path))
            continue;
        if (s->account_count == 0 || seems_written(s, f))
            add_directory_of(s, f, "it is named after the service, which may write there", true);
        else
            text_set_add(&s->doubtful, f->path);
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

void unit_data_search(struct subject *s)
{
    static const char *const parents[] = {"/var/lib", "/var/spool", "/var/opt", "/var/local",
                                          "/srv"};

    for (unsigned i = 0; i < s->doubtful.count; i++) {
        const struct found_path *f = path_lookup(s->lookup, s->doubtful.items[i]);

        if (seems_written(s, f))
            add_directory(s, f, "it is the working directory, and it may write there", true);
    }
    VALUE_EACH (path, value_get(known_program_of(s), "data"))
        add_directory(s, path_lookup(s->lookup, path->str), "this program is known to write there",
                      true);
    for (unsigned i = 0; i < COUNT(parents) && !s->is_one_of_many; i++)
        weigh_namesakes(s, parents[i]);
    read_configurations(s);
    for (const struct mention *m = s->mentions.first; m != NULL; m = m->next)
        if (m->word[0] == '/')
            weigh_mention(s, m);
    rise_to_directories_of_root(s);
    weigh_other_writers(s);
}
