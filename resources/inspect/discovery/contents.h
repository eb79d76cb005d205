/* Looks into the directories that hold a service's data. */
#ifndef HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTENTS_H
#define HOLDFAST_RESOURCES_INSPECT_DISCOVERY_CONTENTS_H

#include "resources/inspect/discovery/subject.h"

typedef bool contents_test(struct subject *s, const struct found_path *f);

/* Find a file or directory below `directory` that passes `test`; nullptr if there is none. The
 * search is limited to a few levels and a few thousand entries, and follows no link. */
const struct found_path *contents_find(struct subject *s, const struct found_path *directory,
                                       contents_test *test);
/* Note what matters when the data of a unit moves: its owners, programs among it, and whether it
 * depends on the host name. */
void contents_survey(struct subject *s);

#endif
