#include "resources/inspect/service_view.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/inspect/places.h"

enum { TEXTS_MAX = 200, TEXT_BYTES_MAX = 256 << 10 };
/* The timestamps of files lag behind the clock by a tick. */
enum { TIMESTAMP_LAG_MS = 10 };

const struct used_path *service_view_find(const struct service_view *v, const char *path)
{
    return bsearch(&path, v->used, v->used_count, sizeof *v->used, compare_strings);
}

bool service_view_uses_below(const struct service_view *v, const char *directory)
{
    const char *prefix = arena_printf(v->in->a, "%s/", directory);
    unsigned low = 0, high = v->used_count;

    while (low < high) {
        unsigned middle = (low + high) / 2;

        if (strcmp(v->used[middle].path, prefix) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return (low < v->used_count && text_starts_with(v->used[low].path, prefix)) ||
           service_view_find(v, directory) != NULL;
}

/* A file system that no fstab names was mounted by a program, which may be part of the start. */
static bool start_may_have_mounted(const struct service_view *v, const struct found_mount *m)
{
    return (value_is_true(v->request, "has_maker") || value_is_true(v->request, "follows_group") ||
            service_view_find(v, "/usr/bin/mount") != NULL) &&
           !place_is_standard_directory(m->entry->point) &&
           path_lookup_fstab(v->in->lookup, m->entry->point) == FSTAB_NONE;
}

static bool dependency_may_have_made(const struct service_view *v, const struct found_path *f)
{
    uint64_t since_ms = value_number(v->request, "group_started_ms");

    if (!value_is_true(v->request, "has_maker") && !value_is_true(v->request, "follows_group"))
        return false;
    /* A directory changes with each file in it. */
    return (f->kind == PATH_DIRECTORY && f->born_ms != 0 ? f->born_ms : f->changed_ms) +
               TIMESTAMP_LAG_MS >=
           (since_ms != 0 ? since_ms : v->started_ms);
}

static bool is_present(const struct service_view *v, const struct found_path *f)
{
    return (f->kind == PATH_FILE || f->kind == PATH_DIRECTORY || f->kind == PATH_SPECIAL) &&
           !place_is_runtime_interface(f->path) && !path_is_within(f->path, v->data_directory);
}

bool service_view_covers(const struct service_view *v, const struct found_path *f)
{
    return is_present(v, f) && !start_may_have_mounted(v, f->mount) &&
           !dependency_may_have_made(v, f);
}

bool service_view_allows(const struct service_view *v, unsigned account, const struct found_path *f,
                         int access)
{
    if (v->identities[account].is_privileged ||
        (access != W_OK && (f->mode & S_IROTH) != 0 && f->closed_directory[0] == '\0'))
        return true;
    identity_enter(&v->identities[account]);
    bool is_allowed = faccessat(AT_FDCWD, f->path, access, AT_EACCESS) == 0;

    identity_leave(&v->identities[account]);
    return is_allowed;
}

bool service_view_user_owns(const struct service_view *v, const struct found_path *f)
{
    for (unsigned i = 0; i < v->account_count; i++)
        if (v->identities[i].exists && v->identities[i].uid == f->uid && f->uid != 0)
            return true;
    return false;
}

bool service_view_is_managed(const struct service_view *v, const char *path)
{
    for (const struct mention *m = v->mentions.first; m != NULL; m = m->next)
        if (m->is_managed &&
            (m->is_pattern ? text_starts_with(path, m->word) : path_is_within(path, m->word)))
            return true;
    return false;
}

const struct found_path *service_view_resolve(const struct service_view *v, const struct mention *m,
                                              struct link_trail *trail)
{
    static const char *const search[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                         "/usr/bin"};
    struct arena *a = v->in->a;
    const struct found_path *f;

    trail->count = 0;
    if (m->word[0] == '/')
        return path_lookup_trail(v->in->lookup, m->word, trail);
    for (unsigned i = 0; i < COUNT(search) && strchr(m->word, '/') == NULL; i++) {
        trail->count = 0;
        f = path_lookup_trail(v->in->lookup, arena_printf(a, "%s/%s", search[i], m->word), trail);
        if (f->kind == PATH_FILE && service_view_find(v, f->path) != NULL)
            return f;
    }
    for (const struct used_path *u = v->used; u < v->used + v->used_count; u++) {
        if ((u->use & RECORD_WORKS_IN) == 0 || u->found->parent == NULL)
            continue;
        trail->count = 0;
        f = path_lookup_trail(v->in->lookup, found_path_child(u->found, m->word, a), trail);
        if (f->kind == PATH_FILE || f->kind == PATH_DIRECTORY)
            return f;
    }
    return NULL;
}

/* ------------------------------------------------------------------ building */

static void describe_accounts(struct service_view *v)
{
    v->account_count = v->record->account_count;
    v->accounts = arena_alloc(v->in->a, (v->account_count + 1) * sizeof *v->accounts);
    v->identities = arena_alloc(v->in->a, (v->account_count + 1) * sizeof *v->identities);
    for (unsigned i = 0; i < v->account_count; i++)
        v->identities[i] = identity_describe(&v->record->accounts[i], v->in->a, &v->accounts[i]);
    path_lookup_set_storage(v->in->lookup, value_get_array(v->request, "mounts"));
}

static void add_used(struct service_view *v, const char *path, unsigned use, unsigned account)
{
    if (place_is_runtime_interface(path))
        return;
    const struct found_path *f = path_lookup(v->in->lookup, path);

    if (!is_present(v, f))
        return;
    /* A process may drop its privileges just after it has opened a file, and the record then has
     * the wrong account. But root is no stand-in for a path that has since become a link. */
    if (!service_view_allows(v, account, f, (use & RECORD_WRITE) != 0 ? W_OK : R_OK)) {
        if (strcmp(f->path, path) != 0)
            return;
        account = (use & RECORD_WORKS_IN) == 0 && v->identities[0].is_privileged ? 0 : account;
    }
    v->used[v->used_count++] = (struct used_path){f->path, f, use, account};
}

/* Of equal paths, one that is written gives the account. */
static int compare_used(const void *a, const void *b)
{
    const struct used_path *x = a, *y = b;
    int order = strcmp(x->path, y->path);

    return order != 0 ? order : (int)(y->use & RECORD_WRITE) - (int)(x->use & RECORD_WRITE);
}

static void list_used_paths(struct service_view *v)
{
    struct arena *a = v->in->a;
    unsigned count = 0;

    v->used = arena_alloc(a, (2 * (size_t)v->record->path_count + 1) * sizeof *v->used);
    for (const struct record_path *p = v->record->paths;
         p < v->record->paths + v->record->path_count; p++) {
        const char *source = place_source_of_cache(p->path, a);

        if (p->path[0] != '/' || p->account >= v->account_count)
            continue;
        if (strstr(p->path, "/__pycache__") != NULL) {
            if (source != NULL)
                add_used(v, source, RECORD_READ, p->account);
            continue;
        }
        add_used(v, p->path, p->use, p->account);
        if ((p->use & RECORD_WRITE) != 0 && !place_is_runtime_interface(p->path) &&
            path_lookup(v->in->lookup, p->path)->kind != PATH_DIRECTORY)
            add_used(v, path_parent(p->path, a), RECORD_WRITE, p->account);
    }
    qsort(v->used, v->used_count, sizeof *v->used, compare_used);
    for (unsigned i = 0; i < v->used_count; i++) {
        if (count > 0 && v->used[count - 1].found == v->used[i].found)
            v->used[count - 1].use |= v->used[i].use;
        else
            v->used[count++] = v->used[i];
    }
    v->used_count = count;
}

static void add_text(struct service_view *v, const struct found_path *f, enum text_kind kind)
{
    unsigned count = 0;

    for (const struct source_text *s = v->mentions.texts; s != NULL; s = s->next)
        if (++count == TEXTS_MAX || strcmp(s->path, f->path) == 0)
            return;
    char *text = file_contents_text(f, TEXT_BYTES_MAX, v->in->a);

    if (text != NULL && strstr(text, "-----BEGIN ") == NULL)
        mentions_add(&v->mentions, text_starts_with(text, "#!") ? TEXT_PROGRAM : kind, f->path,
                     text, f->uid == 0 && (f->mode & (S_IWGRP | S_IWOTH)) == 0);
}

/* The tables of the C library and the like, such as /etc/services, are not the service's. */
static bool is_settings(const char *path)
{
    const char *name = path_name(path);

    return place_is_configuration(path) && !place_is_machine_specific(path) &&
           !place_is_packaged(path) && !name_is_in_list(path_suffix(name), "types py alias") &&
           !name_is_in_list(name, "services protocols magic login.defs");
}

static bool is_read_text(const struct used_path *u)
{
    return u != NULL && u->found->kind == PATH_FILE && (u->use & RECORD_WRITE) == 0;
}

static void read_texts(struct service_view *v)
{
    const struct used_path *end = v->used + v->used_count;
    struct link_trail trail;

    VALUE_EACH (text, value_get(v->request, "command"))
        if (text->type == VALUE_STR)
            mentions_add(&v->mentions, TEXT_COMMAND, "", arena_strdup(v->in->a, text->str), true);
    for (const struct used_path *u = v->used; u < end; u++)
        if (is_read_text(u) && (u->use & RECORD_DEFINES) != 0)
            add_text(v, u->found, TEXT_COMMAND);
    const struct mention *of_command = v->mentions.first;

    for (const struct used_path *u = v->used; u < end; u++)
        if (is_read_text(u) && is_settings(u->path))
            add_text(v, u->found, TEXT_SETTINGS);
    for (const struct mention *m = of_command; m != NULL; m = m->next) {
        const struct found_path *f = service_view_resolve(v, m, &trail);

        if (f != NULL && is_read_text(service_view_find(v, f->path)))
            add_text(v, f,
                     strcmp(path_suffix(f->path), "json") == 0 ? TEXT_SETTINGS : TEXT_PROGRAM);
    }
    for (const struct used_path *u = v->used; u < end; u++)
        if (is_read_text(u) && !place_is_machine_specific(u->path) &&
            ((u->use & RECORD_RUN) != 0 || (u->found->mode & S_IXUSR) != 0 ||
             strcmp(path_suffix(u->path), "sh") == 0))
            add_text(v, u->found, TEXT_PROGRAM);
}

/* Many programs load the system's whole trust store, whether or not they use TLS. It also holds
 * each node's own certificates. So only those count that the settings name, and the bundle, which
 * stands for all authorities. */
static void forget_trust_store(struct service_view *v, const char *directory)
{
    const struct used_path *store = service_view_find(v, directory);
    unsigned count = 0;

    if (store == nullptr || (store->use & RECORD_LIST) == 0)
        return;
    for (const struct directory_entry *e =
             found_path_list(store->found, LISTED_ENTRIES_MAX, v->in->a);
         e != nullptr && e->name != nullptr; e++) {
        const char *link = found_path_child(store->found, e->name, v->in->a);
        const struct used_path *u = service_view_find(v, path_lookup(v->in->lookup, link)->path);

        if (is_read_text(u) && !name_is_certificate_hash(e->name) &&
            !name_is_in_list(e->name, "ca-certificates.crt ca-bundle.crt") &&
            mentions_find_word(&v->mentions, e->name) == nullptr)
            v->used[u - v->used].use = 0;
    }
    v->used[store - v->used].use &= ~(unsigned)RECORD_LIST;
    for (unsigned i = 0; i < v->used_count; i++)
        if (v->used[i].use != 0)
            v->used[count++] = v->used[i];
    v->used_count = count;
}

struct service_view service_view_build(struct inspector *in, const char *dir,
                                       const struct value *request,
                                       const struct start_record *record)
{
    path_lookup_set_storage(in->lookup, NULL);
    const struct found_path *data = path_lookup(in->lookup, path_parent(dir, in->a));
    struct service_view v = {
        .in = in,
        .request = request,
        .data_directory = data->kind == PATH_DIRECTORY && !place_is_standard_directory(data->path)
                              ? data->path
                              : dir,
        .record = record,
        .started_ms = MAX(record->started_ms, TIMESTAMP_LAG_MS + 1) - TIMESTAMP_LAG_MS,
        .mentions = {.a = in->a}};

    describe_accounts(&v);
    list_used_paths(&v);
    read_texts(&v);
    forget_trust_store(&v, "/etc/ssl/certs");
    forget_trust_store(&v, "/etc/pki/tls/certs");
    return v;
}
