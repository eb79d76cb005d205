#include "resources/os/machine_kind.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"

#define DMI "/sys/class/dmi/id/"
#define DEVICE_TREE "/sys/firmware/devicetree/base/"

enum { TEXT_BYTES = 4096 };

struct path {
    char text[PATH_MAX];
};

static const char *path_in_root(const char *root, const char *name, struct path *ret)
{
    snprintf(ret->text, sizeof ret->text, "%s%s", root, name);
    return ret->text;
}

static bool glob_matches(const char *root, const char *pattern)
{
    struct path path;
    glob_t found = {0};
    bool any = glob(path_in_root(root, pattern, &path), GLOB_NOSORT, NULL, &found) == 0;

    globfree(&found);
    return any;
}

/* Return whether the file has one of `words`. A device tree separates its strings by NUL. */
static bool file_contains_any(const char *root, const char *name, const char *const *words)
{
    char text[TEXT_BYTES];
    struct path path;
    ssize_t len = file_read_prefix(path_in_root(root, name, &path), text, sizeof text);

    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(text + at) + 1)
        for (const char *const *word = words; *word != NULL; word++)
            if (strcasestr(text + at, *word) != NULL)
                return true;
    return false;
}

/* Initial namespaces have fixed inode numbers. A missing link means the kernel lacks that kind. */
static bool is_in_other_namespace(const char *root, const char *link, const char *first)
{
    char target[64] = "";
    struct path path;

    if (readlink(path_in_root(root, link, &path), target, sizeof target - 1) < 0)
        return errno != ENOENT;
    return strcmp(target, first) != 0;
}

bool machine_is_container(const char *root)
{
    struct stat own, first;
    struct path path;

    if (is_in_other_namespace(root, "/proc/self/ns/pid", "pid:[4026531836]") ||
        is_in_other_namespace(root, "/proc/self/ns/user", "user:[4026531837]") ||
        stat(path_in_root(root, "/", &path), &own) != 0)
        return true;
    /* A container that shares its host's processes still has another root directory. */
    return stat(path_in_root(root, "/proc/1/root", &path), &first) != 0 ||
           own.st_dev != first.st_dev || own.st_ino != first.st_ino;
}

/* Read the "virtual machine" bit in SMBIOS's BIOS Information (second extension byte). */
static bool smbios_says_virtual(const char *root)
{
    enum { LENGTH = 1, EXTENSION_2 = 0x13, IS_VIRTUAL = 1 << 4 };
    unsigned char raw[64];
    struct path path;
    ssize_t len = file_read_prefix(path_in_root(root, "/sys/firmware/dmi/entries/0-0/raw", &path),
                                   (char *)raw, sizeof raw);

    return len > EXTENSION_2 && raw[LENGTH] > EXTENSION_2 && (raw[EXTENSION_2] & IS_VIRTUAL) != 0;
}

static bool machine_shows_hypervisor(const char *root)
{
    static const char *const traces[] = {
        "/sys/hypervisor/type",       "/sys/bus/virtio/devices/*",
        "/sys/bus/vmbus/devices/*",   "/sys/bus/acpi/devices/QEMU*",
        DEVICE_TREE "hypervisor",     DEVICE_TREE "fw-cfg*",
        DEVICE_TREE "ibm,partition*", "/proc/sysinfo", /* Logical partitions on POWER and s390. */
    };
    static const char *const descriptions[] = {
        DMI "sys_vendor",  DMI "product_name",       DMI "board_vendor",
        DMI "bios_vendor", DEVICE_TREE "compatible", DEVICE_TREE "model",
    };
    static const char *const makers[] = {
        "virt",  "qemu",    "kvm",    "xen",    "vmware",    "bochs",     "bhyve",   "innotek",
        "hyper", "nutanix", "cloud",  "amazon", "google",    "parallels", "seabios", "edk ii",
        "ovmf",  "pseries", "crosvm", "acrn",   "openstack", NULL};

    for (size_t i = 0; i < COUNT(traces); i++)
        if (glob_matches(root, traces[i]))
            return true;
    for (size_t i = 0; i < COUNT(descriptions); i++)
        if (file_contains_any(root, descriptions[i], makers))
            return true;
    return smbios_says_virtual(root) ||
           file_contains_any(root, DEVICE_TREE "psci/method", (const char *const[]){"hvc", NULL}) ||
           file_contains_any(root, "/proc/cpuinfo",
                             (const char *const[]){" hypervisor", "qemu", NULL});
}

enum machine_kind machine_kind(const char *root)
{
    if (machine_is_container(root))
        return MACHINE_CONTAINER;
    if (machine_shows_hypervisor(root))
        return MACHINE_VIRTUAL;
    return glob_matches(root, DMI "sys_vendor") || glob_matches(root, DEVICE_TREE "model")
               ? MACHINE_PHYSICAL
               : MACHINE_UNKNOWN;
}
