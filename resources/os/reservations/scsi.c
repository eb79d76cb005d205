/* Sends the commands of SPC-3 by SG_IO. The kernel's IOC_PR_* ioctls cannot read the holder before
 * Linux 6.19, and always ask for persistence, which tgt refuses. */
#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <scsi/sg.h>
#include <string.h>
#include <sys/ioctl.h>

#include "resources/os/reservations/private.h"
#include "resources/os/reservations/replies.h"

enum { INQUIRY = 0x12, READ_CAPACITY = 0x25, WRITE = 0x2a, SYNCHRONIZE_CACHE = 0x35 };
enum { RESERVE_IN = 0x5e, RESERVE_OUT = 0x5f };
enum { READ_KEYS, READ_RESERVATION, REPORT_CAPABILITIES };
enum { GOOD = 0, BUSY = 8, RESERVATION_CONFLICT = 0x18, TASK_SET_FULL = 0x28, TASK_ABORTED = 0x40 };
enum { RECOVERED = 1, NOT_READY, ILLEGAL_REQUEST = 5, UNIT_ATTENTION, DATA_PROTECT, ABORTED = 11 };
enum {
    CODE_NOT_READY = 4,
    CODE_COMMUNICATION = 8,
    CODE_NO_SUCH_UNIT = 0x25,
    CODE_NO_RESOURCES = 0x55
};
enum { BECOMING_READY = 1, POOL_IS_FULL = 7, CHANGING_ACCESS_STATE = 10 };
/* The kernel's DID_* codes. Those from HOST_SOFT_ERROR to HOST_DISRUPTED ask for a retry. */
enum { HOST_BUSY = 2, HOST_TIMEOUT, HOST_RESET = 8, HOST_SOFT_ERROR = 11, HOST_DISRUPTED = 14 };
enum { RETRIES_MAX = 20, RETRY_MS = 50, ATTENTIONS_MAX = 256 };

struct request {
    const char *what;
    uint8_t cdb[10];
    void *data;
    size_t len; /* Size of `data`; after the command, the bytes transferred. */
};

static bool is_transient_scsi_error(const sg_io_hdr_t *io, struct scsi_sense sense)
{
    if (sense.key == NOT_READY && sense.code == CODE_NOT_READY)
        return sense.qualifier == BECOMING_READY || sense.qualifier == CHANGING_ACCESS_STATE;
    return sense.key == ABORTED || io->status == BUSY || io->status == TASK_SET_FULL ||
           io->status == TASK_ABORTED || io->host_status == HOST_BUSY ||
           io->host_status == HOST_RESET ||
           (io->host_status >= HOST_SOFT_ERROR && io->host_status <= HOST_DISRUPTED);
}

static enum disk_result explain_sense(struct disk *d, const struct request *r,
                                      struct scsi_sense sense)
{
    enum disk_result result = DISK_UNAVAILABLE;
    const char *advice = "Check the storage and the kernel's log";

    /* LIO says "communication failure" for an unregistered path. For multipath: commands.c. */
    if (sense.code == CODE_COMMUNICATION && r->cdb[0] == RESERVE_OUT && r->cdb[1] == DISK_RESERVE &&
        disk_is_lio_target(d) && !d->multipath)
        return disk_fail(d, DISK_CONFLICT, "%s no longer has this node's key", d->path);
    if (sense.code == CODE_NO_SUCH_UNIT)
        advice = "The target no longer offers this LUN to this node. Check its LUN mapping";
    else if (sense.code == CODE_NO_RESOURCES)
        advice =
            "The target has no space for more keys. Remove old ones with `holdfast disk release`";
    else if (sense.code == CODE_COMMUNICATION && r->cdb[0] == RESERVE_OUT)
        advice = "Check the target's log. A Linux target needs the directory /etc/target/pr or "
                 "/var/target/pr. Below qemu-pr-helper, check `reservation_key file` in the "
                 "hypervisor's multipath.conf";
    else if (sense.key == DATA_PROTECT)
        advice = "Give this node write access to the LUN";
    else if (sense.key == ABORTED)
        advice = "Check the storage. A hypervisor must pass reservations through, as with "
                 "qemu-pr-helper";
    else if (sense.key == ILLEGAL_REQUEST) {
        if (r->cdb[0] != RESERVE_OUT)
            return disk_fail(d, DISK_UNSUPPORTED, "%s does not support reservations", d->path);
        result = DISK_UNSUPPORTED;
        advice = "Enable SCSI-3 persistent reservations for the LUN";
    }
    return disk_fail(d, result, "%s refused the command to %s (SCSI sense %02x/%02x/%02x). %s",
                     d->path, r->what, sense.key, sense.code, sense.qualifier, advice);
}

static enum disk_result result_from_status(struct disk *d, struct request *r, const sg_io_hdr_t *io,
                                           struct scsi_sense sense)
{
    bool writes = r->cdb[0] == WRITE || r->cdb[0] == SYNCHRONIZE_CACHE;

    if (writes && sense.key == DATA_PROTECT && sense.qualifier != POOL_IS_FULL)
        return disk_fail(d, DISK_CONFLICT,
                         "%s refuses this node's writes: it is write-protected. Give this node "
                         "write access to the LUN",
                         d->path);
    /* Check the SCSI status first: on a conflict, older kernels also set a host status. */
    if (writes && io->status == RESERVATION_CONFLICT)
        return disk_fail(d, DISK_CONFLICT,
                         "%s refuses this node's writes: reservation conflict. Check that no other "
                         "program reserves the disk, and that a hypervisor registers all its paths",
                         d->path);
    if (io->status == RESERVATION_CONFLICT && r->cdb[0] == RESERVE_OUT)
        return disk_fail(d, DISK_CONFLICT, "%s refused the command to %s: reservation conflict",
                         d->path, r->what);
    if (io->status == RESERVATION_CONFLICT)
        return disk_fail(
            d, DISK_UNAVAILABLE,
            "another machine holds a SCSI-2 reservation on %s. Release it there, or reset the LUN",
            d->path);
    if (sense.key > RECOVERED)
        return explain_sense(d, r, sense);
    if (io->host_status != 0 || (io->driver_status & 7) != 0 ||
        (io->status != GOOD && sense.key != RECOVERED))
        return disk_fail(
            d, DISK_UNAVAILABLE,
            "%s did not answer the command to %s%s (SCSI status 0x%02x, host status 0x%02x). "
            "Check the connection to the storage",
            d->path, r->what, io->host_status == HOST_TIMEOUT ? " in time" : "", io->status,
            io->host_status);
    if (io->resid > 0)
        r->len = (size_t)io->resid < r->len ? r->len - (size_t)io->resid : 0;
    return DISK_OK;
}

static enum disk_result execute_command(struct disk *d, int fd, struct request *r)
{
    int direction = r->cdb[0] == RESERVE_OUT ? SG_DXFER_TO_DEV : SG_DXFER_FROM_DEV;

    for (unsigned retries = 0, attentions = 0;;) {
        uint8_t sense_data[64] = {0};
        struct scsi_sense sense = {0};
        sg_io_hdr_t io = {
            .interface_id = 'S',
            .dxfer_direction = r->len > 0 ? direction : SG_DXFER_NONE,
            .cmd_len = r->cdb[0] == INQUIRY ? 6 : 10,
            .cmdp = r->cdb,
            .dxfer_len = (unsigned)r->len,
            .dxferp = r->data,
            .mx_sb_len = sizeof sense_data,
            .sbp = sense_data,
            .timeout = DISK_TIMEOUT_MS,
        };

        if (ioctl(fd, SG_IO, &io) != 0) {
            if (errno == EINTR && retries++ < RETRIES_MAX)
                continue;
            return disk_fail_ioctl(d, r->what, errno);
        }
        scsi_decode_sense(sense_data, sizeof sense_data, &sense);
        /* Retry after a unit attention: it only reports a past event, such as a preempt. */
        if (sense.key == UNIT_ATTENTION && attentions++ < ATTENTIONS_MAX)
            continue;
        /* A command that was slow to fail is not repeated: another path may do better. */
        if (!is_transient_scsi_error(&io, sense) || io.duration > RETRIES_MAX * RETRY_MS ||
            retries++ >= RETRIES_MAX)
            return result_from_status(d, r, &io, sense);
        poll(NULL, 0, RETRY_MS);
    }
}

static struct request build_pr_in_request(const char *what, uint8_t action, void *data, size_t len)
{
    return (struct request){
        what, {RESERVE_IN, action, [7] = (uint8_t)(len >> 8), (uint8_t)len}, data, len};
}

static enum disk_result read_holder_or_keys(struct disk *d, int fd, const struct disk_command *c)
{
    uint8_t data[8192] = {0};
    bool keys = c->action == DISK_READ_KEYS;
    struct request r =
        build_pr_in_request(disk_action_name(c->action), keys ? READ_KEYS : READ_RESERVATION, data,
                            keys ? sizeof data : 24);
    enum disk_result result = execute_command(d, fd, &r);

    if (result != DISK_OK || (keys ? scsi_decode_keys(data, r.len, c->keys)
                                   : scsi_decode_holder(data, r.len, c->holder)))
        return result;
    return disk_fail(d, DISK_UNSUPPORTED,
                     "%s gave an invalid answer to the command to %s. Check it with sg_persist",
                     d->path, r.what);
}

static enum disk_result send_probe_command(struct disk *d, int fd, enum disk_action action)
{
    uint8_t size[8];
    struct request r = {.what = disk_action_name(action), .cdb = {WRITE}}; /* Writes 0 blocks. */

    /* Flush only one block. */
    if (action == DISK_FLUSH)
        r = (struct request){.what = r.what, .cdb = {SYNCHRONIZE_CACHE, [8] = 1}};
    if (action == DISK_READ_SIZE)
        r = (struct request){r.what, {READ_CAPACITY}, size, sizeof size};
    return execute_command(d, fd, &r);
}

enum disk_result scsi_send(struct disk *d, int fd, const struct disk_command *c)
{
    uint64_t keys[] = {htobe64(c->key), htobe64(c->other)};
    uint8_t data[24] = {[20] = d->persists &&
                               (c->action == DISK_REGISTER || c->action == DISK_REPLACE_KEY)};
    struct request r = {disk_action_name(c->action),
                        {RESERVE_OUT, (uint8_t)c->action, (uint8_t)c->type, [8] = sizeof data},
                        data,
                        sizeof data};

    if (c->action == DISK_READ_HOLDER || c->action == DISK_READ_KEYS)
        return read_holder_or_keys(d, fd, c);
    if (c->action >= DISK_EMPTY_WRITE)
        return send_probe_command(d, fd, c->action);
    memcpy(data, keys, sizeof keys);
    return execute_command(d, fd, &r);
}

enum disk_result scsi_probe(struct disk *d, int fd)
{
    uint8_t page[1024] = {0}, data[8] = {0};
    struct request identify = {
        "read the WWID", {INQUIRY, 1, 0x83, sizeof page >> 8}, page, sizeof page};
    struct request report =
        build_pr_in_request("read the capabilities", REPORT_CAPABILITIES, data, sizeof data);
    struct scsi_capabilities capabilities = {.types = ~0u};
    enum disk_result result = execute_command(d, fd, &identify);

    /* The WWID page and REPORT CAPABILITIES are optional: reservations may work without them. */
    if (result == DISK_OK)
        scsi_decode_id(page, identify.len, d->id);
    if (result != DISK_UNAVAILABLE)
        result = execute_command(d, fd, &report);
    if (result == DISK_UNAVAILABLE)
        return result;
    if (result == DISK_OK)
        scsi_decode_capabilities(data, report.len, &capabilities);
    d->persists = capabilities.persists;
    d->offers_registrants = (capabilities.types & 1u << DISK_TYPE_REGISTRANTS) != 0;
    if ((capabilities.types & 1u << disk_type(d)) == 0)
        return disk_fail(d, DISK_UNSUPPORTED,
                         "%s does not support reservations of the type \"write exclusive%s\"",
                         d->path, d->multipath ? ", registrants only" : "");
    return DISK_OK;
}
