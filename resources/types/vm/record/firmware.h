/* The state of a guest's emulated TPM, and its UEFI variables. libvirt has each in a file on the
 * node. The owner copies these files to the directory of kept.h, and the next owner copies them
 * back before it starts the guest.
 *
 * FILE.holdfast names the run that last used FILE. If that is the guest's last run, FILE is at
 * least as new as the copy: it is on the same node, or on shared storage. No clocks are compared.
 *
 * Functions that return bool set errno with false. Any thread. */
#ifndef HOLDFAST_RESOURCES_VM_FIRMWARE_H
#define HOLDFAST_RESOURCES_VM_FIRMWARE_H

#include "resources/types/vm/record/kept.h"

enum firmware_part { FIRMWARE_TPM, FIRMWARE_NVRAM, FIRMWARE_PARTS };

/* Get the file name for a copy of the TPM state or UEFI variables; also a device record key. */
const char *firmware_file_name(enum firmware_part part);
const char *firmware_label(enum firmware_part part);
/* Get the TPM or NVRAM file as libvirtd sees it; "" if the guest has none, or names no path. The
 * file of a <varstore>, which libvirt has since 12.1, counts as NVRAM everywhere. */
const char *firmware_path(const struct xml *domain, enum firmware_part part);
/* Get the file that libvirt chooses for a <varstore>, or for firmware='efi', which libvirt 9.0 does
 * only at the start; "" for other guests, and if the definition names a file. */
const char *firmware_default_nvram_path(const struct xml *domain);
/* Make the TPM outlive the guest's process. A missing version is taken from `record`. */
void firmware_make_tpm_persistent(struct xml *domain, const struct xml *record);

/* Copy the TPM state or UEFI variables at `path` to the directory `kept`. */
bool firmware_store(enum firmware_part part, const char *path, const char *kept, struct arena *a);
/* Like firmware_store(), unless `path` is missing, or another node has made the copy in `kept`. */
bool firmware_store_if_newest(enum firmware_part part, const char *path, const char *kept,
                              struct arena *a);
/* Return whether there is a file at `path` that this node has never copied. */
bool firmware_was_never_stored(const char *path, struct arena *a);
/* Restore the TPM state or UEFI variables at `path`. An older file becomes FILE.replaced. */
bool firmware_restore(enum firmware_part part, const char *path, const struct kept *kept,
                      struct arena *a);

#endif
