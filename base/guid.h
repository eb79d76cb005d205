/* The ids of groups, resources, networks and interfaces as Windows programs expect them: GUIDs as
 * text, in lower case and without braces. The first field is the kind, the last ones are the id:
 * group 17 is 00000003-0000-0000-0000-000000000011. Any thread. */
#ifndef HOLDFAST_BASE_GUID_H
#define HOLDFAST_BASE_GUID_H

#include <stdint.h>

/* The numbers are those of CLUS_OBJECT_... in the Windows API. */
enum guid_kind { GUID_RESOURCE = 1, GUID_GROUP = 3, GUID_NETWORK = 5, GUID_INTERFACE = 6 };

struct guid_text {
    char text[37];
};

struct guid_text guid_format(enum guid_kind kind, uint64_t id);
/* Read what guid_format() wrote, in either case. False if `text` is no GUID of that kind. */
bool guid_parse(const char *text, enum guid_kind kind, uint64_t *ret_id);

#endif
