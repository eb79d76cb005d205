/* Finds the directories in which a unit keeps its data.
 *
 * The evidence is, from strong to weak: what its processes write, what the unit declares, what its
 * command and configuration name, what its package has created, and what its accounts own. The
 * place of a file says whether it is data, a log or a cache (resources/inspect/places.h). To miss a
 * directory loses data, whereas one too many costs little. So a weak sign suffices, unless another
 * program writes there. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_DATA_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_UNIT_DATA_H

#include "resources/inspect/discovery/processes.h"

/* For processes_observe(). */
void unit_data_note_used(struct subject *s, const struct process_path *p);
/* Note a directory that the unit has in `setting`, such as StateDirectory. */
void unit_data_note_declared(struct subject *s, const char *setting, const char *path);
/* Note a directory or file to which the unit writes data. */
void unit_data_note_written(struct subject *s, const struct found_path *f, const char *reason);
/* Read the unit's configuration, and add the weaker evidence, after the functions above. */
void unit_data_search(struct subject *s);
/* Give the whole service the data of all its units, once these are known. */
void unit_data_merge(struct subject *s);

#endif
