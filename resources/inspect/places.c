#include "resources/inspect/places.h"

#include <fnmatch.h>

#include "base/array.h"
#include "base/text.h"
#include "resources/guardian/cleanup/mount_table.h"

const char *path_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

const char *path_parent(const char *path, struct arena *a)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL || slash == path ? "/" : arena_strndup(a, path, (size_t)(slash - path));
}

const char *path_suffix(const char *path)
{
    const char *dot = strrchr(path_name(path), '.');

    return dot != NULL ? dot + 1 : "";
}

const char *path_without_suffix(const char *path, struct arena *a)
{
    size_t len = strlen(path_suffix(path));

    return arena_strndup(a, path, strlen(path) - (len > 0 ? len + 1 : 0));
}

static bool is_within(const char *path, const char *const *directories, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (path_is_within(path, directories[i]))
            return true;
    return false;
}

static bool has_suffix(const char *path, const char *suffixes)
{
    return path_suffix(path)[0] != '\0' && name_is_in_list(path_suffix(path), suffixes);
}

static const char disposable_directories[] = ".cache cache caches tmp temp";

static bool has_component(const char *path, const char *names)
{
    char name[16];

    if (place_is_packaged(path) || path_is_within(path, "/etc"))
        return false;
    for (size_t len; *path == '/'; path += len + 1) {
        len = strcspn(path + 1, "/");
        if (len == 0 || len >= sizeof name)
            continue;
        memcpy(name, path + 1, len);
        name[len] = '\0';
        if (name_is_in_list(name, names))
            return true;
    }
    return false;
}

/* Source trees have directories such as log/ and cache/ too. So code in them is a log or a cache
 * only if the service has written it. */
static bool may_be_code(const char *path)
{
    return has_suffix(path, "class cjs jar js json lua mjs php pl pm py rb sh so");
}

bool place_is_runtime_interface(const char *path)
{
    static const char *const places[] = {
        "/proc",     "/sys",      "/dev",      "/run/systemd",    "/run/credentials", "/run/udev",
        "/run/dbus", "/run/user", "/run/nscd", "/var/cache/nscd", "/var/lib/sss",     "/run/mount"};

    return is_within(path, places, COUNT(places)) || text_starts_with(path, "/run/holdfast") ||
           text_starts_with(path_name(path), "zz-holdfast") ||
           strstr(path, "/systemd-private-") != NULL;
}

bool place_is_machine_specific(const char *path)
{
    static const char *const places[] = {"/var/lib/dpkg", "/var/lib/dbus", "/var/lib/systemd"};
    const char *etc = strstr(path, "/etc/"); /* A chroot has copies. */

    if (etc != NULL && name_is_in_list(etc + strlen("/etc/"),
                                       "passwd group shadow gshadow subuid subgid hosts hostname "
                                       "mailname machine-id machine-info resolv.conf fstab adjtime "
                                       "ld.so.cache"))
        return true;
    return is_within(path, places, COUNT(places));
}

bool place_is_packaged(const char *path)
{
    static const char *const places[] = {"/usr", "/lib", "/lib64", "/bin", "/sbin"};

    return is_within(path, places, COUNT(places)) && !path_is_within(path, "/usr/local");
}

bool place_is_disposable(const char *path)
{
    static const char *const places[] = {"/run", "/tmp", "/var/tmp", "/var/cache"};

    return is_within(path, places, COUNT(places)) || has_suffix(path, "cache jsa tmp temp swp") ||
           strstr(path, "/.cache/") != NULL || strstr(path, "/__pycache__") != NULL ||
           (!may_be_code(path) && has_component(path, disposable_directories));
}

bool place_is_state(const char *path)
{
    static const char *const places[] = {"/var/lib", "/var/spool", "/var/mail", "/var/opt",
                                         "/var/local"};

    return is_within(path, places, COUNT(places));
}

static bool belongs_to_one_service(const char *path)
{
    return place_is_state(path) && !place_is_standard_directory(path) &&
           strcmp(path, "/var/lib/private") != 0;
}

/* Below /var/lib, a file that is named like a log is often the journal of a store. */
bool place_may_hold_data(const char *path)
{
    return !place_is_never_data(path) && !place_is_expendable(path) && !place_is_packaged(path) &&
           (place_is_state(path) ||
            (!place_may_be_text_log(path) && !place_is_configuration(path)));
}

const char *place_top_directory(const char *directory, struct arena *a)
{
    for (;;) {
        const char *parent = path_parent(directory, a), *name = path_name(directory);
        bool is_shard = name[strspn(name, "0123456789abcdef-")] == '\0' &&
                        strcmp(name, "db") != 0 && !place_is_standard_directory(parent);

        if (!is_shard && !belongs_to_one_service(parent))
            return directory;
        directory = parent;
    }
}

static bool matches_any(const char *text, const char *const *patterns, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (fnmatch(patterns[i], text, 0) == 0)
            return true;
    return false;
}

bool place_is_never_data(const char *path)
{
    static const char *const places[] = {
        "/boot",    "/run",     "/tmp",     "/var/cache",
        "/var/log", "/var/run", "/var/tmp", "/var/lib/libvirt/qemu"};
    /* Of all that a container engine stores, only the volumes outlive a container. */
    static const char *const engines[] = {"/var/lib/docker/*",   "/var/lib/container[sd]/*",
                                          "*/overlay*/*/diff/*", "*/snapshots/*/fs/*",
                                          "*/vfs/dir/*",         "*containers/*/userdata/*"};

    return is_within(path, places, COUNT(places)) || place_is_runtime_interface(path) ||
           place_is_machine_specific(path) ||
           (matches_any(path, engines, COUNT(engines)) && strstr(path, "/_data") == NULL &&
            strstr(path, "/holdfast-volumes/") == NULL);
}

bool place_is_expendable(const char *path)
{
    /* Time servers, resolvers and others keep what they have measured, fetched or compiled. */
    static const char *const names[] = {
        "*drift",    "*drift[.-]*", "*.nts",       "*[._-]seed", "prng_*", ".rnd",  "root.key*",
        "*cache.db", "*[_-]cache",  "netdb.state", "xfrd.state", "nsd.db", "vgc.*", "*-shm"};
    static const char *const directories[] = {"*/.config/*", "*/_.vsm_*", "*/dovecot/instances"};

    return place_is_disposable(path) || place_is_process_marker(path) || place_is_library(path) ||
           has_component(path, disposable_directories) ||
           has_suffix(path, "cf cfg cnf conf config env ini part pyc") ||
           matches_any(path_name(path), names, COUNT(names)) ||
           matches_any(path, directories, COUNT(directories)) ||
           (place_may_be_text_log(path) && has_suffix(path, "bz2 gz xz zip zst"));
}

bool place_may_be_text_log(const char *path)
{
    static const char *const names[] = {"*.log", "*.log[.-]*", "*[_-]log", "*[_-]log.*",
                                        "log",   "LOG",        "LOG.*",    "*.out",
                                        "*.err", "*.std[eo]??"};
    const char *name = path_name(path);
    bool is_segment = strcmp(name + strspn(name, "0123456789"), ".log") == 0;

    return !is_segment && (matches_any(name, names, COUNT(names)) ||
                           (!place_is_state(path) && has_component(path, "log logs")));
}

bool place_is_log(const char *path)
{
    const char *name = path_name(path);

    return path_is_within(path, "/var/log") || has_suffix(path, "log out err stdout stderr") ||
           (!place_is_packaged(path) &&
            (fnmatch("*.log[.-][0-9]*", name, 0) == 0 || fnmatch("*[_-]log", name, 0) == 0)) ||
           (!may_be_code(path) && has_component(path, "log logs"));
}

bool place_is_process_marker(const char *path)
{
    return has_suffix(path, "pid lock lck sock socket") ||
           name_is_in_list(path_name(path), "pid lock");
}

bool place_is_standard_directory(const char *path)
{
    return name_is_in_list(path, "/ /boot /etc /home /media /mnt /opt /root /run /run/lock /srv "
                                 "/tmp /usr /usr/local /var /var/cache /var/lib /var/log "
                                 "/var/spool /var/tmp");
}

bool place_is_configuration(const char *path)
{
    return strstr(path, "/etc/") != NULL ||
           has_suffix(path, "cf cfg cnf conf config env ini properties toml xml yaml yml");
}

bool place_is_library(const char *path)
{
    const char *so = strstr(path_name(path), ".so");

    return so != NULL && (so[3] == '\0' || so[3] == '.') && !place_is_configuration(path);
}

bool name_is_leftover(const char *name)
{
    const char *suffix = path_suffix(name);

    return name[0] == '.' || name[0] == '#' || strchr(name, '~') != NULL ||
           text_starts_with(name, "README") || text_starts_with(suffix, "dpkg-") ||
           text_starts_with(suffix, "ucf-") || text_starts_with(suffix, "rpm") ||
           has_suffix(name, "bak disabled old orig save");
}

bool name_is_certificate_hash(const char *name)
{
    return strspn(name, "0123456789abcdef") == 8 && fnmatch(".[0-9]", name + 8, 0) == 0;
}

/* Python opens only DIR/__pycache__/NAME.TAG.pyc, but ignores that without DIR/NAME.py (PEP 3147).
 */
const char *place_source_of_cache(const char *path, struct arena *a)
{
    const char *cache = strstr(path, "/__pycache__/"), *name = path_name(path);

    if (cache == NULL || strcmp(path_suffix(path), "pyc") != 0)
        return NULL;
    return arena_printf(a, "%.*s/%.*s.py", (int)(cache - path), path, (int)strcspn(name, "."),
                        name);
}
