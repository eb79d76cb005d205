/* Turns what is known of a running service (resources/inspect/discovery/protocol.h) and its
 * administrator's answers into the definition of a group, and into the steps that hand the service
 * over. Pure. Everything lives in one arena. */
#ifndef HOLDFAST_NODE_CALLS_PROPOSAL_PROPOSAL_H
#define HOLDFAST_NODE_CALLS_PROPOSAL_PROPOSAL_H

#include "groupmgr/groupmgr.h"
#include "resources/inspect/discovery/protocol.h"

/* Where the service's data is to live. */
enum data_home {
    DATA_UNDECIDED,
    DATA_NONE,
    DATA_EACH,       /* The service runs on one node at a time, and each keeps its own data. */
    DATA_REPLICATED, /* The service runs on all nodes, and replicates its data itself. */
    DATA_STORAGE,    /* On the disk, export or directory that was named. */
    DATA_SHARED,     /* Where it is: all nodes can mount that already. */
};

/* A directory whose contents are copied to the storage. */
struct data_move {
    const char *from, *to;
    const char *name;   /* The last part of `to`. */
    const char *target; /* For a container's own layer, the path in the container; else NULL. */
};

/* A unit of the service, or its container or guest. */
struct service_part {
    const struct value *found; /* The part's fields in the discovery's result. */
    const char *name, *resource;
    bool is_managed; /* `resource` exists already. */
};

/* Begins a line with a withheld value. That is no TOML, so it cannot be applied by mistake. */
#define PROPOSAL_INCOMPLETE "INCOMPLETE"
/* The characters that TOML allows in a bare key. */
#define PROPOSAL_NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

enum { PROPOSAL_NOTES_MAX = 8, PROPOSAL_WATCH_MS_MAX = 3'600'000 };

struct group_proposal {
    struct arena *a;
    const struct cluster *cluster;
    const struct value *found; /* The result of the node's discovery; untrusted. */
    const char *node, *file;
    const char *type, *service, *group;
    struct service_part parts[DISCOVERY_UNITS_MAX];
    unsigned part_count;
    const struct group *existing; /* The group that the service is added to; NULL: a new one. */
    const char *prefix;           /* Of the names of new resources. */
    const struct value *data;     /* The directories of `found` that `existing` does not mount. */
    /* The paths of `data` on the node, and those in a container's own layer, as texts; or NULL. */
    const char *local_data, *layer_data;
    const char *host_name; /* The value of HostName; or NULL. */
    bool is_container, is_guest;
    bool is_incomplete; /* Values that may be secrets are withheld. */

    bool asks_for_homes; /* The user has yet to say whether the `homes` of `found` are data. */
    const char *address; /* NULL: not answered; "": none. */
    enum data_home home;
    const char *storage;   /* With DATA_STORAGE: as it was named. */
    const char *directory; /* With DATA_STORAGE: where the group sees the storage. */
    const char *copies;    /* With moves: the directory in it that holds them all. */
    bool mounts_storage;   /* A new resource mounts it there. */
    bool shares_disk;      /* A resource of `existing` does. */
    /* The storage is a new mirror on these disks, each NODE:/PATH; else they are null. A step then
     * creates the group and its mounts with `holdfast mirror create`. */
    const char *mirror_disks[2];
    struct data_move moves[DISCOVERY_DIRECTORIES_MAX];
    unsigned move_count;
    const char *notes[PROPOSAL_NOTES_MAX]; /* About the answers. */
    unsigned note_count;
};

/* Return whether the answer `data` names storage, which the node must examine. */
bool proposal_names_storage(const char *data);
/* Return whether the answer `data` is mirror:NODE:DISK,NODE:DISK, or a faulty attempt at that. */
bool proposal_names_mirror(const char *data);
/* Check the parameters of group.propose before a node is asked. Returns NULL, or what is wrong. */
const char *proposal_check_params(const struct cluster *c, const struct value *params,
                                  struct arena *a);
/* Combine the parameters with what `node` has found. Returns NULL, or why there is no proposal. */
const char *proposal_make(struct group_proposal *p, const struct cluster *c, const char *node,
                          const struct value *params, const struct value *found, struct arena *a);

/* Return whether the group exists when the definition is applied. */
bool proposal_extends_group(const struct group_proposal *p);
bool proposal_asks_for_address(const struct group_proposal *p);
/* Get the name of a new resource. */
const char *proposal_name(const struct group_proposal *p, const char *suffix);
/* Get the part that has the string `name`; NULL if none has. */
const struct service_part *proposal_find_part(const struct group_proposal *p,
                                              const struct value *name);
/* Return whether the new resources are to depend on `r`, which is one of `existing`. */
bool proposal_needs_resource(const struct resource *r);
/* Return whether each moved directory gets a bind mount. A container's volumes need none. */
bool proposal_binds_directories(const struct group_proposal *p);
/* Get what a container's `volume` is mounted from in the group: a path, or a volume's name. */
const char *proposal_volume_source(const struct group_proposal *p, const struct value *volume);
/* Return whether a container has named volumes, and each node may create all of them empty. */
bool proposal_has_scratch_volumes(const struct group_proposal *p);
/* Return whether `v`, or an item of it, is a text in which a value is withheld. */
bool proposal_value_is_incomplete(const struct value *v);
/* Get a guest's StatePath; NULL if no shared directory is known. */
const char *proposal_state_path(const struct group_proposal *p);

#endif
