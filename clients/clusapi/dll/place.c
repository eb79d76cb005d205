/* clients/clusapi/place.h on Windows, where a client file stands for a cluster. The files are the
 * one that HOLDFAST_CLUSTER_FILE names, those beside the DLL, and those in %APPDATA%\Holdfast.
 * %ProgramData% is left out, because every user may create files there. */
#include "clients/clusapi/place.h"

#include <stdio.h>

#include "base/text.h"
#include "clients/clusapi/dll/client_file.h"
#include "clients/clusapi/dll/https_stream.h"
#include "clients/clusapi/reason.h"
#include "clients/clusapi/session.h"
#include "clients/clusapi/wide.h"

#include <ClusAPI.h>

#define FILE_VARIABLE "HOLDFAST_CLUSTER_FILE"
#define FILE_DEFAULT "cluster.conf"

enum { PATH_UNITS = 1024, PATH_BYTES_MAX = sizeof(struct login_choice) - 1 };

/* ------------------------------------------------------------ finding files */

/* Convert a path that a Windows function returned; NULL if `len` shows that the function failed. */
static const char *path_to_utf8(const wchar_t *path, DWORD len, struct arena *a)
{
    if (len == 0 || len >= PATH_UNITS)
        return NULL;
    return proplist_text_to_utf8(path, len * sizeof *path, PROPLIST_WCHAR, a);
}

/* Get an environment variable as an absolute path, since the directory may change; or NULL. */
static const char *get_full_path_from_env(const wchar_t *name, struct arena *a)
{
    wchar_t value[PATH_UNITS], path[PATH_UNITS];
    DWORD len = GetEnvironmentVariableW(name, value, PATH_UNITS);

    if (len == 0 || len >= PATH_UNITS)
        return NULL;
    return path_to_utf8(path, GetFullPathNameW(value, PATH_UNITS, path, NULL), a);
}

/* Get the DLL's directory; or NULL. This also keeps the DLL loaded until the process exits: the
 * threads of posts and ports outlive their handles, so FreeLibrary() must not unload their code. */
static const char *pin_dll_and_get_directory(struct arena *a)
{
    static const wchar_t inside;
    const DWORD flags = GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN;
    wchar_t path[PATH_UNITS];
    HMODULE module;

    if (!GetModuleHandleExW(flags, &inside, &module))
        return NULL;
    const char *dll = path_to_utf8(path, GetModuleFileNameW(module, path, PATH_UNITS), a);
    const char *slash = dll != NULL ? strrchr(dll, '\\') : NULL;
    return slash != NULL ? arena_strndup(a, dll, (size_t)(slash - dll)) : NULL;
}

static void add_matching_files(struct value *paths, const char *directory, const char *pattern,
                               struct arena *a)
{
    WIN32_FIND_DATAW found;
    const char *name;

    if (directory == NULL)
        return;
    HANDLE search =
        FindFirstFileW(wide_from_utf8(arena_printf(a, "%s\\%s", directory, pattern), a), &found);
    if (search == INVALID_HANDLE_VALUE)
        return;
    do {
        if (wide_to_utf8(found.cFileName, PATH_BYTES_MAX, a, &name) == ERROR_SUCCESS)
            tree_append(a, paths, tree_text(arena_printf(a, "%s\\%s", directory, name)));
    } while (FindNextFileW(search, &found));
    FindClose(search);
}

/* List the file that HOLDFAST_CLUSTER_FILE names, and the client files that match `pattern`. */
static struct value find_client_files(const char *pattern, struct arena *a)
{
    const char *named = get_full_path_from_env(L"" FILE_VARIABLE, a);
    const char *user = get_full_path_from_env(L"APPDATA", a);
    struct value paths = TREE_ARRAY;

    if (named != NULL)
        tree_append(a, &paths, tree_text(named));
    add_matching_files(&paths, pin_dll_and_get_directory(a), pattern, a);
    add_matching_files(&paths, user != NULL ? arena_printf(a, "%s\\Holdfast", user) : NULL, pattern,
                       a);
    return paths;
}

/* ---------------------------------------------------------- choosing a file */

struct target {
    uint32_t code; /* An error code if there is no usable client file; `why` explains. */
    const char *why;
    struct client_file file;
    bool names_node; /* The program has named one of the file's nodes, which is now the first. */
};

static void load_client_file(const char *path, struct arena *a, struct target *ret)
{
    *ret = (struct target){0};
    ret->code = client_file_read(path, a, &ret->file, &ret->why);
}

static void read_default_client_file(struct arena *a, struct target *ret)
{
    struct value paths = find_client_files(FILE_DEFAULT, a);

    if (paths.len > 0)
        load_client_file(paths.items[0].str, a, ret);
    else
        *ret = (struct target){
            .code = ERROR_FILE_NOT_FOUND,
            .why = "there is no client file. Put " FILE_DEFAULT " beside "
                   "ClusAPI.dll or into %APPDATA%\\Holdfast, or set " FILE_VARIABLE " to its path"};
}

/* The ways in which a name can match a client file, the best first. */
enum fit { FIT_CLUSTER, FIT_NODE, FIT_WITHOUT_DOMAIN, FITS };

/* If `name` is HOST or HOST:PORT of one of `nodes`, make that node the first. */
static bool move_node_first(struct address_list *nodes, const char *name, enum fit fit)
{
    struct address named;
    bool has_port = address_parse(name, 0, &named) == ERROR_SUCCESS;

    if (address_parse(name, WEB_PORT_DEFAULT, &named) != ERROR_SUCCESS)
        return false;
    for (unsigned i = 0; i < nodes->count; i++) {
        struct address node = nodes->items[i];

        if ((fit == FIT_NODE ? name_equal : is_same_host)(node.host, named.host) &&
            (!has_port || node.port == named.port)) {
            nodes->items[i] = nodes->items[0];
            nodes->items[0] = node;
            return true;
        }
    }
    return false;
}

static bool client_file_matches_name(struct target *t, const char *name, enum fit fit)
{
    if (fit == FIT_CLUSTER)
        return name_equal(name, t->file.cluster);
    t->names_node = move_node_first(&t->file.nodes, name, fit);
    return t->names_node || (fit == FIT_WITHOUT_DOMAIN && is_same_host(name, t->file.cluster));
}

/* Find the client file that matches `name` best, even if it is damaged. If there is none, return
 * false with *ret set to an error. */
static bool find_client_file_for_name(const char *name, struct arena *a, struct target *ret)
{
    struct value paths = find_client_files("*.conf", a);
    struct target *all = arena_alloc(a, paths.len * sizeof *all);
    const char *damage = "";

    for (uint32_t i = 0; i < paths.len; i++) {
        load_client_file(paths.items[i].str, a, &all[i]);
        if (all[i].code != ERROR_SUCCESS)
            damage = arena_printf(a, ". Also, %s", all[i].why);
    }
    for (enum fit fit = FIT_CLUSTER; fit < FITS; fit++)
        for (uint32_t i = 0; i < paths.len; i++)
            if (client_file_matches_name(&all[i], name, fit)) {
                *ret = all[i];
                return true;
            }
    *ret = (struct target){
        .code = RPC_S_SERVER_UNAVAILABLE,
        .why = arena_printf(a,
                            "no client file names the cluster or node %s. Put its file, as "
                            "NAME.conf, beside ClusAPI.dll or into %%APPDATA%%\\Holdfast%s",
                            name, damage)};
    return false;
}

bool place_may_be_alias(const char *where, struct arena *a)
{
    return !find_client_file_for_name(where, a, &(struct target){0});
}

static uint32_t resolve_target(const char *where, struct arena *a, struct target *ret)
{
    if (strncmp(where, LOGIN_PREFIX, strlen(LOGIN_PREFIX)) == 0)
        where += strlen(LOGIN_PREFIX);
    if (where[0] == '\0')
        read_default_client_file(a, ret);
    else
        find_client_file_for_name(where, a, ret);
    record_error_message(ret->code, "OpenCluster", ret->why);
    return ret->code;
}

/* --------------------------------------------------------------- connecting */

static uint32_t open_file_session(const struct client_file *file, struct arena *a,
                                  struct session **ret)
{
    struct login_choice login;

    if (strlen(file->path) > PATH_BYTES_MAX)
        return record_error_message(ERROR_FILENAME_EXCED_RANGE, "OpenCluster",
                                    "the path of the client file is too long");
    snprintf(login.folder, sizeof login.folder, "%s", file->path);
    https_take_certificate_error(a);
    uint32_t code = session_open_with(&login, &file->nodes, ret);
    const char *refusal = https_take_certificate_error(a);
    if (code == RPC_S_SERVER_UNAVAILABLE && refusal != NULL)
        return record_error_message(ERROR_ACCESS_DENIED, "OpenCluster", refusal);
    if (code == RPC_S_SERVER_UNAVAILABLE) /* Report the message of the last node tried. */
        set_error_message_code(code);
    return code;
}

uint32_t place_open_session(const char *where, struct arena *a, struct session **ret)
{
    struct target t;
    uint32_t code = resolve_target(where, a, &t);

    return code != ERROR_SUCCESS ? code : open_file_session(&t.file, a, ret);
}

uint32_t place_node_state(const char *where, struct arena *a, DWORD *ret_state)
{
    struct session *s = NULL;
    struct target t;
    uint32_t code = resolve_target(where, a, &t);

    if (code == ERROR_FILE_NOT_FOUND && where[0] == '\0') {
        *ret_state = ClusterStateNotConfigured;
        return ERROR_SUCCESS;
    }
    if (code != ERROR_SUCCESS)
        return code;
    if (t.names_node)
        t.file.nodes.count = 1;
    code = open_file_session(&t.file, a, &s);
    session_release(s);
    if (code == ERROR_SUCCESS)
        *ret_state = ClusterStateRunning;
    return code;
}

const char *place_host_name(struct arena *a)
{
    DWORD size = 256;
    char *host = arena_alloc(a, size);

    GetComputerNameExA(ComputerNameDnsHostname, host, &size);
    return host;
}

/* Holdfast starts services only on its nodes, which run Linux. */
uint32_t place_connect_service(struct arena *, struct client **, const char **)
{
    return ERROR_INVALID_HANDLE;
}
