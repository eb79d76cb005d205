#include "resources/schema/given_filesystem.h"

#include "resources/schema/filesystem_kinds.h"

const char *const given_system_directories[] = {
    "/bin",          "/boot",    "/etc",         "/lib",          "/lib64",
    "/sbin",         "/tmp",     "/usr/bin",     "/usr/lib",      "/usr/sbin",
    "/var/lib",      "/var/log", "/run/systemd", "/run/holdfast", "/run/holdfast-holds",
    "/etc/holdfast", NULL,
};
const char *const given_kernel_directories[] = {"/dev", "/proc", "/sys", NULL};

static bool directory_contains(const char *directory, const char *path)
{
    size_t len = strlen(directory);

    while (len > 0 && directory[len - 1] == '/')
        len--;
    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

const char *given_check_mount_point(const char *text, struct arena *a)
{
    bool needed = false;

    for (const char *const *one = given_system_directories; *one != NULL; one++)
        needed |= directory_contains(text, *one);
    for (const char *const *one = given_kernel_directories; *one != NULL; one++)
        needed |= directory_contains(*one, text);
    return needed ? "a mount here would hide system files; use a directory such as /srv/data"
                  : type_path_fault(text, a);
}

const char *given_check_mount_options(const char *text, struct arena *)
{
    /* Only the value of an option may contain a space. */
    if (text[strcspn(text, "= ")] == ' ' ||
        (strchr(text, '"') == NULL && strstr(text, ", ") != NULL))
        return "separate the options by commas without spaces, as in noatime,nodev";
    return NULL;
}

bool given_device_is_not_local_path(const char *device, const char *type, const char *options)
{
    return filesystem_is_network(type, device) ||
           (device[0] != '/' && !device_is_tag(device) && type[0] != '\0' &&
            !filesystem_can_shut_down(type) && !filesystem_needs_fsck(type) &&
            !mount_options_are_bind(options));
}

const char *given_check_mount_device(const struct type *t, const struct value *properties,
                                     struct arena *a)
{
    const char *device = type_get_text(t, properties, "Device", a);
    const char *type = type_get_text(t, properties, "Type", a);
    const char *options = type_get_text(t, properties, "Options", a);

    if (filesystem_is_nfs(type, device) && !mount_options_are_bind(options) &&
        strchr(device, ':') == NULL)
        return arena_printf(a, "Device %s is not an NFS export: give HOST:/PATH", device);
    if (given_device_is_not_local_path(device, type, options) || device[0] == '/' ||
        (device_is_tag(device) && device[strcspn(device, "=") + 1] != '\0'))
        return NULL;
    return arena_printf(a,
                        "Device %s is not an absolute path, LABEL=..., UUID=... or HOST:/PATH: "
                        "correct it, or set Type to a file system that accepts this name",
                        device);
}
