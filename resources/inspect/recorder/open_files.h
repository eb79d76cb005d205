/* Reads from /proc what a process has open now. This also sees file systems that are not watched,
 * and it never touches them, so one that hangs does not matter. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_OPEN_FILES_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_OPEN_FILES_H

#include "base/bytes.h"
#include "resources/inspect/recorder/notes.h"

struct open_files_visit {
    bool is_thorough;           /* Also visit files that are only read, and the mapped code. */
    bool sees_written_mappings; /* Also visit the files that are written through memory. */
    void (*on_path)(const char *path, unsigned use, void *data);
    void *data;
    struct bytes sockets; /* Gets the inodes of the sockets, as uint64_t. The caller releases it. */
    bool has_own_socket;  /* Is set if a socket is none of the three standard descriptors. */
};

/* Lists of processes are buffers of pid_t. */
static inline size_t pids_count(const struct bytes *pids)
{
    return pids->len / sizeof(pid_t);
}

static inline pid_t pids_get(const struct bytes *pids, size_t index)
{
    return ((const pid_t *)(const void *)pids->data)[index];
}

/* Visit the working directory and the first few hundred descriptors of a process. */
void open_files_visit(pid_t pid, struct open_files_visit *v);

/* The listening sockets of this network namespace. A zeroed struct is valid, and reads them when
 * they are first needed. */
struct listeners {
    struct bytes all;
    bool is_read;
};

/* Find those of `sockets` that listen on a fixed port. Returns their count. */
unsigned listeners_select(struct listeners *l, struct bytes *sockets, struct noted_port *ret,
                          unsigned max);
void listeners_release(struct listeners *l);

#endif
