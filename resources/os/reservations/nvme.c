/* Sends the reservation commands of NVMe by passthrough. A registration belongs to the host, not to
 * a path, so the kernel's native multipath needs nothing more. */
#include <endian.h>
#include <errno.h>
#include <linux/nvme_ioctl.h>
#include <sys/ioctl.h>

#include "resources/os/reservations/private.h"
#include "resources/os/reservations/replies.h"

enum { IDENTIFY = 6, REGISTER = 0x0d, REPORT = 0x0e, ACQUIRE = 0x11, RELEASE = 0x15 };
/* The actions of REGISTER, of ACQUIRE and of RELEASE. */
enum { ADD_KEY, REMOVE_KEY, REPLACE_KEY, IGNORE_KEY = 8 };
enum { RESERVE, PREEMPT, PREEMPT_ABORT };
enum { CLEAR = 1 };
enum {
    INVALID_OPCODE = 1,
    INVALID_FIELD,
    HOST_ID_FORMAT = 0x18,
    NO_HOST_ID = 0x27,
    CONFLICT = 0x83
};
enum { PATH_ERRORS = 3 }; /* The NVMe status code type for path errors. */
enum { RESCAP_AT = 31, CAN_PERSIST = 1, CAN_WRITE_EXCLUSIVE = 2 };

/* Send an NVMe passthrough command. Returns the NVMe status, or a negative errno. */
static int execute_command(int fd, struct nvme_passthru_cmd command, void *data, uint32_t len)
{
    int namespace_id = ioctl(fd, NVME_IOCTL_ID);

    if (namespace_id == -1)
        return -errno;
    command.nsid = (uint32_t)namespace_id;
    command.addr = (uintptr_t)data;
    command.data_len = len;
    command.timeout_ms = DISK_TIMEOUT_MS;
    int status =
        ioctl(fd, command.opcode == IDENTIFY ? NVME_IOCTL_ADMIN_CMD : NVME_IOCTL_IO_CMD, &command);
    return status < 0 ? -errno : status & 0x7ff;
}

static enum disk_result result_from_status(struct disk *d, const char *what, int status)
{
    if (status <= 0)
        return status == 0 ? DISK_OK : disk_fail_ioctl(d, what, -status);
    if (status == CONFLICT)
        return disk_fail(d, DISK_CONFLICT, "%s refused the command to %s: reservation conflict",
                         d->path, what);
    if (status >> 8 == PATH_ERRORS)
        return disk_fail_ioctl(d, what, ENOLINK);
    bool lasts = status == INVALID_OPCODE || status == INVALID_FIELD || status == NO_HOST_ID;
    return disk_fail(
        d, lasts ? DISK_UNSUPPORTED : DISK_UNAVAILABLE,
        "%s refused the command to %s (NVMe status 0x%x). %s", d->path, what, (unsigned)status,
        lasts ? "Check that the namespace has reservations enabled, and this node a host ID"
              : "Check the storage and the kernel's log");
}

static enum disk_result read_reservation_report(struct disk *d, int fd,
                                                const struct disk_command *c)
{
    _Alignas(4096) uint8_t data[16384] = {0};
    struct nvme_passthru_cmd report = {.opcode = REPORT, .cdw10 = sizeof data / 4 - 1, .cdw11 = 1};
    struct disk_holder holder;
    struct disk_keys keys;
    int status = execute_command(fd, report, data, sizeof data);

    if (status == HOST_ID_FORMAT) { /* Retry in the report format for 64-bit host IDs. */
        report.cdw11 = 0;
        status = execute_command(fd, report, data, sizeof data);
    }
    if (status == 0 && !nvme_decode_report(data, sizeof data, report.cdw11 != 0,
                                           c->holder != NULL ? c->holder : &holder,
                                           c->keys != NULL ? c->keys : &keys))
        return disk_fail(d, DISK_UNSUPPORTED,
                         "%s gave an invalid reservation report. Check it with `nvme resv-report`",
                         d->path);
    return result_from_status(d, disk_action_name(c->action), status);
}

static enum disk_result send_reservation_change(struct disk *d, int fd,
                                                const struct disk_command *c, uint8_t opcode,
                                                uint32_t action)
{
    uint64_t keys[] = {htole64(c->key), htole64(c->other)};
    /* "Write exclusive" has the same number as in SCSI. */
    struct nvme_passthru_cmd command = {.opcode = opcode, .cdw10 = action | c->type << 8};

    if (opcode == REGISTER && d->persists)
        command.cdw10 |= 3u << 30;
    return result_from_status(d, disk_action_name(c->action),
                              execute_command(fd, command, keys, opcode == RELEASE ? 8 : 16));
}

enum disk_result nvme_send(struct disk *d, int fd, const struct disk_command *c)
{
    enum disk_result result;

    switch (c->action) {
    case DISK_REGISTER: /* Try ADD_KEY first: some targets refuse REPLACE_KEY from a new host. */
        result = send_reservation_change(d, fd, c, REGISTER, ADD_KEY);
        return result == DISK_CONFLICT
                   ? send_reservation_change(d, fd, c, REGISTER, REPLACE_KEY | IGNORE_KEY)
                   : result;
    case DISK_REPLACE_KEY:
        return send_reservation_change(d, fd, c, REGISTER,
                                       c->key == 0     ? ADD_KEY
                                       : c->other == 0 ? REMOVE_KEY
                                                       : REPLACE_KEY);
    case DISK_RESERVE:
        return send_reservation_change(d, fd, c, ACQUIRE, RESERVE);
    case DISK_PREEMPT:
        return send_reservation_change(d, fd, c, ACQUIRE, PREEMPT);
    case DISK_PREEMPT_ABORT:
        return send_reservation_change(d, fd, c, ACQUIRE, PREEMPT_ABORT);
    case DISK_CLEAR:
        return send_reservation_change(d, fd, c, RELEASE, CLEAR);
    default:
        return read_reservation_report(d, fd, c);
    }
}

enum disk_result nvme_probe(struct disk *d, int fd)
{
    _Alignas(4096) uint8_t data[4096] = {0};
    int status =
        execute_command(fd, (struct nvme_passthru_cmd){.opcode = IDENTIFY}, data, sizeof data);

    if (status == 0 && (data[RESCAP_AT] & CAN_WRITE_EXCLUSIVE) == 0)
        return disk_fail(d, DISK_UNSUPPORTED, "%s does not support reservations", d->path);
    d->persists = (data[RESCAP_AT] & CAN_PERSIST) != 0;
    return result_from_status(d, "read the capabilities", status);
}
