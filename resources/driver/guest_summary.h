/* Summaries of guests' definitions, which the nodes compare with each other. `drivers/vm summarize`
 * reads a MessagePack map from its standard input:
 *
 *   guests   [{id, domain, uri, is_owner, runs_here}]; `domain` and `uri` are the properties
 *   node     the node's name
 *   settle   a file that has just changed gets no VERSION: other nodes may yet have to read it
 *
 * It prints a line for each guest of which it knows anything, as soon as it does:
 *
 *   ID SOURCE VERSION DIGEST... IDENTITY PROBLEM
 *
 * SOURCE    the digest of `domain`
 * VERSION   identifies the libvirt and QEMU that have written the definition; the same for all
 *           files; 0 if the digests mean nothing
 * DIGEST    one for each of `enum guest_part`
 * IDENTITY  the UUID and the MAC addresses in their usual form, each followed by a comma; then "."
 * PROBLEM   only with `is_owner`: why the definition could not be booted; else empty
 *
 * ID is decimal, and the other numbers are hexadecimal. A guess at a password could be tested
 * against a digest, so digests go only to other nodes. */
#ifndef HOLDFAST_RESOURCES_DRIVER_GUEST_SUMMARY_H
#define HOLDFAST_RESOURCES_DRIVER_GUEST_SUMMARY_H

/* Each libvirt adds defaults of its own to a definition. So GUEST_PART_ALL can be compared only
 * between equal VERSIONs. The other parts cover only settings that all versions write alike. */
enum guest_part {
    GUEST_PART_DISKS,
    GUEST_PART_INTERFACES,
    GUEST_PART_DEVICES,
    GUEST_PART_MEMORY,
    GUEST_PART_CPU,
    GUEST_PART_BOOT,
    GUEST_PART_UUID,
    GUEST_PART_ALL,
    GUEST_PARTS
};

enum {
    GUEST_SUMMARY_MACS_MAX = 32,
    GUEST_SUMMARY_PROBLEM_BYTES_MAX = 300,
    GUEST_SUMMARY_BYTES_MAX = 1200,
    GUEST_SUMMARY_INTERVAL_MS = 15000,
};

#endif
