/* The hard part is what a service has made itself in an earlier run, which a new standby rightly
 * lacks. Where the evidence leaves a doubt, a path gets USE_UNSURE, and can only cause a notice. */
#include "resources/inspect/specification.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "resources/inspect/places.h"

enum {
    PATHS_MAX = 6000,
    OUTPUT_FILES_MAX = 64,
    SUBDIRECTORIES_MAX = 32,
    SERVED_FILES_MAX = 200,
    SERVED_DIRECTORIES_MAX = 16,
    SERVED_DEPTH_MAX = 3,
    LINK_SEARCHES_MAX = 200,
    HOSTS_MAX = 32,
    NEEDLESS_MAX = 512,
    LATE_SOCKET_MS = 60000,
    RECENT_START_MS = 600000,
};

struct builder {
    const struct service_view *v;
    struct arena *a;
    struct bytes paths; /* Of struct described_path. */
    struct named {
        const struct found_path *found;
        const struct mention *by;
    } *named;
    const struct found_path *served[SERVED_DIRECTORIES_MAX];
    unsigned named_count, served_count, subdirectories, output_files, served_files;
    bool has_root;
};

static const struct found_path *look_up(const struct builder *b, const char *path)
{
    return path_lookup(b->v->in->lookup, path);
}

static void add(struct builder *b, struct described_path p, uint32_t access)
{
    if (b->paths.len / sizeof p >= PATHS_MAX)
        return;
    p.suffixes = p.suffixes != NULL ? p.suffixes : "";
    p.facts.real = p.path;
    p.facts.allowed = access;
    bytes_append(&b->paths, &p, sizeof p);
}

/* ------------------------------------------------------------------ evidence */

enum naming { NOT_NAMED, NAMED_BY_PROGRAM, NAMED_BY_SETTINGS, NAMED_BY_COMMAND };

static enum naming naming_of(const struct mention *m)
{
    if (m->source->kind == TEXT_PROGRAM || m->is_optional)
        return NAMED_BY_PROGRAM;
    return m->source->kind == TEXT_COMMAND ? NAMED_BY_COMMAND : NAMED_BY_SETTINGS;
}

/* Get the surest mention of `f`, or with `or_in_it` also of one of its entries. */
static enum naming find_naming(const struct builder *b, const struct found_path *f, bool or_in_it)
{
    enum naming best = NOT_NAMED;

    for (const struct named *n = b->named; n < b->named + b->named_count; n++)
        if ((n->found == f || (or_in_it && n->found->parent == f)) && naming_of(n->by) > best)
            best = naming_of(n->by);
    return best;
}

static bool script_creates(const struct builder *b, const struct found_path *directory)
{
    for (const struct named *n = b->named; n < b->named + b->named_count; n++)
        if (n->by->is_created && !place_is_standard_directory(n->found->path) &&
            (n->found == directory ||
             (n->found->parent == directory && !place_is_packaged(n->found->path))))
            return true;
    return false;
}

static bool is_new(const struct builder *b, const struct found_path *f)
{
    return f->born_ms >= b->v->started_ms && !place_is_standard_directory(f->path);
}

/* /run is empty after a boot, so a program has made all that is in it. Most often that was the
 * service, in this run or an earlier one. Nothing there causes a warning by its absence. */
static bool is_in_run(const struct found_path *f)
{
    return path_is_within(f->path, "/run");
}

static bool has_use(const struct builder *b, const struct found_path *f, unsigned use)
{
    const struct used_path *u = f != NULL ? service_view_find(b->v, f->path) : NULL;

    return u != NULL && (u->use & use) != 0;
}

/* Return whether the service writes or works in a directory above `f` that is its own. */
static bool is_in_working_area(const struct builder *b, const struct found_path *f)
{
    for (const struct found_path *up = f->parent;
         up != NULL && !place_is_standard_directory(up->path); up = up->parent)
        if (has_use(b, up, RECORD_WRITE | RECORD_WORKS_IN))
            return true;
    return service_view_is_managed(b->v, f->path);
}

/* The socket of another server is older than the start, or was made long after it. */
static bool is_own_socket(const struct builder *b, const struct found_path *f)
{
    return is_in_working_area(b, f) ||
           (is_new(b, f) &&
            f->born_ms < MAX(b->v->started_ms, b->v->record->taken_ms) + LATE_SOCKET_MS);
}

/* Return whether `f` is an empty directory that the service may have made in an earlier run. */
static bool is_own_empty_directory(const struct builder *b, const struct found_path *f,
                                   unsigned account)
{
    if (f->kind != PATH_DIRECTORY || f->parent == NULL || !service_view_user_owns(b->v, f))
        return false;
    const struct directory_entry *first = found_path_list(f, 1, b->a);

    return first != NULL && first->name == NULL &&
           service_view_allows(b->v, account, f->parent, W_OK);
}

static bool looks_like_data(const char *path)
{
    return !place_is_packaged(path) && !path_is_within(path, "/etc") &&
           (path_suffix(path)[0] == '\0' ||
            name_is_in_list(path_suffix(path), "aof bin dat data db idx json jsonl pickle pkl rdb "
                                               "sqlite sqlite3 state txt"));
}

enum origin { FROM_OPERATOR, FROM_EITHER, FROM_SERVICE };

/* Judge who has put a file in place that the service has not written in this start. */
static enum origin find_origin(const struct builder *b, const struct found_path *f,
                               unsigned account, bool is_code)
{
    bool is_disposable = place_is_disposable(f->path), is_state = place_is_state(f->path);
    bool is_owned = f->uid == b->v->identities[account].uid || service_view_user_owns(b->v, f);
    bool has_changed = f->modified_ms >= b->v->started_ms;

    if (place_is_log(f->path) || place_is_process_marker(f->path))
        return is_code ? FROM_OPERATOR : FROM_SERVICE;
    if (!is_disposable && !is_state && (is_code || !is_owned || !looks_like_data(f->path)))
        return FROM_OPERATOR;
    if (is_disposable || is_state ? is_new(b, f) || (is_owned && has_changed)
                                  : has_changed && service_view_user_owns(b->v, f))
        return FROM_SERVICE;
    enum naming naming = find_naming(b, f, false);

    if (is_in_run(f))
        return naming > NAMED_BY_PROGRAM && !is_in_working_area(b, f) ? FROM_EITHER : FROM_SERVICE;
    if (naming == NAMED_BY_COMMAND && !looks_like_data(f->path))
        return FROM_OPERATOR;
    if ((is_disposable || is_state) && is_owned && !looks_like_data(f->path) &&
        (name_is_in_list(path_suffix(f->path), "crt jar js key pem php py war") ||
         mentions_find_word(&b->v->mentions, path_name(f->path)) != NULL))
        return FROM_EITHER;
    if (is_disposable && naming > NAMED_BY_PROGRAM)
        return is_owned ? FROM_EITHER : FROM_OPERATOR;
    if (is_disposable)
        return is_code || (!is_owned && is_in_working_area(b, f)) ? FROM_EITHER : FROM_SERVICE;
    if (is_state && is_in_working_area(b, f))
        return is_owned && !is_code && !place_is_configuration(f->path) ? FROM_SERVICE
                                                                        : FROM_EITHER;
    if (is_state)
        return is_owned && (f->uid != 0 || naming <= NAMED_BY_PROGRAM) ? FROM_EITHER
                                                                       : FROM_OPERATOR;
    return f->uid != 0 || has_use(b, f->parent, RECORD_WRITE) ? FROM_EITHER : FROM_OPERATOR;
}

/* ------------------------------------------------------------------ outputs */

static uint32_t judge_creation(const struct builder *b, const struct found_path *f,
                               unsigned account)
{
    bool is_named = find_naming(b, f, true) > NAMED_BY_PROGRAM;
    bool root_may_create = b->has_root && b->v->mentions.creates_directories;

    if (service_view_is_managed(b->v, f->path))
        return USE_PREPARED;
    if (script_creates(b, f))
        return USE_PREPARED | USE_BY_SCRIPT;
    if (is_in_run(f))
        return is_new(b, f) || b->has_root || service_view_allows(b->v, account, f->parent, W_OK)
                   ? USE_PREPARED
                   : USE_UNSURE;
    if (is_new(b, f))
        return USE_CREATED | USE_UNSURE;
    if (f->parent != NULL && service_view_user_owns(b->v, f->parent))
        return USE_CREATED;
    if (!is_named && !place_is_log(f->path) && (place_is_disposable(f->path) || root_may_create))
        return USE_CREATED;
    if (is_named && place_is_log(f->path)) /* Few services create the directory of such a log. */
        return USE_NAMED;
    return root_may_create && !b->v->identities[account].is_privileged ? USE_UNSURE : 0;
}

static void add_output_directory(struct builder *b, const struct found_path *f, unsigned account)
{
    for (; f != NULL && f->kind == PATH_DIRECTORY; f = is_new(b, f) ? f->parent : NULL)
        if (service_view_covers(b->v, f))
            add(b,
                (struct described_path){.path = f->path,
                                        .role = ROLE_OUTPUT_DIRECTORY,
                                        .use = judge_creation(b, f, account),
                                        .account = account},
                W_OK | X_OK);
}

/* A server writes to the subdirectories of its state later, and with the rights of their owners. */
static void add_state_subdirectories(struct builder *b, const struct found_path *top)
{
    const struct service_view *v = b->v;

    if (!place_is_state(top->path) || place_is_standard_directory(top->path) ||
        !place_is_standard_directory(top->parent->path) || service_view_is_managed(v, top->path))
        return;
    for (const struct directory_entry *e = found_path_list(top, LISTED_ENTRIES_MAX, b->a);
         e != NULL && e->name != NULL && b->subdirectories < SUBDIRECTORIES_MAX; e++) {
        const struct found_path *f =
            e->type == DT_DIR ? look_up(b, found_path_child(top, e->name, b->a)) : NULL;

        for (unsigned i = 0; f != NULL && i < v->account_count; i++) {
            if (v->identities[i].uid != f->uid || f->uid == 0 || !service_view_covers(v, f) ||
                has_use(b, f, RECORD_WRITE))
                continue;
            b->subdirectories++;
            add(b,
                (struct described_path){.path = f->path,
                                        .role = ROLE_OUTPUT_DIRECTORY,
                                        .use = USE_CREATED | USE_UNSURE,
                                        .account = i},
                W_OK | X_OK);
        }
    }
}

/* A file that root has left on a standby can be useless to the service's user. */
static void add_output_file(struct builder *b, const struct found_path *f, unsigned account)
{
    if (f->kind == PATH_FILE && !b->v->identities[account].is_privileged &&
        !(is_in_run(f) && service_view_is_managed(b->v, f->path)) &&
        b->output_files++ < OUTPUT_FILES_MAX)
        add(b,
            (struct described_path){.path = f->path, .role = ROLE_OUTPUT_FILE, .account = account},
            place_is_log(f->path) ? W_OK : R_OK | W_OK);
}

/* ------------------------------------------------------------------ links */

/* Links such as /lib and /var/run are part of the system's layout. */
static bool is_systems_link(const struct found_path *link, const struct found_path *target)
{
    return (link->parent->parent == NULL && place_is_packaged(target->path)) ||
           place_is_standard_directory(target->path) || place_is_runtime_interface(target->path) ||
           path_is_within(link->path, "/etc/alternatives") || place_is_machine_specific(link->path);
}

static bool is_services_link(const struct builder *b, const struct found_path *link)
{
    return place_is_disposable(link->path) || service_view_is_managed(b->v, link->path) ||
           ((place_is_state(link->path) || place_is_log(link->path)) &&
            (is_new(b, link) || service_view_user_owns(b->v, link)));
}

static void add_links(struct builder *b, const struct link_trail *trail, uint32_t use,
                      unsigned account)
{
    for (unsigned i = 0; i < trail->count; i++) {
        const struct found_path *link = trail->links[i], *target = look_up(b, link->path);

        if (service_view_covers(b->v, link) && target->kind != PATH_MISSING && !is_in_run(target) &&
            !is_systems_link(link, target) && !is_services_link(b, link))
            add(b,
                (struct described_path){
                    .path = link->path, .role = ROLE_LINK, .use = use, .account = account},
                R_OK);
    }
}

static bool is_input(const struct builder *b, const struct found_path *f)
{
    const struct used_path *u = f->kind == PATH_FILE ? service_view_find(b->v, f->path) : NULL;

    return u != NULL && (u->use & RECORD_WRITE) == 0;
}

/* Add the link `name` in `directory`, if it leads to something that the service has opened. */
static void add_link_if_used(struct builder *b, const struct found_path *directory,
                             const char *name, uint32_t use, unsigned account)
{
    struct link_trail trail = {.count = 0};
    const struct found_path *f =
        path_lookup_trail(b->v->in->lookup, found_path_child(directory, name, b->a), &trail);

    if (name_is_certificate_hash(name) &&
        mentions_find_word(&b->v->mentions, path_name(f->path)) != nullptr)
        return; /* The service opens that certificate by its name. */
    if (is_input(b, f) || (f->kind == PATH_DIRECTORY && !path_is_within(directory->path, f->path) &&
                           service_view_uses_below(b->v, f->path)))
        add_links(b, &trail, f->kind == PATH_FILE ? use : USE_UNSURE, account);
}

/* The service may have come through a link beside a file, or beside a directory above it. */
static void add_nearby_links(struct builder *b)
{
    const struct found_path *searched[LINK_SEARCHES_MAX];
    unsigned count = 0;

    for (const struct used_path *u = b->v->used; u < b->v->used + b->v->used_count; u++) {
        if (place_is_packaged(u->path) || !is_input(b, u->found))
            continue;
        for (const struct found_path *up = u->found->parent; up->parent != NULL; up = up->parent) {
            unsigned i = count;

            while (i > 0 && searched[i - 1] != up)
                i--;
            if (i > 0 || count == LINK_SEARCHES_MAX || place_is_disposable(up->path))
                break;
            searched[count++] = up;
            for (const struct directory_entry *e = found_path_list(up, LISTED_ENTRIES_MAX, b->a);
                 e != NULL && e->name != NULL; e++)
                if (e->type == DT_LNK)
                    add_link_if_used(b, up, e->name, USE_UNSURE, u->account);
        }
    }
}

/* ------------------------------------------------------------------ inputs */

static const char *const table_suffixes[] = {"cdb", "db", "lmdb"};

/* Each node compiles such a table itself, and gets other bytes. */
static bool is_compiled_table(const struct builder *b, const struct found_path *f)
{
    for (unsigned i = 0; i < COUNT(table_suffixes); i++)
        if (strcmp(path_suffix(f->path), table_suffixes[i]) == 0)
            return look_up(b, path_without_suffix(f->path, b->a))->kind == PATH_FILE;
    return false;
}

static void add_input_file(struct builder *b, const struct found_path *f, uint32_t use,
                           unsigned account, uint32_t access)
{
    enum origin origin = find_origin(b, f, account, (use & USE_CODE) != 0);

    if (place_is_machine_specific(f->path)) {
        use |= USE_PRESENCE_ONLY | USE_UNSURE; /* A machine works without most of these. */
    } else if (origin == FROM_SERVICE) {
        if ((use & USE_UNSURE) == 0)
            add_output_file(b, f, account);
        return;
    } else if (origin == FROM_EITHER) {
        use |= USE_UNSURE | (is_in_run(f) ? USE_PRESENCE_ONLY : 0U);
    }
    if (is_compiled_table(b, f))
        use |= USE_PRESENCE_ONLY | USE_COMPILED;
    add(b, (struct described_path){.path = f->path, .use = use, .account = account}, access);
}

/* Settings name the source of a table, but a server opens what was compiled from it. */
static void add_named_file(struct builder *b, const struct found_path *f, uint32_t use,
                           unsigned account)
{
    add_input_file(b, f, use | USE_NAMED, account, R_OK);
    for (unsigned i = 0; i < COUNT(table_suffixes); i++) {
        const struct found_path *table =
            look_up(b, arena_printf(b->a, "%s.%s", f->path, table_suffixes[i]));

        if (table->kind == PATH_FILE && service_view_covers(b->v, table))
            add_input_file(b, table, use | USE_NAMED, account, R_OK);
    }
}

static void add_used_file(struct builder *b, const struct used_path *u)
{
    bool is_run = (u->use & RECORD_RUN) != 0, is_shared = place_is_library(u->path);
    const char *soname = is_shared ? file_contents_soname(u->found, b->a) : NULL;

    add_input_file(b, u->found, is_run || is_shared ? USE_CODE : 0, u->account,
                   is_run && !is_shared ? R_OK | X_OK : R_OK);
    /* A module is loaded by its path, and its soname link may be unused. */
    if (soname != NULL && strcmp(soname, path_name(u->path)) != 0)
        add_link_if_used(b, u->found->parent, soname, 0, u->account);
}

static const char *with_suffix(const struct builder *b, const char *list, const char *name)
{
    return slash_list_has(list, path_suffix(name))
               ? list
               : arena_printf(b->a, "%s%s/", list, path_suffix(name));
}

/* Get the items of `list` that `others` does not have. */
static const char *without(const struct builder *b, const char *list, const char *others)
{
    const char *rest = "";

    for (const char *item; slash_list_next(&list, b->a, &item);)
        if (!slash_list_has(others, item))
            rest = arena_printf(b->a, "%s%s/", rest, item);
    return rest;
}

/* A service includes a directory if it reads every file of some kind there. An interpreter lists a
 * directory only to pick a few, so further files are no news. */
static void add_listed_directory(struct builder *b, const struct found_path *f, unsigned account)
{
    bool is_settings = place_is_configuration(f->path) || strcmp(path_suffix(f->path), "d") == 0;
    struct described_path p = {.path = f->path, .account = account};
    const char *read = "", *unread = "";

    if (!is_settings && place_is_packaged(f->path) && find_naming(b, f, false) == NOT_NAMED)
        return;
    if (!is_settings && (place_is_disposable(f->path) || place_is_log(f->path) ||
                         (place_is_state(f->path) && is_in_working_area(b, f))))
        return;
    for (const struct directory_entry *e = found_path_list(f, LISTED_ENTRIES_MAX, b->a);
         e != NULL && e->name != NULL; e++) {
        const struct found_path *entry = look_up(b, found_path_child(f, e->name, b->a));

        if (entry->parent != f)
            add_link_if_used(b, f, e->name, 0, account);
        else if (e->type == DT_LNK)
            add_link_if_used(b, f, e->name, USE_UNSURE, account);
        if (is_input(b, entry))
            read = with_suffix(b, read, e->name);
        else if (entry->kind == PATH_FILE && !name_is_leftover(e->name))
            unread = with_suffix(b, unread, e->name);
    }
    const char *all_read = without(b, read, unread);

    if (read[0] == '\0' && !is_settings && path_is_within(f->path, "/usr"))
        return;
    p.use = read[0] == '\0' ? USE_UNSURE : 0;
    if (is_own_empty_directory(b, f, account))
        p.use |= USE_CREATED;
    p.suffixes = is_settings ? unread : all_read;
    if (all_read[0] != '\0' || (is_settings && read[0] == '\0'))
        p.use |= USE_INCLUDES | (is_settings ? USE_ANY_SUFFIX : 0U);
    add(b, p, R_OK | X_OK);
}

/* A standby may have a drop-in, or a whole unit, that overrides what the owner has. */
static void add_unit_overrides(struct builder *b, const struct used_path *u)
{
    const char *unit = arena_printf(b->a, "/etc/systemd/system/%s", path_name(u->path));
    const char *drop_ins = arena_printf(b->a, "%s.d", unit);
    struct described_path p = {.path = unit, .role = ROLE_ABSENT, .account = u->account};
    struct link_trail trail = {.count = 0};

    if (path_lookup_trail(b->v->in->lookup, unit, &trail)->kind == PATH_MISSING)
        add(b, p, 0);
    add_links(b, &trail, 0, u->account);
    p.path = drop_ins;
    p.role = look_up(b, drop_ins)->kind == PATH_MISSING ? ROLE_ABSENT : ROLE_INPUT;
    p.use = USE_INCLUDES | USE_UNSURE | USE_CREATED; /* Holdfast makes it for its own drop-in. */
    p.suffixes = "conf/";
    add(b, p, R_OK);
}

static void add_used_path(struct builder *b, const struct used_path *u)
{
    const struct found_path *f = u->found;

    if (f->kind == PATH_DIRECTORY && (u->use & RECORD_WRITE) != 0)
        add_output_directory(b, f, u->account);
    if (!service_view_covers(b->v, f))
        return;
    if (f->kind == PATH_DIRECTORY && (u->use & RECORD_LIST) != 0 && (u->use & RECORD_WRITE) == 0 &&
        !place_is_standard_directory(f->path) && !is_new(b, f))
        add_listed_directory(b, f, u->account);
    if (f->kind == PATH_DIRECTORY && (u->use & (RECORD_WRITE | RECORD_WORKS_IN)) != 0)
        add_state_subdirectories(b, f);
    if (f->kind != PATH_FILE)
        return;
    if ((u->use & RECORD_WRITE) != 0) {
        add_output_file(b, f, u->account);
    } else {
        add_used_file(b, u);
    }
    if ((u->use & RECORD_DEFINES) != 0 && name_is_in_list(path_suffix(f->path), "service socket"))
        add_unit_overrides(b, u);
}

/* ------------------------------------------------------------------ named paths */

/* A service opens the files that it serves only when a client asks. Compare the topmost ones. */
static void add_served_files(struct builder *b, const struct found_path *top, unsigned account)
{
    const struct found_path *queue[SERVED_FILES_MAX + 1] = {top};
    unsigned depths[SERVED_FILES_MAX + 1] = {0}, count = 1;

    for (unsigned i = 0; i < b->served_count; i++)
        if (b->served[i] == top)
            return;
    if (b->served_count == COUNT(b->served))
        return;
    b->served[b->served_count++] = top;

    for (unsigned i = 0; i < count && b->served_files < SERVED_FILES_MAX; i++) {
        if (!service_view_allows(b->v, account, queue[i], R_OK))
            continue;
        for (const struct directory_entry *e = found_path_list(queue[i], LISTED_ENTRIES_MAX, b->a);
             e != NULL && e->name != NULL && b->served_files < SERVED_FILES_MAX; e++) {
            if (name_is_leftover(e->name) || e->type == DT_LNK ||
                strcmp(e->name, "node_modules") == 0)
                continue;
            const struct found_path *f = look_up(b, found_path_child(queue[i], e->name, b->a));

            b->served_files++;
            if (!service_view_covers(b->v, f) || has_use(b, f, RECORD_WRITE) ||
                f->mount->is_shared || f->parent != queue[i] || place_is_disposable(f->path) ||
                place_is_log(f->path) || is_input(b, f))
                continue;
            if (f->kind == PATH_FILE &&
                !(looks_like_data(f->path) && f->modified_ms >= b->v->started_ms))
                add_input_file(b, f, USE_UNSURE | USE_NAMED, account, R_OK);
            if (f->kind == PATH_DIRECTORY && depths[i] + 1 < SERVED_DEPTH_MAX) {
                depths[count] = depths[i] + 1;
                queue[count++] = f;
            }
        }
    }
}

/* An application loads templates and further modules from its own directory when it needs them. */
static void add_application(struct builder *b, const struct found_path *directory, unsigned account)
{
    const char *path = directory->path;

    if (!place_is_standard_directory(path) && !place_is_packaged(path) && !place_is_state(path) &&
        !place_is_disposable(path) && !place_is_log(path) && !path_is_within(path, "/etc") &&
        !name_is_in_list(path_name(path), "bin sbin") &&
        strcmp(directory->parent->path, "/home") != 0)
        add_served_files(b, directory, account);
}

/* `is_served`: the settings name it, so the service may later open any file in it. */
static void add_named_directory(struct builder *b, const struct found_path *f, uint32_t use,
                                unsigned account, bool is_served)
{
    bool is_system = place_is_packaged(f->path) || path_is_within(f->path, "/etc");

    if (place_is_disposable(f->path) || place_is_log(f->path) || is_new(b, f) ||
        service_view_is_managed(b->v, f->path) || script_creates(b, f) ||
        (place_is_state(f->path) && service_view_user_owns(b->v, f))) {
        if (!is_system && (use & USE_UNSURE) == 0)
            add_output_directory(b, f, account);
        return;
    }
    if (has_use(b, f, RECORD_WRITE))
        return;
    if (place_is_state(f->path) && !has_use(b, f, RECORD_WORKS_IN))
        use |= USE_UNSURE;
    add(b, (struct described_path){.path = f->path, .use = use | USE_NAMED, .account = account},
        is_system || (use & USE_UNSURE) != 0 ? R_OK | X_OK : R_OK | W_OK | X_OK);
    if (is_served && !is_system && (use & USE_UNSURE) == 0)
        add_served_files(b, f, account);
}

/* The workers of a server that starts as root are those that open files for clients. A text that a
 * user can change must not direct root's attention. Returns `account_count` if no account fits. */
static unsigned choose_account(const struct builder *b, const struct mention *m,
                               const struct found_path *f)
{
    const struct service_view *v = b->v;
    unsigned privileged = v->account_count, other = v->account_count;

    for (unsigned i = v->account_count; i-- > 0;) {
        if (v->identities[i].is_privileged)
            privileged = i;
        else if (other == v->account_count || v->identities[i].uid == f->uid)
            other = i;
    }
    return other < v->account_count || !m->source->is_roots ? other : privileged;
}

static void add_missing_mention(struct builder *b, const struct mention *m,
                                const struct found_path *f, unsigned account)
{
    bool is_last_name = strcmp(path_name(f->path), path_name(m->word)) == 0;

    if (naming_of(m) > NAMED_BY_PROGRAM && is_last_name &&
        (place_is_log(f->path) || place_is_process_marker(f->path)))
        add_output_directory(b, f->parent, account);
    else if (m->source->kind == TEXT_COMMAND && !m->is_pattern && is_last_name &&
             path_is_within(f->path, "/etc"))
        add(b, (struct described_path){.path = f->path, .role = ROLE_ABSENT, .account = account},
            0);
}

/* A standby may have a program of the same name earlier in PATH. */
static void add_earlier_program(struct builder *b, const char *name, unsigned account)
{
    const char *path = arena_printf(b->a, "/usr/local/bin/%s", name);

    if (look_up(b, path)->kind == PATH_MISSING)
        add(b, (struct described_path){.path = path, .role = ROLE_ABSENT, .account = account}, 0);
}

static void add_mention(struct builder *b, const struct mention *m)
{
    struct link_trail trail;
    const struct found_path *f = service_view_resolve(b->v, m, &trail);
    unsigned account = f != NULL ? choose_account(b, m, f) : b->v->account_count;
    uint32_t use = naming_of(m) == NAMED_BY_PROGRAM ? USE_UNSURE : 0;

    if (f == NULL)
        return;
    const struct used_path *u = service_view_find(b->v, f->path);

    if (u == NULL && !m->source->is_roots && account < b->v->account_count &&
        !service_view_allows(b->v, account, f, F_OK))
        return;
    bool is_used =
        u != NULL || (f->kind == PATH_DIRECTORY && service_view_uses_below(b->v, f->path));
    bool is_foreign = m->source->kind == TEXT_PROGRAM && (place_is_packaged(m->source->path) ||
                                                          path_is_within(m->source->path, "/etc"));

    if (u != NULL)
        add_links(b, &trail, is_input(b, f) ? 0 : use, u->account);
    else if ((is_used || !is_foreign) && account < b->v->account_count)
        add_links(b, &trail, use, account);
    if (u != NULL && (u->use & RECORD_RUN) != 0 && strchr(m->word, '/') == NULL)
        add_earlier_program(b, m->word, u->account);
    if (is_foreign || account == b->v->account_count || (m->is_managed && m->is_pattern))
        return;
    if (f->kind == PATH_MISSING && !m->is_managed)
        add_missing_mention(b, m, f, account);
    if (!service_view_covers(b->v, f) || place_is_standard_directory(f->path) ||
        path_is_within(f->path, "/usr/share/doc"))
        return;
    if (f->kind == PATH_DIRECTORY)
        add_named_directory(b, f, use, account, !m->is_pattern && !has_use(b, f, RECORD_WORKS_IN));
    else if (u != NULL && naming_of(m) == NAMED_BY_COMMAND && is_input(b, f))
        add_application(b, f->parent, account);
    else if (u != NULL)
        return;
    else if (f->kind == PATH_FILE && !place_is_log(f->path) && !place_is_process_marker(f->path))
        add_named_file(b, f, use, account);
    else if (f->kind == PATH_SPECIAL && f->born_ms != 0 && !is_own_socket(b, f) && use == 0)
        add(b,
            (struct described_path){
                .path = f->path, .use = USE_UNSURE | USE_NAMED, .account = account},
            W_OK);
    else if (use == 0)
        add_output_directory(b, f->parent, account);
}

static void resolve_mentions(struct builder *b)
{
    struct link_trail trail;

    b->named = arena_alloc(b->a, (b->v->mentions.count + 1) * sizeof *b->named);
    for (const struct mention *m = b->v->mentions.first; m != NULL; m = m->next) {
        const struct found_path *f = service_view_resolve(b->v, m, &trail);

        if (f != NULL && f->kind != PATH_UNKNOWN)
            b->named[b->named_count++] = (struct named){f, m};
    }
}

/* ------------------------------------------------------------------ ports and hosts */

static bool is_floating(const struct service_view *v, const char *address)
{
    VALUE_EACH (floating, value_get(v->request, "floating_addresses"))
        if (floating->type == VALUE_STR && strcspn(floating->str, "/") == strlen(address) &&
            strncasecmp(floating->str, address, strlen(address)) == 0)
            return true;
    return false;
}

static void describe_ports(const struct service_view *v, struct description *d)
{
    d->ports = arena_alloc(v->in->a, (v->record->port_count + 1) * sizeof *d->ports);
    for (const struct record_port *p = v->record->ports;
         p < v->record->ports + v->record->port_count; p++) {
        bool is_fixed = !address_is_on_every_node(p->address) && !is_floating(v, p->address);
        const struct source_text *source =
            is_fixed ? mentions_find_word(&v->mentions, p->address) : NULL;

        if (port_is_ephemeral(p->port) &&
            mentions_find_word(&v->mentions, arena_printf(v->in->a, "%u", p->port)) == NULL)
            continue;
        d->ports[d->port_count++] =
            (struct described_port){.is_udp = strcmp(p->protocol, "udp") == 0,
                                    .number = p->port,
                                    .address = p->address,
                                    .is_configured = source != NULL,
                                    .named_in = source != NULL ? source->path : ""};
    }
}

static void describe_hosts(const struct service_view *v, struct description *d)
{
    const char *hosts = inspect_hosts_file(v->in);

    d->hosts = arena_alloc(v->in->a, HOSTS_MAX * sizeof *d->hosts);
    char *lines = arena_strdup(v->in->a, hosts);
    for (unsigned count = 0; lines != NULL && count < 1000; count++) {
        char *line = strsep(&lines, "\n"), *rest = NULL;
        const char *address = strtok_r(line, " \t\r", &rest), *name;

        if (address == NULL || text_starts_with(address, "ff0") ||
            strcmp(address, "127.0.1.1") == 0)
            continue;
        while ((name = strtok_r(NULL, " \t\r", &rest)) != NULL && d->host_count < HOSTS_MAX)
            if (!host_is_this_machine(name) && mentions_find_word(&v->mentions, name) != NULL)
                d->hosts[d->host_count++] =
                    (struct described_host){name, hosts_file_find(hosts, name)};
    }
}

/* ------------------------------------------------------------------ needless paths */

static void add_needless(struct description *d, const char *path, uint32_t use)
{
    for (uint32_t i = 0; i < d->needless_count; i++)
        if (strcmp(d->needless[i].path, path) == 0)
            return;
    if (d->needless_count < NEEDLESS_MAX)
        d->needless[d->needless_count++] = (struct needless_path){path, use};
}

/* The service has started here, so it can do without what this node lacked of `previous`. It may
 * still serve worse for that, so only what it has made itself is not even a notice. */
static void learn_from_start(const struct builder *b, const struct description *previous,
                             struct description *d)
{
    const struct description own = inspect_standby(b->v->in, previous);

    for (uint32_t i = 0; i < own.path_count; i++) {
        const struct described_path *p = &previous->paths[i];
        const struct path_facts *here = &own.paths[i].facts;
        bool is_missing = here->kind == PATH_MISSING;

        if (p->role == ROLE_ABSENT || (p->use & USE_PREPARED) != 0 ||
            (p->role == ROLE_OUTPUT_FILE && is_missing))
            continue;
        if (is_missing || (p->facts.allowed & ~here->allowed) != 0)
            add_needless(d, p->path, USE_UNSURE | USE_SPARED);
        else if (p->role != ROLE_OUTPUT_FILE && is_new(b, look_up(b, p->path)))
            add_needless(d, p->path, USE_UNSURE | USE_CREATED);
    }
}

/* Only the first look at a run shows what its start has found. Later changes are an operator's. */
static void describe_needless(const struct builder *b, const struct description *previous,
                              struct description *d)
{
    d->needless = arena_alloc(b->a, NEEDLESS_MAX * sizeof *d->needless);
    VALUE_EACH (mount, value_get(b->v->request, "mounts"))
        if (mount->type == VALUE_STR)
            add_needless(d, mount->str, USE_PREPARED);
    for (const struct named *n = b->named; n < b->named + b->named_count; n++)
        if (n->found->kind == PATH_SPECIAL && is_own_socket(b, n->found))
            add_needless(d, n->found->path, USE_PREPARED);
    if (previous->run != 0 && d->run != previous->run &&
        clock_wall_ms() < b->v->started_ms + RECENT_START_MS)
        learn_from_start(b, previous, d);
    for (uint32_t i = 0; i < previous->needless_count; i++)
        if (previous->needless[i].use != USE_PREPARED)
            add_needless(d, previous->needless[i].path, previous->needless[i].use);
    for (const struct needless_path *n = d->needless; n < d->needless + d->needless_count; n++)
        for (struct described_path *p = d->paths; p < d->paths + d->path_count; p++)
            p->use |= strcmp(p->path, n->path) == 0 ? n->use : 0;
}

/* ------------------------------------------------------------------ the whole */

static int compare_subjects(const struct described_path *x, const struct described_path *y)
{
    int order = strcmp(x->path, y->path);

    order = order != 0 ? order : (int)x->role - (int)y->role;
    return order != 0 || x->role == ROLE_LINK ? order : (int)x->account - (int)y->account;
}

static int compare_paths(const void *a, const void *b)
{
    const struct described_path *x = a, *y = b;
    int order = compare_subjects(x, y);

    order = order != 0 ? order : (int)x->use - (int)y->use;
    return order != 0 ? order : (int)x->account - (int)y->account;
}

static void sort_and_merge(struct builder *b, struct description *d)
{
    size_t count = b->paths.len / sizeof *d->paths;

    d->paths = arena_alloc(b->a, b->paths.len + 1);
    if (count > 0)
        memcpy(d->paths, b->paths.data, b->paths.len);
    qsort(d->paths, count, sizeof *d->paths, compare_paths);
    for (size_t i = 0; i < count; i++) {
        const struct described_path next = d->paths[i];
        struct described_path *last = d->path_count > 0 ? &d->paths[d->path_count - 1] : NULL;

        if (last == NULL || compare_subjects(last, &next) != 0) {
            d->paths[d->path_count++] = next;
            continue;
        }
        if ((next.use & USE_INCLUDES) != 0)
            last->suffixes = next.suffixes;
        last->use =
            ((last->use | next.use) & ~(uint32_t)USE_UNSURE) | (last->use & next.use & USE_UNSURE);
        last->facts.allowed |= next.facts.allowed;
    }
}

/* The loader searches the system's own directories even if its cache is outdated. */
static void note_loader_cache(const struct service_view *v, struct described_path *p)
{
    if (place_is_library(p->path) && (p->role == ROLE_LINK || (p->use & USE_CODE) != 0) &&
        !place_is_packaged(p->path) && inspect_loader_cache(v->in, p->path))
        p->facts.traits |= TRAIT_IN_LOADER_CACHE;
}

static bool has_only_own_directories(const struct builder *b, const struct described_path *p)
{
    const struct found_path *top = look_up(b, p->path);
    const struct directory_entry *e = found_path_list(top, SUBDIRECTORIES_MAX, b->a);
    unsigned count = 0;

    for (; e != NULL && e->name != NULL; e++, count++) {
        const struct found_path *f = look_up(b, found_path_child(top, e->name, b->a));

        if (f->parent != top || !is_own_empty_directory(b, f, p->account))
            return false;
    }
    return count > 0 && count < SUBDIRECTORIES_MAX;
}

/* A standby that has never run the service lacks the directories that it makes. An empty mount
 * point is still news, because the mount may be missing. */
static void note_emptiness(const struct builder *b, struct described_path *p)
{
    if (p->role == ROLE_INPUT && (p->use & USE_NAMED) != 0 && p->facts.kind == PATH_DIRECTORY &&
        strcmp(p->facts.real, p->facts.mount_point) != 0 && has_only_own_directories(b, p))
        p->facts.traits |= TRAIT_EMPTY;
}

struct description specification_build(const struct service_view *v,
                                       const struct description *previous)
{
    struct builder b = {.v = v, .a = v->in->a};
    struct description d = {.taken_ms = v->record->taken_ms,
                            .run = v->record->run,
                            .gap = v->record->gap,
                            .group = value_text(v->request, "group"),
                            .accounts = v->accounts,
                            .account_count = v->account_count};

    for (const struct used_path *u = v->used; u < v->used + v->used_count; u++)
        b.has_root |= (u->use & RECORD_DEFINES) == 0 && v->identities[u->account].is_privileged;
    resolve_mentions(&b);
    for (const struct used_path *u = v->used; u < v->used + v->used_count; u++) {
        add_used_path(&b, u);
        if ((u->use & RECORD_WORKS_IN) != 0 && u->found->kind == PATH_DIRECTORY &&
            !place_is_standard_directory(u->path) && service_view_covers(v, u->found))
            add_named_directory(&b, u->found, 0, u->account, false);
    }
    for (const struct mention *m = v->mentions.first; m != NULL && v->account_count > 0;
         m = m->next)
        add_mention(&b, m);
    for (const struct used_path *u = v->used; u < v->used + v->used_count; u++)
        if ((u->use & RECORD_WORKS_IN) != 0 && service_view_covers(v, u->found))
            add_application(&b, u->found, u->account);
    add_nearby_links(&b);
    sort_and_merge(&b, &d);
    bytes_release(&b.paths);
    inspect_paths(v->in, &d, v->identities);
    for (uint32_t i = 0; i < d.path_count; i++) {
        note_loader_cache(v, &d.paths[i]);
        note_emptiness(&b, &d.paths[i]);
    }
    describe_needless(&b, previous, &d);
    describe_ports(v, &d);
    describe_hosts(v, &d);
    return d;
}
