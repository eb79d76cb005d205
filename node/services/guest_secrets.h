/* The secrets in a guest's XML. They are what libvirt prints only with VIR_DOMAIN_XML_SECURE: the
 * attribute `passwd` of a display, and the cookies of a network disk. They are found in the text,
 * so that the rest of it stays as its author wrote it. Comments are searched, too. Pure. */
#ifndef HOLDFAST_NODE_SERVICES_GUEST_SECRETS_H
#define HOLDFAST_NODE_SERVICES_GUEST_SECRETS_H

#include "base/value.h"

struct guest_secret {
    const char *name;  /* Such as "vnc password". Tells it from the guest's other secrets. */
    const char *value; /* As written, with its entities. */
    size_t begin, end; /* Byte offsets. They include the quotes of an attribute. */
    bool is_attribute;
    struct guest_secret *next;
};

/* All results are in the arena. */
struct guest_secret *guest_secrets_find(const char *xml, struct arena *a); /* NULL: none. */
const char *guest_secrets_mask(const char *xml, struct arena *a);
/* Replace each mask in `xml` by the secret that `former` has in its place. If there is none, or it
 * is not clear which, return NULL with the reason in *ret_fault. */
const char *guest_secrets_restore(const char *xml, const char *former, struct arena *a,
                                  const char **ret_fault);

#endif
