/* Finds the data places of running units or containers that are no resources, by the rules that
 * hold for resources (written_data.h). For a process of its own: it blocks while a local disk
 * hangs.
 */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_DATA_WATCH_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_DATA_WATCH_H

struct data_watch;

/* The cgroup with this index has got data in `path`, or has none there any more. The path is a
 * directory as the node sees it, or a file that lies directly in /srv or the like. */
typedef void data_watch_on_place(unsigned index, const char *path, bool has_data, void *data);

/* Begin to watch the processes in and below `cgroups`, which are borrowed paths as in
 * /proc/PID/cgroup. Returns null if this process may not use fanotify. */
struct data_watch *data_watch_open(const char *const *cgroups, unsigned count,
                                   data_watch_on_place *on_place, void *data);
/* Handle the writes since the last call. Call it every 20 ms or so. */
void data_watch_step(struct data_watch *w);
/* Report what is still undecided, and free the watch. */
void data_watch_close(struct data_watch *w);

#endif
