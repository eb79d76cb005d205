#include "resources/types/mirror/prerequisites.h"

#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "resources/types/mirror/device.h"

static bool has_programs(struct mirror *m, const char *programs)
{
    return mirror_run(m, "looking for programs",
                      "for one in $3; do command -v $one >/dev/null; done",
                      ARGUMENTS(programs)) == nullptr;
}

static bool has_module(struct mirror *m, const char *name)
{
    return access(mirror_text(m, "/sys/module/%s", name), F_OK) == 0 ||
           mirror_run(m, "loading a module", "modprobe $3", ARGUMENTS(name)) == nullptr;
}

/* DRBD 9 can call itself 8.4, but only it has this parameter. */
static bool drbd_is_supported(void)
{
    char line[80];

    return file_read_line("/proc/drbd", line, sizeof line) &&
           text_starts_with(line, "version: 8.4.") &&
           access("/sys/module/drbd/parameters/protocol_version_min", F_OK) != 0;
}

const char *prerequisites_find_lack(struct mirror *m)
{
    bool is_encrypted = mirror_number_property(m, "Encryption") != 0;

    if (m->disk_path == nullptr)
        return "Disks gives this node no disk";
    if (geteuid() != 0)
        return "a mirror needs holdfastd to run as root";
    if (!has_module(m, "drbd"))
        return "this kernel has no DRBD: boot one that has the module drbd, such as Debian's";
    if (!drbd_is_supported())
        return "a mirror needs DRBD 8.4, which comes with Linux, but this node has another "
               "version: remove that module's package, or use the type ocf:linbit:drbd";
    if (!has_programs(m, "drbdadm drbdsetup drbdmeta mkfs.ext4 resize2fs"))
        return "the programs for a mirror are missing: install drbd-utils and e2fsprogs";
    if (is_encrypted && !has_programs(m, "wg ip"))
        return "the programs for encryption are missing: install wireguard-tools and iproute2";
    if (is_encrypted && !has_module(m, "wireguard"))
        return "this kernel has no WireGuard: boot another, or set Encryption=off on a direct "
               "cable";
    if (device_read_state(m).exists && !device_is_of_mirror(m))
        return mirror_text(m, "%s belongs to another DRBD resource: choose another Minor",
                           device_path(m));
    return nullptr;
}
