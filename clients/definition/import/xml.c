#include "clients/definition/import/xml.h"

static const struct xml_options options = {
    .depth_max = 40,
    .elements_max = 500000,
    .attributes_max = 100,
    .value_bytes_max = 32000,
    .doctype_refusal = "the file has a DOCTYPE, which can define entities. A CIB needs none",
};

static const char *describe_error(const struct xml *document, const struct xml_error *error)
{
    enum XML_Error code = error->code;

    if (error->refusal != NULL)
        return error->refusal;
    if (error->elements == 0 && code == XML_ERROR_NO_ELEMENTS)
        return "this is not a CIB: the file is empty";
    if (error->elements == 0 && (code == XML_ERROR_SYNTAX || code == XML_ERROR_INVALID_TOKEN))
        return "this is not a CIB: the file does not begin with XML";
    if (error->open != document &&
        (code == XML_ERROR_NO_ELEMENTS || code == XML_ERROR_UNCLOSED_TOKEN))
        return arena_printf(document->arena,
                            "the file is truncated: <%.60s> of line %u is not closed",
                            error->open->name, error->open->line);
    return arena_printf(document->arena, "invalid XML: %s%s", XML_ErrorString(code),
                        code == XML_ERROR_INVALID_TOKEN ? "; check quotes, & and the encoding"
                                                        : "");
}

static void attach_import_notes(struct xml *e)
{
    e->notes = arena_alloc(e->arena, sizeof *e->notes);
    xml_value(e, "id", NULL); /* An id is never reported as unknown. */
    for (struct xml *child = e->children; child != NULL; child = child->next)
        attach_import_notes(child);
}

struct xml *xml_load(struct arena *a, const char *text, size_t len, struct import_error *error)
{
    struct xml *document = xml_new("", a);
    struct xml_error fault;

    if (!xml_parse_into(document, text, len, &options, &fault)) {
        error->line = fault.line;
        error->cause = describe_error(document, &fault);
        return NULL;
    }
    attach_import_notes(document);
    return document->children;
}

const char *xml_value(struct xml *e, const char *name, const char *fallback)
{
    for (struct xml_attribute *at = e != NULL ? e->attributes : NULL; at != NULL; at = at->next)
        if (strcmp(at->name, name) == 0) {
            at->is_read = true;
            return at->value;
        }
    return fallback;
}

struct xml *xml_find_sibling(struct xml *e, const char *name)
{
    while (e != NULL && strcmp(e->name, name) != 0)
        e = e->next;
    if (e != NULL)
        e->notes->is_read = true;
    return e;
}

struct xml *xml_child(struct xml *e, const char *name)
{
    return xml_find_sibling(e != NULL ? e->children : NULL, name);
}
