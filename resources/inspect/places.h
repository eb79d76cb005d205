/* Tells a file's purpose from its place and name, by the Filesystem Hierarchy Standard and
 * by custom. No program is named here. Paths are absolute and have no links. Pure. */
#ifndef HOLDFAST_RESOURCES_INSPECT_PLACES_H
#define HOLDFAST_RESOURCES_INSPECT_PLACES_H

#include "base/value.h"

const char *path_name(const char *path);
const char *path_parent(const char *path, struct arena *a);
/* Get what follows the last dot of the file's name; "" if it has none. */
const char *path_suffix(const char *path);
const char *path_without_suffix(const char *path, struct arena *a);

/* The kernel, systemd or Holdfast provides the file on each node. */
bool place_is_runtime_interface(const char *path);
/* The file says who the machine is, or indexes all its software. */
bool place_is_machine_specific(const char *path);
/* The distribution's packages have installed it. */
bool place_is_packaged(const char *path);
/* The file is temporary, a cache, or gone after a reboot. */
bool place_is_disposable(const char *path);
/* Services keep their state there. */
bool place_is_state(const char *path);
/* Nothing in the path says that the file is a log, a cache, configuration or a program. */
bool place_may_hold_data(const char *path);
/* Get /var/lib/NAME or the like for a directory below it. Of any other, leave out the last names
 * that are only dates or parts of a hash. */
const char *place_top_directory(const char *directory, struct arena *a);
/* Nothing at or below the path is a service's data, whatever its name. */
bool place_is_never_data(const char *path);
/* The name is that of a temporary file, a cache, a lock, or generated code or configuration. */
bool place_is_expendable(const char *path);
/* The name is that of a log. A file with binary contents may still be the journal of a store. */
bool place_may_be_text_log(const char *path);
bool place_is_log(const char *path);
/* A pid file, lock or socket means something only while its process runs. */
bool place_is_process_marker(const char *path);
/* Every machine has this directory, and some have a partition for it. */
bool place_is_standard_directory(const char *path);
bool place_is_configuration(const char *path);
bool place_is_library(const char *path);
/* Editors and package managers leave such files, and programs skip them. */
bool name_is_leftover(const char *name);
/* OpenSSL finds a certificate by a link of such a name, which follows from the contents. */
bool name_is_certificate_hash(const char *name);
/* Get the source file of which `path` is a compiled cache; NULL if it is no such cache. */
const char *place_source_of_cache(const char *path, struct arena *a);

#endif
