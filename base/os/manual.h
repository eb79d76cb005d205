/* Finds the manual on this machine, from the directory of the running program: below the same
 * prefix, or in the source tree that the program was built in. Blocking; any thread. */
#ifndef HOLDFAST_BASE_OS_MANUAL_H
#define HOLDFAST_BASE_OS_MANUAL_H

#include <limits.h>

#include "base/value.h"

/* Get the directory of the manual's site. Returns false if the site is not installed. */
bool manual_find_site(char ret[PATH_MAX]);

/* Get a copy of `text`, in `a`, in which each name of a page, such as "docs/concepts.md", is
 * replaced by that page's file. Without the Markdown file this is the page of the site, which also
 * has the former names of moved pages. A name stays as it is if this machine has neither. */
const char *manual_locate_pages(struct arena *a, const char *text);

#endif
