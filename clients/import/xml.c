#include "clients/import/xml.h"

#include <stdlib.h>

#include "base/format/xml_line.h"

enum { DEPTH_MAX = 40, ELEMENTS_MAX = 500000, ATTRIBUTES_MAX = 100, VALUE_BYTES_MAX = 32000 };

struct parsing {
    XML_Parser parser;
    struct arena *arena;
    struct xml *open;
    unsigned depth, count;
    const char *refusal;
};

static void refuse(struct parsing *p, const char *cause)
{
    p->refusal = cause;
    XML_StopParser(p->parser, XML_FALSE);
}

static const char *copy(struct parsing *p, const char *text)
{
    size_t len = strlen(text);

    if (len > VALUE_BYTES_MAX)
        refuse(p, arena_printf(p->arena, "a value is too large: over %d bytes", VALUE_BYTES_MAX));
    return arena_strndup(p->arena, text, len);
}

static void on_start(void *data, const char *name, const char **pairs)
{
    struct parsing *p = data;
    struct xml *e = arena_alloc(p->arena, sizeof *e);
    unsigned count = (unsigned)XML_GetSpecifiedAttributeCount(p->parser) / 2;

    *e = (struct xml){.name = copy(p, name),
                      .line = (unsigned)xml_line(p->parser),
                      .attributes = arena_alloc(p->arena, count * sizeof *e->attributes),
                      .attribute_count = count,
                      .parent = p->open};
    for (size_t i = 0; i < count; i++)
        e->attributes[i] = (struct xml_attribute){.name = copy(p, pairs[2 * i]),
                                                  .value = copy(p, pairs[2 * i + 1])};
    e->id = xml_value(e, "id", "");
    *(p->open->last != NULL ? &p->open->last->next : &p->open->first) = e;
    p->open->last = e;
    p->open = e;
    if (++p->depth > DEPTH_MAX)
        refuse(p, arena_printf(p->arena, "the XML is too deep: over %d levels", DEPTH_MAX));
    if (++p->count > ELEMENTS_MAX)
        refuse(p, arena_printf(p->arena, "the XML is too large: over %d elements", ELEMENTS_MAX));
    if (count > ATTRIBUTES_MAX)
        refuse(p, arena_printf(p->arena, "an element has over %d attributes", ATTRIBUTES_MAX));
}

static void on_end(void *data, const char *name)
{
    struct parsing *p = data;

    (void)name;
    p->open = p->open->parent;
    p->depth--;
}

/* With an external DTD, expat would silently skip unknown entities in values. */
static void on_doctype(void *data, const char *name, const char *system_id, const char *public_id,
                       int has_subset)
{
    (void)name;
    if (system_id != NULL || public_id != NULL || has_subset)
        refuse(data, "the file has a DOCTYPE, which can define entities. A CIB needs none");
}

static const char *describe_error(struct parsing *p)
{
    enum XML_Error code = XML_GetErrorCode(p->parser);

    if (p->refusal != NULL)
        return p->refusal;
    if (p->count == 0 && code == XML_ERROR_NO_ELEMENTS)
        return "this is not a CIB: the file is empty";
    if (p->count == 0 && (code == XML_ERROR_SYNTAX || code == XML_ERROR_INVALID_TOKEN))
        return "this is not a CIB: the file does not begin with XML";
    if (p->depth > 0 && (code == XML_ERROR_NO_ELEMENTS || code == XML_ERROR_UNCLOSED_TOKEN))
        return arena_printf(p->arena, "the file is truncated: <%.60s> of line %u is not closed",
                            p->open->name, p->open->line);
    return arena_printf(p->arena, "invalid XML: %s%s", XML_ErrorString(code),
                        code == XML_ERROR_INVALID_TOKEN ? "; check quotes, & and the encoding"
                                                        : "");
}

struct xml *xml_load(struct arena *a, const char *text, size_t len, struct import_error *error)
{
    struct xml *document = arena_alloc(a, sizeof *document);
    struct parsing p = {.parser = XML_ParserCreate(NULL), .arena = a, .open = document};

    if (p.parser == NULL)
        abort(); /* Out of memory: see base/memory.h. */
    XML_SetUserData(p.parser, &p);
    XML_SetElementHandler(p.parser, on_start, on_end);
    XML_SetStartDoctypeDeclHandler(p.parser, on_doctype);
    bool ok = XML_Parse(p.parser, text, (int)len, XML_TRUE) == XML_STATUS_OK;
    if (!ok) {
        error->line = (unsigned)xml_line(p.parser);
        error->cause = describe_error(&p);
    }
    XML_ParserFree(p.parser);
    return ok ? document->first : NULL;
}

const char *xml_value(struct xml *e, const char *name, const char *fallback)
{
    for (unsigned i = 0; e != NULL && i < e->attribute_count; i++)
        if (strcmp(e->attributes[i].name, name) == 0) {
            e->attributes[i].is_read = true;
            return e->attributes[i].value;
        }
    return fallback;
}

struct xml *xml_from(struct xml *e, const char *name)
{
    while (e != NULL && strcmp(e->name, name) != 0)
        e = e->next;
    if (e != NULL)
        e->is_read = true;
    return e;
}

struct xml *xml_child(struct xml *e, const char *name)
{
    return xml_from(e != NULL ? e->first : NULL, name);
}
