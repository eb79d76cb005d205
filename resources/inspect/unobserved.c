#include "resources/inspect/unobserved.h"

#include <glob.h>
#include <sys/stat.h>

#include "base/array.h"
#include "resources/inspect/mentions.h"
#include "resources/inspect/places.h"

enum { FILES_MAX = 64, TEXT_BYTES_MAX = 256 << 10, INCLUDE_DEPTH_MAX = 4 };

struct reader {
    struct inspector *in;
    struct mentions mentions;
    struct record_path *paths;
    unsigned count;
    const char *user;
};

/* Returns whether `path` is a file. */
static bool read_file(struct reader *r, const char *path, unsigned use)
{
    const struct found_path *f = path_lookup(r->in->lookup, path);
    bool is_new = f->kind == PATH_FILE && r->count < FILES_MAX;

    for (unsigned i = 0; i < r->count; i++)
        is_new &= strcmp(r->paths[i].path, f->path) != 0;
    char *text = is_new ? file_contents_text(f, TEXT_BYTES_MAX, r->in->a) : nullptr;
    bool is_unit = (use & RECORD_DEFINES) != 0;

    if (text == nullptr)
        return f->kind == PATH_FILE;
    for (const char *at = text; is_unit && (at = strstr(at, "\nUser=")) != nullptr; at++)
        r->user =
            arena_strndup(r->in->a, at + strlen("\nUser="), strcspn(at + strlen("\nUser="), " \n"));
    r->paths[r->count++] = (struct record_path){.path = f->path, .use = use};
    mentions_add(&r->mentions, is_unit ? TEXT_COMMAND : TEXT_SETTINGS, f->path, text,
                 f->uid == 0 && (f->mode & (S_IWGRP | S_IWOTH)) == 0);
    return true;
}

static void read_matches(struct reader *r, const char *pattern, unsigned use)
{
    glob_t found;

    if (glob(pattern, 0, nullptr, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (!name_is_leftover(path_name(found.gl_pathv[i])))
            read_file(r, found.gl_pathv[i], use);
    globfree(&found);
}

static void read_unit(struct reader *r, const char *name)
{
    static const char *const directories[] = {"/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"};
    const char *unit = arena_printf(r->in->a, "%s%s", name, strchr(name, '.') ? "" : ".service");

    for (unsigned i = 0; i < COUNT(directories); i++)
        if (read_file(r, arena_printf(r->in->a, "%s/systemd/system/%s", directories[i], unit),
                      RECORD_READ | RECORD_DEFINES))
            break;
    read_matches(r, arena_printf(r->in->a, "/etc/systemd/system/%s.d/*.conf", unit),
                 RECORD_READ | RECORD_DEFINES);
}

/* A text that a user can change must not direct root's attention. */
static void follow_mention(struct reader *r, const struct mention *m)
{
    const char *name = path_name(m->word);
    struct arena *a = r->in->a;
    bool is_settings = place_is_configuration(m->word) || strcmp(path_suffix(m->word), "d") == 0;

    if (!m->source->is_roots || m->is_managed)
        return;
    if (m->word[0] == '/' && is_settings && !place_is_packaged(m->word) &&
        !place_is_standard_directory(m->word)) {
        if (m->is_pattern)
            read_matches(r, arena_printf(a, "%s/*", m->word), RECORD_READ);
        else
            read_file(r, m->word, RECORD_READ);
    } else if (m->source->kind == TEXT_COMMAND) { /* A program may have a default configuration. */
        read_file(r, arena_printf(a, "/etc/%s/%s.conf", name, name), RECORD_READ);
        read_file(r, arena_printf(a, "/etc/%s.conf", name), RECORD_READ);
    }
}

struct start_record record_from_mentions(struct inspector *in, const struct value *request)
{
    struct reader r = {.in = in,
                       .mentions = {.a = in->a},
                       .paths = arena_alloc(in->a, (FILES_MAX + 1) * sizeof *r.paths),
                       .user = value_text(request, "user")};
    struct record_account *account = arena_alloc(in->a, sizeof *account);
    const struct mention *followed = nullptr;

    VALUE_EACH (text, value_get(request, "command"))
        if (text->type == VALUE_STR)
            mentions_add(&r.mentions, TEXT_COMMAND, "", arena_strdup(in->a, text->str), true);
    if (value_text(request, "unit")[0] != '\0')
        read_unit(&r, value_text(request, "unit"));
    for (unsigned depth = 0; depth < INCLUDE_DEPTH_MAX; depth++) {
        const struct mention *newest = r.mentions.first;

        for (const struct mention *m = newest; m != followed; m = m->next)
            follow_mention(&r, m);
        followed = newest;
    }
    if (value_text(request, "directory")[0] == '/')
        r.paths[r.count++] =
            (struct record_path){.path = value_text(request, "directory"), .use = RECORD_WORKS_IN};
    account->user = r.user[0] != '\0' ? r.user : "root";
    account->overrides_permissions = strcmp(account->user, "root") == 0;
    return (struct start_record){.started_ms = value_number(request, "group_started_ms"),
                                 .gap = arena_printf(in->a, "its start on %s was not observed: %s",
                                                     value_text(request, "owner"),
                                                     value_text(request, "unobserved")),
                                 .accounts = account,
                                 .account_count = 1,
                                 .paths = r.paths,
                                 .path_count = r.count};
}
