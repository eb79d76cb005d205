/* Reads the ids by which the cluster detects whether a node was started again on the same machine
 * and in the same directory.
 *
 * machine: no single id will do. Copies of a virtual machine often have the same machine-id. The
 * firmware's id is the same on all boards of some makers, and only root can read it. A container
 * has its host's firmware and its image's machine-id. So the digest covers all of these and the
 * hardware addresses of the network cards: any difference counts as another machine. The machine-id
 * alone proves nothing: if there is no other id, `machine` is 0.
 *
 * boot: the kernel's boot_id, which containers share with their host.
 *
 * directory: the file that the monitor and its guardians lock (resources/monitor/link/monitor.h).
 * If a process finds the same file of the same kernel unlocked, no service of the node runs. A copy
 * of the file, or the same name on another file system, proves nothing. */
#include "node/host/machine_id.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "base/memory.h"

enum { TEXT_BYTES = 128 };

static bool read_line(const char *root, const char *path, char ret[TEXT_BYTES])
{
    char *whole = xasprintf("%s%s", root, path);

    (void)file_read_line(whole, ret, TEXT_BYTES);
    free(whole);
    return ret[0] != '\0';
}

static uint64_t digest_text(const char *text)
{
    return digest_bytes(text, strlen(text));
}

uint64_t random_id(void)
{
    uint64_t id = 0;

    if (getrandom(&id, sizeof id, 0) != (ssize_t)sizeof id)
        abort(); /* getrandom() cannot fail once the kernel has booted. */
    return id | 1;
}

/* The kernel's NET_ADDR_RANDOM, as in addr_assign_type. */
#define RANDOM_ADDRESS "1"

/* Read the hardware address of a network card. Returns false if `card` is not hardware, or has a
 * random address. A random address changes with each boot; virtual functions often have one. A card
 * in a bond has the address of the bond, so try its permanent address first. */
static bool read_nic_mac_address(const char *root, const char *card, char ret[TEXT_BYTES])
{
    static const char *const files[] = {"bonding_slave/perm_hwaddr", "address"};
    char *device = xasprintf("%s/sys/class/net/%s/device", root, card);
    char *type = xasprintf("/sys/class/net/%s/addr_assign_type", card);
    bool found = access(device, F_OK) == 0 &&
                 !(read_line(root, type, ret) && strcmp(ret, RANDOM_ADDRESS) == 0);

    free(type);
    free(device);
    for (unsigned i = 0; found && i < sizeof files / sizeof files[0]; i++) {
        char *path = xasprintf("/sys/class/net/%s/%s", card, files[i]);
        bool read = read_line(root, path, ret);

        free(path);
        if (read)
            return true;
    }
    return false;
}

/* Sum the hashes of the network cards' MAC addresses, so that order is irrelevant. 0: no cards. */
static uint64_t hash_mac_addresses(const char *root)
{
    char *path = xasprintf("%s/sys/class/net", root), text[TEXT_BYTES];
    DIR *dir = opendir(path);
    uint64_t sum = 0;

    free(path);
    if (dir == NULL)
        return 0;
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir))
        if (e->d_name[0] != '.' && read_nic_mac_address(root, e->d_name, text))
            sum += digest_text(text);
    closedir(dir);
    return sum;
}

static uint64_t hash_machine_identifiers(const char *root)
{
    char firmware[TEXT_BYTES] = "", system[TEXT_BYTES] = "";
    uint64_t parts[3] = {0, 0, hash_mac_addresses(root)};

    if (read_line(root, "/sys/class/dmi/id/product_uuid", firmware))
        parts[0] = digest_text(firmware);
    if (read_line(root, "/etc/machine-id", system))
        parts[1] = digest_text(system);
    return parts[0] == 0 && parts[2] == 0 ? 0 : digest_bytes(parts, sizeof parts);
}

static uint64_t hash_lock_file_inode(const char *data_dir)
{
    char *path = xasprintf("%s/monitor.lock", data_dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct stat s;
    uint64_t digest = 0;

    free(path);
    if (fd >= 0 && fstat(fd, &s) == 0) {
        uint64_t parts[2] = {(uint64_t)s.st_dev, (uint64_t)s.st_ino};
        digest = digest_bytes(parts, sizeof parts);
    }
    if (fd >= 0)
        close(fd);
    return digest != 0 ? digest : random_id();
}

static uint64_t hash_root_inode()
{
    struct stat s;

    return stat("/", &s) == 0 ? digest_bytes((uint64_t[]){s.st_dev, s.st_ino}, 2 * sizeof(uint64_t))
                              : 0;
}

void machine_id_read_under_root(const char *root, const char *data_dir, struct life_facts *ret)
{
    char boot[TEXT_BYTES];

    *ret = (struct life_facts){.machine = hash_machine_identifiers(root),
                               .folder = hash_lock_file_inode(data_dir),
                               .root = hash_root_inode()};
    if (read_line(root, "/proc/sys/kernel/random/boot_id", boot))
        ret->boot = digest_text(boot);
    if (ret->boot == 0)
        ret->boot = random_id();
}

void machine_id_read(const char *data_dir, struct life_facts *ret)
{
    machine_id_read_under_root("", data_dir, ret);
}
