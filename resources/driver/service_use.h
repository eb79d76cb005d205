/* Finds out whether the lease is enough to guard a service. It is not if the service uses a
 * writable network file system or writes to a block device, or if a kill does not end it.
 *
 * The evidence is what the service's processes have open, and the paths in its definition and in
 * the scripts and configuration files that this names. A service that opens a file only briefly, at
 * a path that none of these has, goes unnoticed.
 *
 * Nothing here waits for a file system, so the monitor process may use it. */
#ifndef HOLDFAST_RESOURCES_DRIVER_SERVICE_USE_H
#define HOLDFAST_RESOURCES_DRIVER_SERVICE_USE_H

#include "resources/guardian/cleanup/mount_table.h"

/* The reason for the guard of a service that mounts its own disk. The device follows. */
#define SERVICE_HAS_MOUNTED "its start has mounted "

#define ENGINE_CLIENTS "docker docker-compose podman podman-compose nerdctl"

struct service_use {
    const char *why;    /* A clause that says why the lease is not enough; null: it is. */
    uint32_t flags;     /* DISK_FLAG_FILE_SERVER, or 0. */
    const char *client; /* The program with which the service runs a container; null: none. */
    bool is_exposed;    /* The node has a writable network file system, which may be used later. */
    bool skips_files;   /* Set by the caller: go by the paths alone, and open nothing. */
    /* Private. */
    struct arena *arena;
    struct mount_table mounts;
    const char *source; /* A clause that names the file which is being read, or "". */
    unsigned files_read;
};

/* Begin with no evidence. All memory and texts are in `a`. */
void service_use_init(struct service_use *u, struct arena *a);
/* Count it as a reason if the service uses a disk that `before` lacks, and that no resource has
 * mounted. */
void service_use_mark_new_disks(struct service_use *u, const struct mount_table *before);
/* Add a reason that the guard of a disk below the service would cover. The first one stays. */
void service_use_add_reason(struct service_use *u, const char *why);
/* Add a reason that no disk covers: the service writes to a server that the cluster cannot fence.
 */
void service_use_add_server(struct service_use *u, const char *why);
/* Add the paths in a command line or setting, or in all texts of a map of properties. */
void service_use_add_text(struct service_use *u, const char *text);
void service_use_add_properties(struct service_use *u, const struct value *properties);
void service_use_add_process(struct service_use *u, pid_t pid);
/* Add a command line that starts the service, and that may run the client of a container engine. */
void service_use_add_command(struct service_use *u, const char *command);

/* Get the mount point of the shared file system that `why`, which may be null, is about; null: it
 * is another reason. */
const char *service_use_mount_of_reason(const char *why, struct arena *a);
/* Get the program with which a command line runs a container, as in `docker run`; null: none. */
const char *command_container_client(const char *command, struct arena *a);
/* Return whether the client of a container engine has exited while its container may still run.
 * Status 125 reports an error of the engine. In the first seconds, that is taken for a failure to
 * create the container. */
static inline bool client_has_lost_engine(int status, uint64_t ran_ms)
{
    return status == 125 && ran_ms >= 3000;
}

#endif
