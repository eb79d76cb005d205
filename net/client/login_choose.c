/* Choosing a login by its name, and the directory for a new one. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/config_text.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/auth/voucher.h"
#include "net/client/login.h"
#include "net/client/login_file.h"

enum { DIR_NAME_MAX = 64, NAMESAKES_MAX = 1000 };

const char *login_parse_name(const char *where)
{
    size_t len = strlen(LOGIN_PREFIX);
    struct address_list hosts;

    if (strncmp(where, LOGIN_PREFIX, len) != 0 || address_list_parse(where, 1, &hosts) == 0)
        return NULL;
    return where + len;
}

static const char *get_login_name(const struct login *l)
{
    return strrchr(l->folder, '/') + 1;
}

static const char *join_login_names(struct arena *a, const struct login *first)
{
    const char *text = "";

    for (const struct login *l = first; l != NULL; l = l->next)
        text = arena_printf(a, "%s%s%s", text, l == first ? "" : ", ", get_login_name(l));
    return text;
}

/* Return whether all saved logins are copies of one, such as a per-user and a system-wide copy. */
static bool logins_are_duplicates(const struct login *first)
{
    for (const struct login *l = first->next; l != NULL; l = l->next) {
        if (strcmp(get_login_name(l), get_login_name(first)) != 0 || !login_shares_key(l, first))
            return false;
    }
    return true;
}

static uint32_t find_login(struct arena *a, const char *name, const struct login **ret,
                           char **ret_why)
{
    const struct login *first, *l;

    if (name != NULL && strchr(name, '/') != NULL) {
        *ret = login_read(a, name);
        if (*ret != NULL)
            return 0;
        *ret_why = xasprintf("the directory %s has no login that this user may read", name);
        return ERROR_FILE_NOT_FOUND;
    }
    l = first = logins_find(a);
    const char *closed = first == NULL ? logins_find_unreadable(a) : NULL;
    if (closed != NULL) {
        *ret_why =
            xasprintf("a login in %s cannot be used: this user may not read the directory", closed);
        return ERROR_ACCESS_DENIED;
    }
    if (first == NULL) {
        *ret_why = xstrdup("this user has no login: `holdfast login TOKEN` creates one");
        return ERROR_FILE_NOT_FOUND;
    }
    if (name == NULL && !logins_are_duplicates(first)) {
        *ret_why = xasprintf("this user has several logins (%s): name one with --connect "
                             "login:NAME, or in HOLDFAST_SOCKET",
                             join_login_names(a, first));
        return ERROR_INVALID_PARAMETER;
    }
    while (name != NULL && l != NULL && strcmp(get_login_name(l), name) != 0)
        l = l->next;
    if (l == NULL) {
        *ret_why =
            xasprintf("this user has no login of that name, only: %s", join_login_names(a, first));
        return ERROR_FILE_NOT_FOUND;
    }
    *ret = l;
    return 0;
}

bool client_should_default_to_login(const char *socket)
{
    return access(socket, F_OK) != 0 && errno == ENOENT && access(CONFIG_DEFAULT, F_OK) != 0;
}

static void append_unique_address(struct address_list *list, const char *text)
{
    struct address next;

    if (list->count == ADDRESS_LIST_MAX || address_parse(text, 0, &next) != 0)
        return;
    for (unsigned i = 0; i < list->count; i++) {
        if (list->items[i].port == next.port && strcmp(list->items[i].host, next.host) == 0)
            return;
    }
    list->items[list->count++] = next;
}

void login_list_addresses(const struct login *l, struct address_list *ret)
{
    const struct login_values *reached = &l->facts[LOGIN_REACHED];
    const struct login_values *clients = &l->facts[LOGIN_CLIENT_ADDRESS];
    const struct login_values *nodes = &l->facts[LOGIN_ADDRESS];

    ret->count = 0;
    for (unsigned i = 0; i < reached->count; i++) {
        if (login_has_value(l, LOGIN_CLIENT_ADDRESS, reached->items[i]) ||
            login_has_value(l, LOGIN_ADDRESS, reached->items[i]))
            append_unique_address(ret, reached->items[i]);
    }
    /* If no listed node address has ever worked, begin with the last address that did. It may be
     * obsolete, but it may also be the only way in, such as a tunnel. */
    if (ret->count == 0 && reached->count > 0)
        append_unique_address(ret, reached->items[reached->count - 1]);
    for (unsigned i = 0; i < clients->count; i++)
        append_unique_address(ret, clients->items[i]);
    for (unsigned i = 0; i < nodes->count && clients->count < nodes->count; i++)
        append_unique_address(ret, nodes->items[i]);
    for (unsigned i = reached->count; i > 0; i--)
        append_unique_address(ret, reached->items[i - 1]);
}

uint32_t login_choose(const char *name, struct login_choice *ret_choice,
                      struct address_list *ret_addresses, char **ret_why)
{
    struct address_list addresses;
    const struct login *l = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = find_login(&a, name, &l, ret_why);

    if (code == 0) {
        login_list_addresses(l, &addresses);
        if (addresses.count == 0) {
            *ret_why = xasprintf("the login in %s knows no node yet: name one with --connect HOST",
                                 l->folder);
            code = ERROR_INVALID_DATA;
        } else {
            snprintf(ret_choice->folder, sizeof ret_choice->folder, "%s", l->folder);
            *ret_addresses = addresses;
        }
    }
    return code;
}

/* ------------------------------------------------------------------- saving */

/* Make `dir_path` for this user alone, and the missing directories above it with the mode `above`,
 * whatever the umask. Returns 0 or an errno. */
static int make_dirs(struct arena *a, const char *dir_path, mode_t above)
{
    char *path = arena_printf(a, "%s/", dir_path);

    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (access(path, F_OK) != 0) {
            mode_t mode = slash[1 + strspn(slash + 1, "/")] == '\0' ? 0700 : above;

            if (mkdir(path, mode) == 0 ? chmod(path, mode) != 0 : errno != EEXIST)
                return errno;
        }
        *slash = '/';
    }
    return 0;
}

/* Make a safe directory name from a cluster's name, which is untrusted and may be "../x". */
static const char *make_safe_dir_name(struct arena *a, const char *cluster)
{
    char *name = arena_printf(a, "%.*s", DIR_NAME_MAX, cluster[0] != '\0' ? cluster : "cluster");

    for (char *c = name; *c != '\0'; c++) {
        if (!isascii(*c) || !(isalnum(*c) || (c != name && strchr("-.", *c) != NULL)))
            *c = '_';
    }
    return name;
}

/* The node that has issued a new login. */
struct issuer {
    const struct key_id *key; /* The node's key, authenticated by the TLS handshake. */
    const struct value *answer;
};

static bool is_known_key(const struct key_id *key, void *data)
{
    return login_has_key(data, key);
}

bool login_has_endorsement(struct login *l, const struct value *answer, const struct key_id *key)
{
    struct voucher_reader reader = {.index = l->index, .knows = is_known_key, .data = l};
    struct voucher voucher;
    const uint8_t *chain;
    size_t len;

    return value_get_bin(answer, "vouchers", &chain, &len) &&
           endorsement_chain_verify(chain, len, &reader, key, &voucher);
}

static bool logins_share_address(const struct login *a, const struct login *b)
{
    for (unsigned i = 0; i < a->facts[LOGIN_ADDRESS].count; i++) {
        if (login_has_value(b, LOGIN_ADDRESS, a->facts[LOGIN_ADDRESS].items[i]))
            return true;
    }
    return false;
}

/* Return whether the saved login `old` is for the same user and cluster as the new login `l`. Any
 * cluster can list another's node keys, so compare only the key of the node that issued `l`.
 * Compare addresses too: two clusters on the same machines may share a key configured in [tls]. */
static bool new_login_replaces_old(const struct login *l, struct login *old,
                                   const struct issuer *issuer)
{
    return !old->has_authority && l->user[0] != '\0' && name_equal(l->user, old->user) &&
           logins_share_address(l, old) &&
           (login_has_key(old, issuer->key) ||
            login_has_endorsement(old, issuer->answer, issuer->key));
}

/* Set l->folder to that of a login that `l` supersedes, or else to a new directory below `home`.
 * Returns 0 or an errno. */
static int choose_login_dir(struct login *l, const char *home, const struct issuer *issuer)
{
    const char *name = make_safe_dir_name(l->arena, l->cluster);
    int rc = make_dirs(l->arena, home, 0700);

    for (unsigned n = 1; rc == 0 && n <= NAMESAKES_MAX; n++) {
        struct login *there;

        l->folder = n == 1 ? arena_printf(l->arena, "%s/%s", home, name)
                           : arena_printf(l->arena, "%s/%s-%u", home, name, n);
        if (mkdir(l->folder, 0700) == 0)
            return 0;
        if (errno != EEXIST)
            return errno;
        there = login_read(l->arena, l->folder);
        if (there != NULL && new_login_replaces_old(l, there, issuer))
            return 0;
    }
    return rc != 0 ? rc : EEXIST;
}

static uint32_t save_login(struct login *l, const struct tls_key *key, const struct issuer *issuer,
                           char **ret_text)
{
    const char *home = logins_get_user_directory(l->arena);
    struct tls_files files;
    uint32_t code;
    int rc;

    if (l->folder[0] == '\0' && home == NULL) {
        *ret_text = xstrdup("there is no directory for the login: set HOME or HOLDFAST_LOGINS");
        return ERROR_PATH_NOT_FOUND;
    }
    /* Make the parents of a user-chosen login directory searchable: a service may need the
     * login. */
    rc = l->folder[0] != '\0' ? make_dirs(l->arena, l->folder, 0755)
                              : choose_login_dir(l, home, issuer);
    if (rc == 0) {
        files = login_get_key_paths(l);
        code = tls_key_save(key, &files, ret_text);
        if (code != 0)
            return code;
        rc = login_write(l); /* Write `nodes` last: that file makes the directory a valid login. */
    }
    if (rc != 0) {
        *ret_text = xasprintf("cannot save the login in %s: %s",
                              l->folder[0] != '\0' ? l->folder : home, strerror(rc));
        return rc == ENOSPC ? ERROR_DISK_FULL : ERROR_ACCESS_DENIED;
    }
    *ret_text = xstrdup(l->folder);
    return 0;
}

uint32_t login_save(const char *dir_path, const struct tls_key *key, const struct address *address,
                    const struct key_id *shown, const struct value *answer, char **ret_text)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct login *l = login_new(&a, dir_path != NULL ? dir_path : "");
    uint32_t code = ERROR_INVALID_DATA;
    const char *user;
    char text[300];

    if (value_get_str(value_get_map(answer, "you"), "name", NAME_BYTES_MAX, &user) &&
        name_is_valid(user))
        l->user = user;
    if (login_set_nodes(l, answer)) {
        login_add_value(l, LOGIN_REACHED, address_format(address, text, sizeof text));
        code = save_login(l, key, &(struct issuer){shown, answer}, ret_text);
    } else {
        *ret_text = xstrdup("the node did not send the keys of the cluster's nodes");
    }
    return code;
}
