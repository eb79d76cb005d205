/* A tree of XML elements, read with expat. Comments are dropped, and a namespace prefix is a part
 * of its name. Everything lives in the arena of the tree. Functions that only read take NULL for an
 * element. No I/O. */
#ifndef HOLDFAST_BASE_FORMAT_XML_H
#define HOLDFAST_BASE_FORMAT_XML_H

#include <expat.h>

#include "base/value.h"

struct xml_attribute {
    const char *name, *value;
    struct xml_attribute *next;
    bool is_read; /* Not used by the parser; callers may mark attributes here. */
};

struct xml {
    struct arena *arena;
    const char *name;
    const char *text;                 /* The characters between the last child and the end tag. */
    struct xml_attribute *attributes; /* In the order of the document. */
    struct xml *parent, *children, *next;
    struct xml_notes *notes; /* Not used by the parser; the caller defines this struct. */

    /* The members below are set only in parsed elements. */
    const char *id; /* The attribute `id`; "" if there is none. */
    unsigned line;
    size_t begin, end; /* Byte offsets of its first '<', and after its last '>'. */
    bool is_closed;    /* The end tag was read. */
};

struct xml_options {
    unsigned depth_max, elements_max, attributes_max, value_bytes_max; /* 0: no limit. */
    const char *doctype_refusal; /* The error message for a DOCTYPE with a DTD; NULL: allow DTDs. */
    const char *encoding;        /* Overrides the document's declared encoding, unless NULL. */
    bool keeps_white_space;      /* If false, text that is only white space becomes "". */
};

struct xml_error {
    enum XML_Error code;
    const char *refusal; /* The message if the document violates xml_options; else NULL. */
    unsigned line;
    unsigned elements; /* Number of elements parsed before the error. */
    size_t offset;
    size_t tag_offset; /* Byte offset of the last start tag that was parsed. */
    struct xml *open;  /* The innermost unclosed element, or the `parent` given to the parser. */
};

/* Parse a document, and append its root to `parent`. Returns false and fills `ret_error` if the
 * document is malformed or refused; the elements before the error stay in the tree. */
bool xml_parse_into(struct xml *parent, const char *text, size_t len,
                    const struct xml_options *options, struct xml_error *ret_error);
/* Parse an XML document. If it is malformed, return NULL and set the optional `ret_error`. */
struct xml *xml_parse(const char *text, struct arena *a, const char **ret_error);
/* Format an XML tree canonically: equal trees give equal strings. */
const char *xml_print(const struct xml *e);

/* Get the first element at a path such as "devices/disk"; NULL: none. */
struct xml *xml_find(const struct xml *e, const char *path);
/* Get the next sibling with the same name; NULL: none. */
struct xml *xml_next(const struct xml *e);
/* Get an XML element's attribute or its text content; "" if it is missing. */
const char *xml_get(const struct xml *e, const char *name);
const char *xml_text(const struct xml *e);
bool xml_is(const struct xml *e, const char *name, const char *value);

/* The XML tree borrows names and values, so they must outlive it. */
struct xml *xml_new(const char *name, struct arena *a);
struct xml *xml_add(struct xml *parent, const char *name);
void xml_set_attribute(struct xml *e, const char *name, const char *value);
/* Copy `e`, and append the copy to `parent` unless that is NULL. The copy of NULL is NULL. */
struct xml *xml_copy(struct xml *parent, const struct xml *e);
/* Remove `e`, which may be NULL, from its parent. Its `next` stays valid, so a loop can go on. */
void xml_remove(struct xml *e);
void xml_remove_all(struct xml *parent, const char *name);

#endif
