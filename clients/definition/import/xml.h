/* Reads the XML of a CIB, and remembers which of its parts were read, so that the report can name
 * all others. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_IMPORT_XML_H
#define HOLDFAST_CLIENTS_DEFINITION_IMPORT_XML_H

#include "base/format/xml.h"
#include "clients/definition/import/import.h"

/* The importer's annotations on one XML element of the CIB. */
struct xml_notes {
    bool is_read, has_fate;
    enum fate fate;
    const char *remarks, *class_name;
    struct cib_resource *resource;
};

/* Get the root element, or NULL with `error` filled. A document that declares or needs entities is
 * refused. */
struct xml *xml_load(struct arena *a, const char *text, size_t len, struct import_error *error);

/* These functions mark the returned XML as read, so it is not reported. `e` may be NULL. */

/* Get the value of an attribute, or `fallback`. */
const char *xml_value(struct xml *e, const char *name, const char *fallback);
struct xml *xml_child(struct xml *e, const char *name);
/* Find the first element with the tag `name`, among `e` and its later siblings. */
struct xml *xml_find_sibling(struct xml *e, const char *name);

/* NOLINTBEGIN(bugprone-macro-parentheses): `e` is declared. */
#define XML_EACH(e, parent, name) \
    for (struct xml *e = xml_child(parent, name); e != NULL; e = xml_find_sibling(e->next, name))
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
