#include "resources/inspect/discovery/contents.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/inspect/file_contents.h"
#include "resources/inspect/identity.h"
#include "resources/inspect/places.h"

enum { ENTRIES_MAX = 300, DEPTH_MAX = 4, VISITS_MAX = 2000, LABEL_BYTES_MAX = 512 };

static const struct found_path *find_below(struct subject *s, const struct found_path *directory,
                                           contents_test *test, unsigned depth, unsigned *visits)
{
    for (const struct directory_entry *e = found_path_list(directory, ENTRIES_MAX, s->a);
         e != nullptr && e->name != nullptr && ++*visits < VISITS_MAX; e++) {
        const struct found_path *f =
            path_lookup(s->lookup, found_path_child(directory, e->name, s->a));

        if (f->parent != directory || (f->kind != PATH_FILE && f->kind != PATH_DIRECTORY))
            continue;
        if (test(s, f))
            return f;
        if (f->kind != PATH_DIRECTORY || depth >= DEPTH_MAX)
            continue;
        f = find_below(s, f, test, depth + 1, visits);
        if (f != nullptr)
            return f;
    }
    return nullptr;
}

const struct found_path *contents_find(struct subject *s, const struct found_path *directory,
                                       contents_test *test)
{
    return find_below(s, directory, test, 1, &(unsigned){0});
}

static bool note_owner(struct subject *s, const struct found_path *f)
{
    text_set_add(&s->owning_users, identity_user_name(f->uid));
    text_set_add(&s->owning_groups, identity_group_name(f->gid));
    return false;
}

static bool is_program(struct subject *, const struct found_path *f)
{
    return f->kind == PATH_FILE &&
           (name_is_in_list(path_suffix(f->path), "cgi jar php pl py rb war") ||
            (path_is_within(f->path, "/opt") && (f->mode & S_IXUSR) != 0));
}

/* A program labels its store by the name of a file, or in a small file beside it. */
static bool has_host_name(struct subject *s, const struct found_path *f)
{
    if (place_is_machine_specific(f->path) || place_is_process_marker(f->path))
        return false;
    const char *label =
        f->kind == PATH_FILE && path_is_within(f->path, "/var/lib") && !place_is_log(f->path)
            ? file_contents_text(f, LABEL_BYTES_MAX, s->a)
            : nullptr;

    return text_find_word(path_name(f->path), s->host_name) != nullptr ||
           (label != nullptr && text_find_word(label, s->host_name) != nullptr);
}

void contents_survey(struct subject *s)
{
    char *host_name = arena_alloc(s->a, HOST_NAME_MAX + 1);

    gethostname(host_name, HOST_NAME_MAX);
    s->host_name = arena_strndup(s->a, host_name, strcspn(host_name, "."));
    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        const struct found_path *top = path_lookup(s->lookup, d->path);
        const struct found_path *program = contents_find(s, top, is_program);

        note_owner(s, top);
        contents_find(s, top, note_owner);
        if (s->bears_host_name == nullptr && s->host_name[0] != '\0')
            s->bears_host_name = contents_find(s, top, has_host_name);
        if (program != nullptr)
            subject_note(s,
                         "%s has programs too, such as %s. If it moves to shared storage, deploy "
                         "to the node that runs the group: a deployment to a standby has no "
                         "effect.",
                         d->path, path_name(program->path));
    }
    s->host_name = host_name;
}
