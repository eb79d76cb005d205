/* Descriptions of types that are not built in, such as those of OCF agents. The state keeps one for
 * as long as a resource of that type exists, so that every node can show the type and check
 * properties. To the state a description is only bytes. Private to groupmgr. */
#ifndef HOLDFAST_GROUPMGR_STATE_TYPE_DESCRIPTIONS_H
#define HOLDFAST_GROUPMGR_STATE_TYPE_DESCRIPTIONS_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Keep a copy of the description of `type`, in the place of a former one. A resource of that type
 * must exist. Does nothing below TYPES_LEVEL, if `len` is 0 or above TYPE_DESCRIPTION_BYTES_MAX, or
 * if TYPE_DESCRIPTIONS_MAX others are kept. */
void description_store(struct cluster *c, const char *type, const uint8_t *data, size_t len);
/* Count a resource of `type` that was created, or one that is deleted. */
void description_use(struct cluster *c, const char *type);
void description_unuse(struct cluster *c, const char *type);
void descriptions_release(struct cluster *c);

/* Write and read the field "type_descriptions" of a snapshot. Reading needs the resources. */
void descriptions_write(const struct cluster *c, struct field_writer *w);
bool descriptions_read(struct cluster *c, struct field_reader *r);
/* Get what is wrong with the descriptions; NULL: nothing. */
const char *descriptions_fault(const struct cluster *c);

#endif
