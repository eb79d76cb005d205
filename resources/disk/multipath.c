#include "resources/disk/multipath.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/dm-ioctl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/disk/block.h"
#include "resources/disk/private.h"

enum { TOOL_MS = 3 * DISK_TIMEOUT_MS, OUTPUT_BYTES = 8192, STATUS_BYTES = 16384 };
enum { EXIT_ILLEGAL_REQUEST = 5, EXIT_NOT_FOUND = 127 };

bool multipath_is_map(const char *directory, struct arena *a)
{
    return strncmp(block_attribute(directory, "dm/uuid", a), "mpath-", 6) == 0;
}

/* Get the line of `dmsetup status`, in which a failed path appears as "8:16 F"; or "". */
static const char *map_status(const char *directory, struct arena *a)
{
    struct dm_ioctl *io = arena_alloc(a, STATUS_BYTES + 1);
    int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);

    if (fd < 0)
        return "";
    *io = (struct dm_ioctl){.version = {DM_VERSION_MAJOR},
                            .data_size = STATUS_BYTES,
                            .data_start = sizeof *io,
                            .dev = block_number(directory, a)};
    bool known = ioctl(fd, DM_TABLE_STATUS, io) == 0 && io->target_count == 1;
    close(fd);
    return known ? (char *)io + io->data_start + sizeof(struct dm_target_spec) : "";
}

const char **multipath_paths(const char *directory, struct arena *a)
{
    const char *status = map_status(directory, a);
    const char **paths = block_list(directory, "slaves", a), **next = paths;

    for (const char **path = paths; *path != NULL; path++) {
        const char *state = block_attribute(*path, "device/state", a);
        const char *failed = arena_printf(a, " %s F ", block_attribute(*path, "dev", a));

        if (strstr(status, failed) == NULL && strstr(state, "offline") == NULL &&
            strstr(state, "blocked") == NULL)
            *next++ = block_node(*path, a);
    }
    *next = NULL;
    return paths;
}

static _Noreturn void become(const char *const *argv, int output, pid_t parent)
{
    static const char *const directories[] = {"", "/usr/sbin/", "/sbin/"};

    /* A tool that outlived its caller could register an old key after the next start. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent || dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        _exit(1);
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        char path[64];

        snprintf(path, sizeof path, "%s%s", directories[i], argv[0]);
        execvp(path, (char *const *)(uintptr_t)argv);
    }
    _exit(EXIT_NOT_FOUND);
}

/* Keep the start of the output. Returns false if it has not ended in time. */
static bool collect(int fd, char output[OUTPUT_BYTES])
{
    uint64_t end_ms = clock_boot_ms() + TOOL_MS, now_ms;
    size_t len = 0;

    while ((now_ms = clock_boot_ms()) < end_ms) {
        char piece[4096];

        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(end_ms - now_ms)) <= 0)
            continue;
        ssize_t n = read(fd, piece, sizeof piece);
        if (n == 0)
            return true;
        for (ssize_t i = 0; i < n && len < OUTPUT_BYTES - 1; i++)
            output[len++] = piece[i];
        output[len] = '\0';
    }
    return false;
}

/* Run a tool, and return its exit status, or -1. */
static int run(const char *const *argv, char output[OUTPUT_BYTES])
{
    pid_t parent = getpid();
    int ends[2], status = -1;

    output[0] = '\0';
    if (pipe2(ends, O_CLOEXEC) != 0) {
        snprintf(output, OUTPUT_BYTES, "%s", strerror(errno));
        return -1;
    }
    pid_t child = fork();
    if (child == 0)
        become(argv, ends[1], parent);
    if (child < 0)
        snprintf(output, OUTPUT_BYTES, "%s", strerror(errno));
    close(ends[1]);
    if (child > 0 && !collect(ends[0], output)) {
        kill(child, SIGKILL);
        snprintf(output, OUTPUT_BYTES, "timed out");
    }
    close(ends[0]);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Make one printable line of a tool's output. */
static const char *one_line(char *output)
{
    size_t len = 0;

    for (; output[len] != '\0'; len++)
        if (output[len] < ' ' || output[len] > '~')
            output[len] = ' ';
    while (len > 0 && output[len - 1] == ' ')
        output[--len] = '\0';
    return len > 0 ? output : "no output";
}

static enum disk_result lacks_tools(struct disk *d)
{
    return disk_fail(d, DISK_UNSUPPORTED,
                     "reservations on the multipath map %s need multipathd and mpathpersist. "
                     "Install multipath-tools",
                     d->path);
}

/* Only the first section, "defaults", counts: mpathpersist 0.9 ignores the setting of one map. */
static bool keeps_keys_in_file(const char *config)
{
    static const char name[] = "\treservation_key ";
    const char *value = strstr(config, name), *end = strstr(config, "\n}");

    if (value == NULL || (end != NULL && value > end))
        return false;
    value += strlen(name);
    return strncmp(value + (*value == '"'), "file", 4) == 0;
}

enum disk_result multipath_check_setup(struct disk *d)
{
    char output[OUTPUT_BYTES];
    int status = run((const char *[]){"multipathd", "show", "config", "local", NULL}, output);

    if (status == EXIT_NOT_FOUND)
        return lacks_tools(d);
    if (status != 0 || strstr(output, "defaults {") == NULL)
        return disk_fail(
            d, DISK_UNAVAILABLE,
            "reservations on %s need multipathd, which does not answer (%.200s). Start multipathd",
            d->path, one_line(output));
    if (!keeps_keys_in_file(output))
        return disk_fail(
            d, DISK_UNSUPPORTED,
            "multipathd is not set up for reservations on %s. Add the line \"reservation_key "
            "file\" "
            "to the defaults section of /etc/multipath.conf, and run `multipathd reconfigure`",
            d->path);
    return DISK_OK;
}

enum disk_result multipath_register(struct disk *d, uint64_t key)
{
    char output[OUTPUT_BYTES], option[40];
    const char *argv[] = {"mpathpersist",
                          "--out",
                          "--register-ignore",
                          option,
                          "--device",
                          d->path,
                          d->persists ? "--param-aptpl" : NULL,
                          NULL};

    snprintf(option, sizeof option, "--param-sark=0x%" PRIx64, key);
    int status = run(argv, output);
    if (status == EXIT_NOT_FOUND)
        return lacks_tools(d);
    /* A path that breaks meanwhile fails the whole call. The next call skips that path. */
    if (status > 0 && status != EXIT_ILLEGAL_REQUEST)
        status = run(argv, output);
    if (status == 0)
        return DISK_OK;
    return disk_fail(
        d, status == EXIT_ILLEGAL_REQUEST ? DISK_UNSUPPORTED : DISK_UNAVAILABLE,
        "mpathpersist could not register a key on %s (%.200s). Check `multipath -ll`, and "
        "that multipathd runs with \"reservation_key file\" for this map",
        d->path, one_line(output));
}
