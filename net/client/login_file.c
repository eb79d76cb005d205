#include "net/client/login_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"

#define LOGINS_OF_MACHINE "/etc/holdfast/clusters"

enum {
    PORT_DEFAULT = 7400,
    LINE_BYTES_MAX = 512,
    LOCK_WAIT_MS = 1000, /* A stopped process may hold the lock forever. */
};

static const char *const FACT_NAMES[LOGIN_FACTS] = {
    [LOGIN_NODE] = "node",
    [LOGIN_KEY] = "key",
    [LOGIN_CLIENT_ADDRESS] = "client_address",
    [LOGIN_ADDRESS] = "address",
    [LOGIN_REACHED] = "reached",
};

static const char *login_file_path(const struct login *l, const char *name)
{
    return arena_printf(l->arena, "%s/%s", l->folder, name);
}

struct login *login_new(struct arena *a, const char *dir_path)
{
    struct login *l = arena_alloc(a, sizeof *l);

    *l = (struct login){
        .arena = a, .folder = arena_printf(a, "%s", dir_path), .cluster = "", .user = ""};
    return l;
}

struct tls_files login_get_key_paths(const struct login *l)
{
    return (struct tls_files){.key = login_file_path(l, "key.pem"),
                              .certificate = login_file_path(l, "cert.pem"),
                              .authority =
                                  l->has_authority ? login_file_path(l, "authority.pem") : NULL};
}

/* -------------------------------------------------------- values of a login */

bool login_has_value(const struct login *l, enum login_fact fact, const char *word)
{
    for (unsigned i = 0; i < l->facts[fact].count; i++) {
        if (name_equal(l->facts[fact].items[i], word))
            return true;
    }
    return false;
}

bool login_has_key(const struct login *l, const struct key_id *key)
{
    return !key_id_is_none(key) && login_has_value(l, LOGIN_KEY, key_id_text(key).text);
}

bool login_has_address(const struct login *l, const char *address)
{
    return login_has_value(l, LOGIN_REACHED, address) ||
           login_has_value(l, LOGIN_CLIENT_ADDRESS, address) ||
           login_has_value(l, LOGIN_ADDRESS, address);
}

bool login_shares_key(const struct login *a, const struct login *b)
{
    for (unsigned i = 0; i < a->facts[LOGIN_KEY].count; i++) {
        if (login_has_value(b, LOGIN_KEY, a->facts[LOGIN_KEY].items[i]))
            return true;
    }
    return false;
}

/* Normalize `word` for a login's `nodes` file; NULL if it is not a valid value of `fact`. */
static const char *normalize_login_value(struct arena *a, enum login_fact fact, const char *word)
{
    struct address address;
    struct key_id key;
    char text[300];

    if (fact == LOGIN_NODE)
        return name_is_valid(word) ? arena_printf(a, "%s", word) : NULL;
    if (fact == LOGIN_KEY)
        return key_id_parse(word, &key) ? arena_printf(a, "%s", word) : NULL;
    if (strchr(word, '\n') != NULL || address_parse(word, PORT_DEFAULT, &address) != 0 ||
        address.is_unix)
        return NULL;
    return arena_printf(a, "%s", address_format(&address, text, sizeof text));
}

void login_add_value(struct login *l, enum login_fact fact, const char *word)
{
    struct login_values *w = &l->facts[fact];

    word = normalize_login_value(l->arena, fact, word);
    if (word == NULL || login_has_value(l, fact, word))
        return;
    if (w->items == NULL)
        w->items = arena_alloc(l->arena, LOGIN_VALUES_MAX * sizeof *w->items);
    if (w->count == LOGIN_VALUES_MAX)
        memmove(w->items, w->items + 1, --w->count * sizeof *w->items);
    w->items[w->count++] = word;
}

static void add_node_field_to_login(struct login *l, enum login_fact fact, const struct value *node,
                                    const char *field)
{
    const char *word;

    if (value_get_str(node, field, LINE_BYTES_MAX, &word))
        login_add_value(l, fact, word);
}

bool login_set_nodes(struct login *l, const struct value *answer)
{
    const struct value *nodes = value_get_array(answer, "nodes");
    struct login taken = *l;
    const char *cluster;

    if (nodes == NULL || !value_get_uint(answer, "index", &taken.index) || taken.index < l->index)
        return false;
    memset(taken.facts, 0, sizeof taken.facts);
    taken.facts[LOGIN_REACHED] = l->facts[LOGIN_REACHED];
    VALUE_EACH (node, nodes) {
        add_node_field_to_login(&taken, LOGIN_NODE, node, "name");
        add_node_field_to_login(&taken, LOGIN_CLIENT_ADDRESS, node, "client_address");
        add_node_field_to_login(&taken, LOGIN_ADDRESS, node, "address");
        VALUE_EACH (key, value_get(node, "keys")) {
            if (key->type == VALUE_STR)
                login_add_value(&taken, LOGIN_KEY, key->str);
        }
    }
    if (taken.facts[LOGIN_KEY].count == 0)
        return false;
    if (value_get_str(answer, "cluster", NAME_BYTES_MAX, &cluster) && name_is_valid(cluster))
        taken.cluster = arena_printf(l->arena, "%s", cluster);
    *l = taken;
    return true;
}

/* ------------------------------------------------------------------ reading */

/* Parse a line of a login's `nodes` file. Skip unknown keywords: a later version may add some. */
static void parse_line(struct login *l, char *line)
{
    char *value = line + strcspn(line, " \r\n");

    if (*value != ' ')
        return;
    *value++ = '\0';
    value[strcspn(value, "\r\n")] = '\0';
    if (strcmp(line, "cluster") == 0 && name_is_valid(value))
        l->cluster = arena_printf(l->arena, "%s", value);
    if (strcmp(line, "user") == 0 && name_is_valid(value))
        l->user = arena_printf(l->arena, "%s", value);
    if (strcmp(line, "index") == 0)
        l->index = strtoull(value, NULL, 10);
    for (enum login_fact fact = 0; fact < LOGIN_FACTS; fact++) {
        if (strcmp(line, FACT_NAMES[fact]) == 0)
            login_add_value(l, fact, value);
    }
}

struct login *login_read(struct arena *a, const char *dir_path)
{
    struct login *l = login_new(a, dir_path);
    FILE *file = fopen(login_file_path(l, "nodes"), "re");
    char line[LINE_BYTES_MAX];
    time_t now = time(NULL);
    struct stat status;

    l->has_authority = access(login_file_path(l, "authority.pem"), F_OK) == 0;
    l->age_s = UINT64_MAX;
    if (file == NULL)
        return l->has_authority ? l : NULL;
    if (fstat(fileno(file), &status) == 0)
        l->age_s = (uint64_t)llabs((long long)(now - status.st_mtime));
    while (fgets(line, sizeof line, file) != NULL)
        parse_line(l, line);
    fclose(file);
    return l;
}

static const char *getenv_nonempty(const char *name)
{
    const char *value = secure_getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *logins_get_user_directory(struct arena *a)
{
    const char *config = getenv_nonempty("XDG_CONFIG_HOME"), *home = getenv_nonempty("HOME");

    if (getenv_nonempty("HOLDFAST_LOGINS") != NULL)
        return getenv_nonempty("HOLDFAST_LOGINS");
    if (config != NULL)
        return arena_printf(a, "%s/holdfast", config);
    return home != NULL ? arena_printf(a, "%s/.config/holdfast", home) : NULL;
}

/* Append the logins saved in subdirectories of `place` at *end. Returns the list's new end. */
static struct login **append_logins_in(struct arena *a, const char *place, struct login **end)
{
    struct dirent **names = NULL;
    int count = place != NULL ? scandir(place, &names, NULL, alphasort) : 0;

    for (int i = 0; i < count; i++) {
        if (names[i]->d_name[0] != '.')
            *end = login_read(a, arena_printf(a, "%s/%s", place, names[i]->d_name));
        if (*end != NULL)
            end = &(*end)->next;
        free(names[i]);
    }
    free(names);
    return end;
}

struct login *logins_find(struct arena *a)
{
    struct login *first = NULL, **end = append_logins_in(a, logins_get_user_directory(a), &first);

    if (getenv_nonempty("HOLDFAST_LOGINS") == NULL)
        append_logins_in(a, LOGINS_OF_MACHINE, end);
    return first;
}

const char *logins_find_unreadable(struct arena *a)
{
    const char *place = getenv_nonempty("HOLDFAST_LOGINS"), *closed = NULL;
    DIR *dir = opendir(place != NULL ? place : (place = LOGINS_OF_MACHINE));

    if (dir == NULL)
        return errno == EACCES ? place : NULL;
    for (const struct dirent *e; closed == NULL && (e = readdir(dir)) != NULL;) {
        const char *dir_path = arena_printf(a, "%s/%s", place, e->d_name);

        if (e->d_name[0] != '.' && access(arena_printf(a, "%s/nodes", dir_path), R_OK) != 0 &&
            errno == EACCES)
            closed = dir_path;
    }
    closedir(dir);
    return closed;
}

/* ------------------------------------------------------------------ writing */

static void format_nodes_file(const struct login *l, struct bytes *text)
{
    bytes_printf(text, "# The nodes that this login trusts. Holdfast keeps the file up to date.\n");
    bytes_printf(text, "cluster %s\nindex %" PRIu64 "\n", l->cluster, l->index);
    if (l->user[0] != '\0')
        bytes_printf(text, "user %s\n", l->user);
    for (enum login_fact fact = 0; fact < LOGIN_FACTS; fact++) {
        for (unsigned i = 0; i < l->facts[fact].count; i++)
            bytes_printf(text, "%s %s\n", FACT_NAMES[fact], l->facts[fact].items[i]);
    }
}

/* Replace the `nodes` file durably: an empty one would allow connections without TLS. It is
 * world-readable despite the umask, since a group may share the login. Returns 0 or an errno. */
static int replace_file(const struct login *l, const struct bytes *text)
{
    const struct file_options options = {.mode = 0644};

    return file_replace(login_file_path(l, "nodes"), text->data, text->len, options) ? 0 : errno;
}

/* Returns a descriptor for unlock_directory(), or -1 with errno. */
static int lock_directory(const char *dir_path)
{
    uint64_t deadline_ms = clock_boot_ms() + LOCK_WAIT_MS;
    int fd = open(dir_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    /* Some network file systems cannot lock a directory. There the last writer wins. */
    while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        if (clock_boot_ms() >= deadline_ms) {
            close(fd);
            errno = EBUSY;
            return -1;
        }
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    }
    return fd;
}

static void unlock_directory(int fd)
{
    flock(fd, LOCK_UN); /* Unlock explicitly: a forked child may share the descriptor. */
    close(fd);
}

int login_write(const struct login *l)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    int fd = lock_directory(l->folder), rc;

    if (fd < 0)
        return errno;
    format_nodes_file(l, &text);
    rc = replace_file(l, &text);
    unlock_directory(fd);
    return rc;
}

void login_update(const struct login *l, const char *address, const struct value *answer)
{
    [[gnu::cleanup(bytes_release)]] struct bytes before = BYTES_INIT, after = BYTES_INIT;
    int fd = access(l->folder, W_OK) == 0 ? lock_directory(l->folder) : -1;
    struct login *now = fd >= 0 ? login_read(l->arena, l->folder) : NULL;

    /* Update only a login to the same cluster: another process may have replaced it meanwhile. */
    if (now != NULL && (now->facts[LOGIN_KEY].count == 0 || login_shares_key(l, now))) {
        format_nodes_file(now, &before);
        login_set_nodes(now, answer);
        login_add_value(now, LOGIN_REACHED, address);
        format_nodes_file(now, &after);
        /* The mtime says when the node list was refreshed. Only the file's owner may set it. */
        if (before.len != after.len || memcmp(before.data, after.data, after.len) != 0 ||
            utimensat(AT_FDCWD, login_file_path(l, "nodes"), NULL, 0) != 0)
            replace_file(now, &after);
    }
    if (fd >= 0)
        unlock_directory(fd);
}
