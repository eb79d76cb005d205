#include "resources/types/ocf/drbd_restart.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "resources/driver/program.h"
#include "resources/types/ocf/cluster_view.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

/* A record is the cluster's epoch and a space. FROZEN follows if DRBD's writes were frozen. */
#define FROZEN "frozen"

constexpr uint32_t PROGRAM_MS = 20000;

/* The exit statuses of the script in read_disk_state(). Any other one means a failure. */
enum {
    DISK_UP_TO_DATE = 100,
    DISK_FROZEN = 101,    /* The disk is UpToDate, and no write can complete. */
    DISK_UNCHANGED = 102, /* DRBD is down, or has not met its peer since it came up. */
};

static int read_disk_state(const struct instance *in)
{
    static const char script[] =
        "PATH=$PATH:/usr/sbin:/sbin; state=$(drbdsetup events2 --now \"$1\" 2>/dev/null)\n"
        "status=102\n"
        "for word in $state; do case $word in\n"
        "disk:UpToDate) status=100 ;; disk:Consistent) ;; disk:*) exit 1 ;; esac; done\n"
        "case $status$state in 100*suspended:*fencing*) exit 101 ;; esac; exit $status";
    const char *const argv[] = {
        "/bin/sh", "-c", script, "sh", get_agent_parameter(in, "drbd_resource"), nullptr};
    struct program_result r;

    program_run(&(struct program){.argv = argv, .limit_ms = PROGRAM_MS, .progress = "DRBD's state"},
                &r);
    return r.status;
}

/* Get the path of the record; nullptr if the resource can have none. */
static const char *record_path(const struct instance *in)
{
    if (in->d->copy.instance == nullptr || strcmp(in->agent.name, "drbd") != 0)
        return nullptr;
    struct arena *a = &in->d->call;
    const char *dir = make_node_run_dir("ocf-drbd-restart", a);
    const char *key =
        arena_printf(a, "%s %s", in->d->copy.instance, get_agent_parameter(in, "drbd_resource"));

    return dir != nullptr ? arena_printf(a, "%s/%016" PRIx64, dir, digest_bytes(key, strlen(key)))
                          : nullptr;
}

static uint64_t get_epoch(const struct instance *in)
{
    return cluster_view_get(VIEW_ATTRIBUTES, &in->d->call).epoch;
}

/* Write the record, or delete it if `epoch` is 0. */
static void set_record(struct instance *in, const char *path, uint64_t epoch, bool is_frozen)
{
    const char *text = arena_printf(&in->d->call, "%" PRIu64 " %s", epoch, is_frozen ? FROZEN : "");

    in->was_up_to_date =
        epoch != 0 && file_replace(path, text, strlen(text), (struct file_options){0});
    if (!in->was_up_to_date && unlink(path) != 0 && errno != ENOENT)
        driver_log("cannot delete %s: %s", path, strerror(errno));
}

void drbd_restart_record_disk(struct instance *in)
{
    const char *path = record_path(in);

    if (path == nullptr)
        return;
    int state = read_disk_state(in);

    if (state == DISK_UP_TO_DATE || state == DISK_FROZEN)
        set_record(in, path, get_epoch(in), state == DISK_FROZEN);
    /* The stop itself detaches a frozen disk, which has missed no acknowledged write. */
    else if (state != DISK_UNCHANGED &&
             strstr(either(file_read(path, &in->d->call), ""), FROZEN) == nullptr)
        set_record(in, path, 0, false);
}

void drbd_restart_read_record(struct instance *in)
{
    const char *path = record_path(in);
    const char *record = path != nullptr ? file_read(path, &in->d->call) : nullptr;

    in->was_up_to_date = false;
    if (record == nullptr)
        return;
    uint64_t epoch = strtoull(record, nullptr, 10);
    bool holds = epoch == get_epoch(in) && read_disk_state(in) == DISK_UNCHANGED;

    set_record(in, path, holds ? epoch : 0, false);
}
