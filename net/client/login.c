/* Connects to a node with the user's saved login for that node's cluster.
 *
 * A client must show its key before it learns the node's. So the first handshake uses the most
 * likely login, and a second one follows if the node turns out to be in another cluster. */
#include "net/client/login.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/client/client_private.h"
#include "net/client/login_file.h"

enum {
    LIST_FRESH_S = 60,  /* Refresh a saved login's node list at most this often. */
    ASK_OTHER_MS = 500, /* Timeout for asking each other node about an unknown key. */
    /* Internal result: the node answered, but belongs to no cluster with a saved login. */
    UNKNOWN_NODE = ERROR_NOT_FOUND,
};

struct attempt {
    struct arena arena;
    const struct address *address;
    char where[300]; /* `address` as text. */
    uint64_t deadline_ms;
    struct login *logins;
    struct login *expected; /* The first saved login that lists the address; NULL: none. */

    struct client *client;
    struct login *shown;        /* The saved login whose key the connection uses. */
    const struct value *answer; /* This connection's identity.get reply; NULL: not requested. */

    struct key_id seen;   /* The TLS key of the last server that answered. */
    const char *distrust; /* Why the CA of login `expected` rejects the server. */
    char *why;            /* The error message; owned. */
};

static unsigned get_remaining_ms(const struct attempt *v)
{
    return (unsigned)client_time_left(v->deadline_ms);
}

static uint32_t connect_with_key(const struct login *l, const struct address *address,
                                 unsigned timeout_ms, struct client **ret, char **ret_why)
{
    struct tls_files files = login_get_key_paths(l);
    struct tls_key *key = NULL;
    char *why = NULL;
    uint32_t code = tls_key_load(&files, &key, &why);

    if (code != 0) {
        *ret_why = xasprintf("the login in %s cannot be used: %s", l->folder, why);
        free(why);
        return ERROR_ACCESS_DENIED;
    }
    code = client_open_tls(address, key, timeout_ms, ret, ret_why);
    tls_key_unref(key);
    return code;
}

static void disconnect(struct attempt *v)
{
    client_close(v->client);
    free(v->why);
    v->client = NULL;
    v->shown = NULL;
    v->answer = NULL;
    v->why = NULL;
}

/* Connect with the TLS key of the saved login `l`, unless already connected with that key. */
static uint32_t reconnect_with_login(struct attempt *v, struct login *l)
{
    uint32_t code;

    if (v->shown == l)
        return 0;
    disconnect(v);
    code = connect_with_key(l, v->address, get_remaining_ms(v), &v->client, &v->why);
    if (code != 0)
        return code;
    v->shown = l;
    v->seen = client_get_tls_peer(v->client)->key;
    if (l == v->expected && client_get_tls_peer(v->client)->distrust != NULL)
        v->distrust = arena_printf(&v->arena, "%s", client_get_tls_peer(v->client)->distrust);
    return 0;
}

/* Call identity.get, once for each connection. The call reveals nothing of the user. A refusal
 * counts as an empty answer. */
static uint32_t request_identity(struct attempt *v)
{
    static const struct value nothing = {.type = VALUE_NIL};
    const char *message = "";
    uint32_t code;

    if (v->answer != NULL)
        return 0;
    v->answer = &nothing;
    code = client_call(v->client, "identity.get", NULL, get_remaining_ms(v), &v->arena, &v->answer,
                       &message);
    if (code != ERROR_TIMEOUT && code != RPC_S_CALL_FAILED)
        return 0;
    v->why = xasprintf("cannot connect to %s", message);
    return RPC_S_SERVER_UNAVAILABLE;
}

/* ----------------------------------------------------------------- checking */

static bool subject_names_node(const struct login *l, const char *subject)
{
    for (const char *part = subject; *part != '\0';) {
        size_t len = 0;

        while (part[len] != '\0' && part[len] != ',')
            len += part[len] == '\\' && part[len + 1] != '\0' ? 2 : 1;
        if (strncmp(part, "CN=", 3) == 0)
            return login_has_value(l, LOGIN_NODE, arena_strndup(l->arena, part + 3, len - 3));
        part += len + (part[len] != '\0');
    }
    return false;
}

/* Return whether a certificate from the saved login's CA proves that the server is a node. The CA
 * may also sign for users and other clusters, so the subject must name a node that the login lists,
 * unless the login lists none yet. */
static bool ca_signature_proves_node(const struct attempt *v, const struct login *l,
                                     const char *subject)
{
    if (l->facts[LOGIN_KEY].count == 0 && l->facts[LOGIN_NODE].count == 0)
        return true;
    return (l == v->expected || l->facts[LOGIN_KEY].count == 0) && subject_names_node(l, subject);
}

/* Connect with the saved login `l`, and verify the server. Returns 0, UNKNOWN_NODE or an error. */
static uint32_t try_login(struct attempt *v, struct login *l)
{
    uint32_t code = reconnect_with_login(v, l);
    const char *subject = code == 0 ? client_get_tls_peer(v->client)->subject : NULL;

    if (code != 0)
        return code;
    if (l->has_authority && subject == NULL)
        return UNKNOWN_NODE;
    if (login_has_key(l, &v->seen) || (subject != NULL && ca_signature_proves_node(v, l, subject)))
        return 0;
    code = request_identity(v);
    return code != 0 ? code : login_has_endorsement(l, v->answer, &v->seen) ? 0 : UNKNOWN_NODE;
}

/* Refresh the node list of the saved login `l` from another node, and return whether the list then
 * has the server's key. This is needed if no trusted node has signed that key: the server is an
 * initial member that came late, or was admitted by a node that has joined and left since. */
static bool look_up_key_at_other_nodes(struct attempt *v, struct login *l)
{
    struct address_list others;
    char text[300];

    login_list_addresses(l, &others);
    for (unsigned i = 0; i < others.count && get_remaining_ms(v) > 0; i++) {
        unsigned each_ms =
            get_remaining_ms(v) / 3 < ASK_OTHER_MS ? get_remaining_ms(v) / 3 : ASK_OTHER_MS;
        const struct value *answer = NULL;
        struct client *c = NULL;
        char *why = NULL;

        if (strcmp(address_format(&others.items[i], text, sizeof text), v->where) != 0 &&
            connect_with_key(l, &others.items[i], each_ms, &c, &why) == 0 &&
            login_has_key(l, &client_get_tls_peer(c)->key) &&
            client_call(c, "identity.get", NULL, each_ms, &v->arena, &answer, NULL) == 0) {
            login_update(l, text, answer);
            login_set_nodes(l, answer);
        }
        client_close(c);
        free(why);
        if (login_has_key(l, &v->seen))
            return true;
    }
    return false;
}

/* Make the first TLS handshake, with the saved login that knows the address. If none does, use the
 * first login whose key can be read. */
static uint32_t make_first_handshake(struct attempt *v)
{
    uint32_t code = ERROR_ACCESS_DENIED;

    if (v->expected != NULL)
        return reconnect_with_login(v, v->expected);
    for (struct login *l = v->logins; l != NULL && code == ERROR_ACCESS_DENIED; l = l->next)
        code = reconnect_with_login(v, l);
    return code == ERROR_ACCESS_DENIED ? UNKNOWN_NODE : code;
}

/* Find the saved login for the server's cluster, and connect with it; cheap checks come first.
 * Returns 0, UNKNOWN_NODE, ERROR_NOT_SUPPORTED or another error. */
static uint32_t find_login(struct attempt *v)
{
    uint32_t code = make_first_handshake(v);
    struct login *l;

    if (code != 0)
        return code;
    code = UNKNOWN_NODE;
    for (l = v->logins; l != NULL && code == UNKNOWN_NODE; l = l->next) {
        if (login_has_key(l, &v->seen))
            code = try_login(v, l);
    }
    for (l = v->logins; l != NULL && code == UNKNOWN_NODE; l = l->next) {
        bool has_ca = l->has_authority && access(login_get_key_paths(l).key, R_OK) == 0;

        code = request_identity(v);
        if (code == 0)
            code = has_ca || login_has_endorsement(l, v->answer, &v->seen) ? try_login(v, l)
                                                                           : UNKNOWN_NODE;
    }
    for (l = v->logins; l != NULL && code == UNKNOWN_NODE; l = l->next) {
        if ((l == v->expected || login_has_address(l, v->where)) && !login_has_key(l, &v->seen) &&
            look_up_key_at_other_nodes(v, l))
            code = try_login(v, l);
    }
    return code;
}

/* Update the login's list of nodes if it is old, or lacks this node or its address. */
static uint32_t refresh_login(struct attempt *v)
{
    const struct login *l = v->shown;
    uint32_t code;

    if ((l->age_s < LIST_FRESH_S && login_has_key(l, &v->seen) &&
         login_has_value(l, LOGIN_REACHED, v->where)) ||
        access(l->folder, W_OK) != 0)
        return 0;
    code = request_identity(v);
    if (code == 0)
        login_update(l, v->where, v->answer);
    return code;
}

static char *describe_refusal(const struct attempt *v, uint32_t code)
{
    const char *dir_path = v->expected->folder;

    if (code == ERROR_NOT_SUPPORTED)
        return xasprintf("%s does not speak TLS, but the login in %s lists it as a node; if that "
                         "cluster is gone, remove the directory",
                         v->where, dir_path);
    if (v->distrust != NULL)
        return xasprintf(
            "the CA certificate saved with the login in %s does not validate node %s: %s", dir_path,
            v->where, v->distrust);
    return xasprintf("%s presents the key %s, which the login in %s does not trust; if the cluster "
                     "was recreated, remove that directory and log in again",
                     v->where, key_id_format_short(&v->seen).text, dir_path);
}

static uint32_t connect_with_any_login(struct attempt *v)
{
    uint32_t code = v->logins != NULL ? find_login(v) : UNKNOWN_NODE;

    if (code == 0)
        return refresh_login(v);
    if (code != UNKNOWN_NODE && code != ERROR_NOT_SUPPORTED)
        return code;
    disconnect(v);
    if (v->expected == NULL)
        return client_open(v->address, get_remaining_ms(v), &v->client, &v->why);
    v->why = describe_refusal(v, code);
    return ERROR_ACCESS_DENIED;
}

uint32_t login_connect_to_address(struct login_choice *choice, const struct address *address,
                                  unsigned timeout_ms, struct client **ret, char **ret_why)
{
    struct attempt v = {.address = address, .deadline_ms = clock_boot_ms() + timeout_ms};
    bool is_chosen = choice->folder[0] != '\0';
    uint32_t code = ERROR_ACCESS_DENIED;

    if (address->is_unix)
        return client_open(address, timeout_ms, ret, ret_why);
    address_format(address, v.where, sizeof v.where);
    v.expected = v.logins =
        is_chosen ? login_read(&v.arena, choice->folder) : logins_find(&v.arena);
    while (!is_chosen && v.expected != NULL && !login_has_address(v.expected, v.where))
        v.expected = v.expected->next;
    if (is_chosen && v.logins == NULL)
        v.why = xasprintf("the login in %s is gone", choice->folder);
    else
        code = connect_with_any_login(&v);
    if (code == 0) {
        if (v.shown != NULL)
            snprintf(choice->folder, sizeof choice->folder, "%s", v.shown->folder);
        *ret = v.client;
        v.client = NULL;
    } else if (ret_why != NULL) {
        *ret_why = v.why;
        v.why = NULL;
    }
    disconnect(&v);
    arena_release(&v.arena);
    return code;
}
