/* Stores the definitions of held guests (groupmgr/state/resources/held_guest.h). The functions that
 * change one call digest_touch(). */
#ifndef HOLDFAST_GROUPMGR_STATE_GUEST_STORE_H
#define HOLDFAST_GROUPMGR_STATE_GUEST_STORE_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/held_guest.h"

/* Check the form and the limits of `facts`. Returns 0, or a code with the reason in `reply`. */
[[nodiscard]] uint32_t guest_facts_check(const struct guest_facts *facts, struct reply *reply);
/* Make copies of `xml` and `facts` the newest version of `r`, which is held from now on. */
void guest_add_version(struct cluster *c, struct resource_record *r, const char *xml,
                       const struct guest_facts *facts, const char *by);
/* Record that `node` has the definition of the held guest `r` that counts; 0: no node has. */
void guest_set_defined_on(struct cluster *c, struct resource_record *r, uint32_t node);
/* Make a copy of `xml` the `storage` of the held guest `r`. */
void guest_set_storage(struct cluster *c, struct resource_record *r, const char *xml);
/* Begin or end the release of `r`. To end one, `r` may be any resource. */
void guest_set_released(struct cluster *c, struct resource_record *r, bool is_released);
/* Take the definition of `r`, which may be any resource, from a node whose id goes out of use. */
void guest_forget_node(struct cluster *c, struct resource_record *r, uint32_t node);
void held_guest_free(struct held_guest *h); /* NULL is fine. */

uint64_t held_guest_digest(struct held_guest *h);
/* Get a copy of `h` without XML, which borrows everything else. */
struct held_guest held_guest_without_xml(const struct held_guest *h);
void held_guest_write(const struct held_guest *h, struct field_writer *w); /* NULL is fine. */
void held_guest_read(struct field_reader *reader, struct resource_record *r);

#endif
