/* `holdfast-monitor discover` looks at a unit, container or guest that the cluster does not manage
 * yet. It changes no file of the service, but it sends requests to the service's ports. Its input
 * and its output are one MessagePack map each.
 *
 *   {service, services, without, managed, dir, directories, storage, devices, watch_ms}
 *     service      NAME, or TYPE:NAME
 *     services     further units of the service
 *     without      units that must not join it
 *     managed      the values of ServiceName in the cluster's resources
 *     dir          DATA/observed, for the lock files of resources/inspect/path_lookup.h
 *     directories  the data directories, in place of those that are found; or `none`
 *     storage      the device, NFS export or shared directory that is to hold the data; or
 *                  DISCOVERY_MIRROR
 *     devices      the values of Device in the cluster's resources
 *     watch_ms     how long to watch a running unit (watch.h); the answer then has `is_watched`
 *
 *   -> {refusal}, or {type, name, running, properties, ports, check, data, accounts, groups,
 *                     storage, notes, gaps} and the fields of the type
 *     type        systemd, docker, podman or vm
 *     properties  those of the resource, except for the checks and for Volumes. They have
 *                 DISCOVERY_WITHHELD in place of each value that may be a secret
 *     ports       [{protocol, port}] on this node
 *     check       {kind: Http|Command|Tcp, value, asks, connects} that has passed; missing if none
 *                 has. `connects` is a further command, which tries the other ports
 *     data        [{path, reason, shared, target, in_layer}]: the directories with data. `shared`
 *                 means that other nodes can mount it already. `target` is its path in a
 *                 container. With `in_layer` it is in no volume, and `path` is that path, too
 *     accounts    [{name, uid, declaration}] of the users who own the data. A system account has
 *                 a `declaration`, which is a line of sysusers.d(5)
 *     groups      [{name, gid, declaration}], likewise
 *     storage     {kind: device|export|directory|mirror, filesystem, mounted_at, used_as};
 *                 `filesystem` is "" for an empty device, `mounted_at` is set if the data is on the
 *                 device already, and `used_as` if one of `devices` is the same disk
 *     notes       sentences about the service that its administrator should read
 *     gaps        sentences about what could not be found out
 *
 *     systemd     starters: the units to disable, so that nothing else starts the service
 *                 package: those that have installed the unit and its program, with a space between
 *                 refuses_host_name: its command has a prefix with which HostName does not work
 *                 needs: the names of the units that are to start before it
 *                 others: [{name, tie, managed, properties, check, starters, package, needs}] for
 *                   the service's further units. `tie` says why one has joined that was not named
 *                 host_name, bears_host_name: the node's name, and a path in the data that has it
 *                 homes: those outside `data` that have files, if the service logs users in
 *     containers  volumes: [{source, path, target, options, mounted_on_use}], restarts.
 *                 With `mounted_on_use`, the volume has a driver or a device of its own
 *     vm          autostart
 *
 * The paths and names in `data` and `accounts` have no control characters. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_PROTOCOL_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_PROTOCOL_H

#define DISCOVERY_VERB "discover"
#define DISCOVERY_MIRROR "mirror"
#define DISCOVERY_WITHHELD "<withheld>"
#define DISCOVERY_STORAGE_PARENT "/srv/holdfast" /* Proposed groups mount their storage there. */

enum {
    DISCOVERY_MS = 27000, /* The process is killed after this time. */
    DISCOVERY_BYTES_MAX = 512 << 10,
    DISCOVERY_DIRECTORIES_MAX = 16,
    DISCOVERY_UNITS_MAX = 12,
};

/* Returns the exit status: 0, or 2 if the input is malformed. */
int discovery_main(void);

#endif
