#include "resources/inspect/recorder/notes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/memory.h"

enum {
    WRITTEN_PER_DIRECTORY = 16,
    WRITTEN_MAX = 400,
    WORKING_PER_DIRECTORY = 64,
    WORKING_MAX = 1000,
    /* Leaves space for what is learned last: written files, directories and the unit's files. */
    READ_MAX = RECORD_PATHS_MAX - WRITTEN_MAX - 100,
    READING = RECORD_READ | RECORD_RUN | RECORD_LIST,
};

struct directory_tally {
    unsigned written, working;
    UT_hash_handle hh;
    char path[];
};

const struct noted_path *notes_find(const struct notes *n, const char *path)
{
    struct noted_path *p;

    HASH_FIND(hh, n->paths, path, strlen(path), p);
    return p;
}

static struct noted_path *find_or_add(struct notes *n, const char *path, size_t len,
                                      const struct record_account *account)
{
    struct noted_path *p;

    HASH_FIND(hh, n->paths, path, len, p);
    if (p != NULL || HASH_COUNT(n->paths) >= RECORD_PATHS_MAX)
        return p;
    p = xcalloc(1, sizeof *p + len + 1);
    p->account = account;
    memcpy(p->path, path, len);
    HASH_ADD(hh, n->paths, path, len, p);
    return p;
}

static size_t directory_len(const char *path)
{
    size_t len = (size_t)(strrchr(path, '/') - path);

    return len > 0 ? len : 1;
}

static struct directory_tally *tally_of(struct notes *n, const char *path, bool may_add)
{
    size_t len = directory_len(path);
    struct directory_tally *t;

    HASH_FIND(hh, n->directories, path, len, t);
    if (t != NULL || !may_add)
        return t;
    t = xcalloc(1, sizeof *t + len + 1);
    memcpy(t->path, path, len);
    HASH_ADD(hh, n->directories, path, len, t);
    return t;
}

static void add_use(struct notes *n, struct noted_path *p, unsigned use,
                    const struct record_account *account, enum sighting how)
{
    if ((use & ~p->use & RECORD_WRITE) != 0) {
        tally_of(n, p->path, true)->written++;
        n->written_count++;
    }
    /* Of several readers, keep one that permissions can stop. A written file keeps the account that
     * opened it, because a worker may close a log that its parent has opened. */
    if (how != SEEN_OPEN && ((p->use | use) & RECORD_WRITE) == 0 &&
        p->account->overrides_permissions && !account->overrides_permissions) {
        p->account = account;
        n->has_changed = true;
    }
    n->has_changed |= (use & ~p->use) != 0;
    p->use |= use;
    p->is_loaded |= how == SEEN_LOADING;
}

/* Return whether a new path is one of too many files of data, or of files served to clients. */
static bool is_surplus(struct notes *n, const char *path, unsigned use, enum sighting how)
{
    const struct directory_tally *t = tally_of(n, path, false);

    if ((use & (RECORD_RUN | RECORD_DEFINES | RECORD_WORKS_IN)) != 0)
        return false;
    if (t != NULL && t->written >= WRITTEN_PER_DIRECTORY)
        return true;
    if ((use & RECORD_WRITE) != 0)
        return n->written_count >= WRITTEN_MAX;
    return how != SEEN_LOADING &&
           (n->working_count >= WORKING_MAX || (t != NULL && t->working >= WORKING_PER_DIRECTORY));
}

static void note_written_directory(struct notes *n, const char *path,
                                   const struct record_account *account)
{
    struct noted_path *p =
        n->written_count < WRITTEN_MAX ? find_or_add(n, path, directory_len(path), account) : NULL;

    if (p != NULL)
        add_use(n, p, RECORD_WRITE, account, SEEN_OPEN);
}

bool notes_add(struct notes *n, const char *path, unsigned use,
               const struct record_account *account, enum sighting how)
{
    bool is_new = notes_find(n, path) == NULL;

    if (is_new && is_surplus(n, path, use, how)) {
        if ((use & RECORD_WRITE) != 0)
            note_written_directory(n, path, account);
        return false;
    }
    bool fits = !is_new || (use & ~(unsigned)READING) != 0 || HASH_COUNT(n->paths) < READ_MAX;
    struct noted_path *p = fits ? find_or_add(n, path, strlen(path), account) : NULL;

    if (p == NULL) {
        notes_set_gap(n, "it opened more files than are recorded");
        return false;
    }
    if (is_new && how != SEEN_LOADING && (use & RECORD_RUN) == 0) {
        tally_of(n, path, true)->working++;
        n->working_count++;
    }
    add_use(n, p, use, account, how);
    return is_new;
}

void notes_add_worker(struct notes *n, const struct record_account *account)
{
    unsigned i = 0;

    while (i < WORKER_ACCOUNTS_MAX && n->workers[i] != NULL && n->workers[i] != account)
        i++;
    if (i == WORKER_ACCOUNTS_MAX || n->workers[i] != NULL || account->overrides_permissions)
        return;
    n->workers[i] = account;
    n->has_changed = true;
}

static int compare_ports(const void *one, const void *other)
{
    const struct noted_port *a = one, *b = other;

    if (a->port != b->port)
        return a->port - b->port;
    return a->is_udp != b->is_udp ? a->is_udp - b->is_udp : strcmp(a->address, b->address);
}

void notes_set_ports(struct notes *n, struct noted_port *ports, unsigned count)
{
    unsigned distinct = 0;

    qsort(ports, count, sizeof *ports, compare_ports);
    for (unsigned i = 0; i < count && distinct < RECORD_PORTS_MAX; i++)
        if (distinct == 0 || compare_ports(&ports[distinct - 1], &ports[i]) != 0)
            ports[distinct++] = ports[i];
    bool is_same = distinct == n->port_count;

    for (unsigned i = 0; is_same && i < distinct; i++)
        is_same = compare_ports(&n->ports[i], &ports[i]) == 0;
    if (is_same)
        return;
    n->ports = xrealloc(n->ports, (distinct + 1) * sizeof *ports);
    memcpy(n->ports, ports, distinct * sizeof *ports);
    n->port_count = distinct;
    n->has_changed = true;
}

void notes_set_gap(struct notes *n, const char *clause)
{
    if (n->gap != NULL || clause[0] == '\0')
        return;
    n->gap = xstrdup(clause);
    n->has_changed = true;
}

/* ---------------------------------------------------------------- the record */

/* Get the index of an account, which is added if it is new. Root is first, and stands for the
 * accounts that do not fit. */
static unsigned index_of_account(struct record_account *all, unsigned *count,
                                 const struct record_account *account)
{
    for (unsigned i = 0; i < *count; i++)
        if (all[i].groups == account->groups)
            return i;
    if (*count == RECORD_ACCOUNTS_MAX)
        return 0;
    all[*count] = *account;
    return (*count)++;
}

bool notes_store(struct notes *n, const char *dir, uint64_t id, uint64_t run)
{
    struct record_account accounts[RECORD_ACCOUNTS_MAX] = {account_of_root};
    struct record_port ports[RECORD_PORTS_MAX];
    struct record_path *paths = xcalloc(HASH_COUNT(n->paths) + 1, sizeof *paths);
    struct start_record r = {.run = run,
                             .taken_ms = clock_wall_ms(),
                             .started_ms = n->started_ms,
                             .gap = n->gap,
                             .accounts = accounts,
                             .account_count = 1,
                             .paths = paths,
                             .ports = ports,
                             .port_count = n->port_count};

    for (const struct noted_path *p = n->paths; p != NULL; p = p->hh.next)
        paths[r.path_count++] = (struct record_path){
            p->path, p->use, index_of_account(accounts, &r.account_count, p->account)};
    for (unsigned i = 0; i < WORKER_ACCOUNTS_MAX && n->workers[i] != NULL; i++)
        index_of_account(accounts, &r.account_count, n->workers[i]);
    for (unsigned i = 0; i < n->port_count; i++)
        ports[i] = (struct record_port){n->ports[i].is_udp ? "udp" : "tcp", n->ports[i].address,
                                        n->ports[i].port};
    n->has_changed = !start_record_write(dir, id, &r);
    int error = errno;

    free(paths);
    errno = error;
    return !n->has_changed;
}

static void load_record(struct notes *n, const struct start_record *r, struct accounts *all)
{
    const struct record_account *accounts[RECORD_ACCOUNTS_MAX];
    struct noted_port ports[RECORD_PORTS_MAX];

    for (unsigned i = 0; i < r->account_count; i++) {
        accounts[i] = i == 0 ? &account_of_root : accounts_keep(all, &r->accounts[i]);
        notes_add_worker(n, accounts[i]);
    }
    for (const struct record_path *p = r->paths; p < r->paths + r->path_count; p++)
        add_use(n, find_or_add(n, p->path, strlen(p->path), accounts[p->account]), p->use,
                accounts[p->account], SEEN_LOADING);
    for (unsigned i = 0; i < r->port_count; i++) {
        ports[i] = (struct noted_port){.is_udp = strcmp(r->ports[i].protocol, "udp") == 0,
                                       .port = r->ports[i].port};
        snprintf(ports[i].address, sizeof ports[i].address, "%s", r->ports[i].address);
    }
    notes_set_ports(n, ports, r->port_count);
    notes_set_gap(n, r->gap);
    n->started_ms = r->started_ms;
    n->has_changed = false;
}

bool notes_load(struct notes *n, const char *dir, uint64_t id, uint64_t run, struct accounts *all)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct start_record r;
    bool is_current = start_record_read(dir, id, &a, &r) && r.run == run;

    if (is_current)
        load_record(n, &r, all);
    return is_current;
}

void notes_release(struct notes *n)
{
    struct noted_path *p = n->paths;
    struct directory_tally *t = n->directories;

    HASH_CLEAR(hh, n->paths);
    HASH_CLEAR(hh, n->directories);
    while (p != NULL) {
        struct noted_path *next = p->hh.next;

        free(p);
        p = next;
    }
    while (t != NULL) {
        struct directory_tally *next = t->hh.next;

        free(t);
        t = next;
    }
    free(n->ports);
    free(n->gap);
    *n = (struct notes){0};
}
