#include "resources/inspect/discovery/contents.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "resources/inspect/file_contents.h"
#include "resources/inspect/identity.h"
#include "resources/inspect/places.h"

enum { ENTRIES_MAX = 300, PATHS_MAX = 2000, SURVEY_DEPTH = 4, LABEL_BYTES_MAX = 512 };

const struct found_path **contents_list(struct subject *s, const struct found_path *top,
                                        struct contents_scope scope)
{
    const struct found_path **list = arena_alloc(s->a, (PATHS_MAX + 1) * sizeof *list);
    unsigned depths[PATHS_MAX] = {}, count = 1;

    list[0] = top;
    for (unsigned i = 0; i < count && depths[i] < scope.depth; i++) {
        auto e = list[i]->kind == PATH_DIRECTORY && count < PATHS_MAX
                     ? found_path_list(list[i], ENTRIES_MAX, s->a)
                     : nullptr;

        for (; e != nullptr && e->name != nullptr && count < PATHS_MAX; e++) {
            const char *path = found_path_child(list[i], e->name, s->a);

            if (scope.omits != nullptr && scope.omits(s, path))
                continue;
            const struct found_path *f = path_lookup(s->lookup, path);

            if ((f->kind == PATH_FILE || f->kind == PATH_DIRECTORY) &&
                (scope.follows_links || f->parent == list[i])) {
                depths[count] = depths[i] + 1;
                list[count++] = f;
            }
        }
    }
    return list;
}

static bool is_program(const struct found_path *f)
{
    return f->kind == PATH_FILE &&
           (name_is_in_list(path_suffix(f->path), "cgi jar php pl py rb war") ||
            (path_is_within(f->path, "/opt") && (f->mode & S_IXUSR) != 0));
}

/* A program labels its store by the name of a file, or in a small file beside it. */
static bool bears_name(const struct found_path *f, const char *name, struct arena *a)
{
    if (place_is_machine_specific(f->path) || place_is_process_marker(f->path))
        return false;
    const char *label =
        f->kind == PATH_FILE && path_is_within(f->path, "/var/lib") && !place_is_log(f->path)
            ? file_contents_text(f, LABEL_BYTES_MAX, a)
            : nullptr;

    return text_find_word(path_name(f->path), name) != nullptr ||
           (label != nullptr && text_find_word(label, name) != nullptr);
}

/* systemd gives the files of a DynamicUser to whichever high id it has chosen. */
static void write_account(struct sink *out, const char *name, const char *id_key, unsigned id,
                          const char *declaration)
{
    if (id < ID_FIRST_ALLOCATED || id > ID_LAST_PERSON || !text_is_printable(declaration))
        return;
    sink_map(out, 3);
    sink_kv_str(out, "name", name);
    sink_kv_uint(out, id_key, id);
    sink_kv_str(out, "declaration", id < ID_FIRST_PERSON ? declaration : nullptr);
}

static void write_accounts(struct subject *s, const struct text_set *users, struct text_set *groups)
{
    sink_kv_array_begin(s->answer, "accounts");
    for (unsigned i = 0; i < users->count; i++) {
        const struct passwd *user = getpwnam(users->items[i]);

        if (user == nullptr)
            continue;
        const char *group = identity_group_name(user->pw_gid);

        text_set_add(groups, group);
        write_account(s->answer, user->pw_name, "uid", user->pw_uid,
                      arena_printf(s->a, "u %s %u:%s - %s %s", user->pw_name, user->pw_uid, group,
                                   user->pw_dir, user->pw_shell));
    }
    sink_end(s->answer);
    sink_kv_array_begin(s->answer, "groups");
    for (unsigned i = 0; i < groups->count; i++) {
        const struct group *group = getgrnam(groups->items[i]);

        if (group != nullptr)
            write_account(s->answer, group->gr_name, "gid", group->gr_gid,
                          arena_printf(s->a, "g %s %u", group->gr_name, group->gr_gid));
    }
    sink_end(s->answer);
}

void contents_survey(struct subject *s)
{
    char host_name[HOST_NAME_MAX + 1] = "";
    struct text_set users = {}, groups = {};
    const char *bearer = nullptr;

    gethostname(host_name, HOST_NAME_MAX);
    const char *short_name = arena_strndup(s->a, host_name, strcspn(host_name, "."));

    for (const struct data_directory *d = s->data; d < s->data + s->data_count; d++) {
        auto list = contents_list(s, path_lookup(s->lookup, d->path),
                                  (struct contents_scope){.depth = SURVEY_DEPTH});
        const char *program = nullptr;

        for (auto f = list; *f != nullptr; f++) {
            text_set_add(&users, identity_user_name((*f)->uid));
            text_set_add(&groups, identity_group_name((*f)->gid));
            if (bearer == nullptr && f != list && bears_name(*f, short_name, s->a))
                bearer = (*f)->path;
            if (program == nullptr && is_program(*f))
                program = path_name((*f)->path);
        }
        if (program != nullptr)
            subject_note(s,
                         "%s has programs too, such as %s. If it moves to shared storage, deploy "
                         "to the node that runs the group: a deployment to a standby has no "
                         "effect.",
                         d->path, program);
    }
    sink_kv_str(s->answer, "host_name", bearer != nullptr ? host_name : nullptr);
    sink_kv_str(s->answer, "bears_host_name", bearer);
    write_accounts(s, &users, &groups);
}
