/* Finds the facts about paths, in the same way on the owner and on a standby. A file is read only
 * if the service's account may read it. Blocks. */
#ifndef HOLDFAST_RESOURCES_INSPECT_INSPECTION_H
#define HOLDFAST_RESOURCES_INSPECT_INSPECTION_H

#include "resources/inspect/file_contents.h"
#include "resources/inspect/identity.h"
#include "resources/inspect/local_ports.h"

enum { LISTED_ENTRIES_MAX = 512 };

/* The pointers are borrowed. The results live in `a`, or as long as `lookup`. */
struct inspector {
    struct path_lookup *lookup;
    struct summary_cache *cache;
    struct local_ports *ports;
    struct arena *a;
    struct bytes loader_cache; /* Owned; /etc/ld.so.cache, once it was needed. */
};

/* Fill in the `facts` of each path of `d`. On entry, `facts.real` is the path to look at, and
 * `facts.allowed` the access to try. `identities` has one item for each account of `d`. */
void inspect_paths(struct inspector *in, struct description *d, const struct identity *identities);
/* Return whether the dynamic loader's cache has a library with the file name of `path`. */
bool inspect_loader_cache(struct inspector *in, const char *path);
/* Get the text of /etc/hosts without its comments, in the arena. */
const char *inspect_hosts_file(struct inspector *in);
/* Each node has its own addresses for such a name, so they are not compared. */
bool host_is_this_machine(const char *name);
/* Get the `addresses` of struct described_host. */
uint64_t hosts_file_find(const char *hosts, const char *name);

/* Describe what this node has of the subjects of `owners`. */
struct description inspect_standby(struct inspector *in, const struct description *owners);

#endif
