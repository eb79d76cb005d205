#include "base/format/xml.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "base/bytes.h"

enum { DEPTH_MAX = 256 }; /* XML nesting limit; libvirt nests up to 200 backing files. */

struct xml *xml_new(const char *name, struct arena *a)
{
    struct xml *e = arena_alloc(a, sizeof *e);

    *e = (struct xml){.arena = a, .name = name, .text = "", .id = ""};
    return e;
}

static struct xml **find_child_list_end(struct xml *parent)
{
    struct xml **last = &parent->children;

    while (*last != NULL)
        last = &(*last)->next;
    return last;
}

struct xml *xml_add(struct xml *parent, const char *name)
{
    struct xml **last = find_child_list_end(parent);

    *last = xml_new(name, parent->arena);
    (*last)->parent = parent;
    return *last;
}

void xml_set_attribute(struct xml *e, const char *name, const char *value)
{
    struct xml_attribute **at = &e->attributes;

    while (*at != NULL && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    if (*at == NULL)
        *at = arena_alloc(e->arena, sizeof **at);
    (*at)->name = name;
    (*at)->value = value;
}

struct xml *xml_copy(struct xml *parent, const struct xml *e)
{
    struct xml *copy;

    if (e == NULL)
        return NULL;
    copy = parent != NULL ? xml_add(parent, e->name) : xml_new(e->name, e->arena);
    copy->text = e->text;
    for (const struct xml_attribute *at = e->attributes; at != NULL; at = at->next)
        xml_set_attribute(copy, at->name, at->value);
    for (const struct xml *child = e->children; child != NULL; child = child->next)
        xml_copy(copy, child);
    return copy;
}

void xml_remove(struct xml *e)
{
    if (e != NULL && e->parent->children != NULL)
        LL_DELETE(e->parent->children, e);
}

void xml_remove_all(struct xml *parent, const char *name)
{
    for (struct xml *e = xml_find(parent, name); e != NULL; e = xml_next(e))
        xml_remove(e);
}

/* ------------------------------------------------------------------- reading */

static struct xml *find_sibling_by_name(struct xml *e, const char *name, size_t len)
{
    while (e != NULL && (strncmp(e->name, name, len) != 0 || e->name[len] != '\0'))
        e = e->next;
    return e;
}

struct xml *xml_find(const struct xml *e, const char *path)
{
    size_t len = strcspn(path, "/");
    struct xml *child = e != NULL ? find_sibling_by_name(e->children, path, len) : NULL;

    return path[len] == '\0' ? child : xml_find(child, path + len + 1);
}

struct xml *xml_next(const struct xml *e)
{
    return e != NULL ? find_sibling_by_name(e->next, e->name, strlen(e->name)) : NULL;
}

const char *xml_get(const struct xml *e, const char *name)
{
    for (const struct xml_attribute *at = e != NULL ? e->attributes : NULL; at != NULL;
         at = at->next)
        if (strcmp(at->name, name) == 0)
            return at->value;
    return "";
}

const char *xml_text(const struct xml *e)
{
    return e != NULL ? e->text : "";
}

bool xml_is(const struct xml *e, const char *name, const char *value)
{
    return strcmp(xml_get(e, name), value) == 0;
}

/* ------------------------------------------------------------------- parsing */

struct parse {
    XML_Parser parser;
    const struct xml_options *options;
    struct xml *open;
    struct xml **next; /* Where the next element is linked. */
    struct bytes text; /* Character data read since the last tag. */
    unsigned depth, elements;
    size_t tag_offset;
    const char *refusal;
};

/* expat 2.9 has new functions for the position, and deprecates the old ones. */
#if XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION < 9
#define XML_GetCurrentLineNumber64 XML_GetCurrentLineNumber
#define XML_GetCurrentByteIndex64 XML_GetCurrentByteIndex
#define XML_GetCurrentByteCount64 XML_GetCurrentByteCount
#endif

static unsigned current_line(const struct parse *p)
{
    return (unsigned)XML_GetCurrentLineNumber64(p->parser);
}

static size_t current_offset(const struct parse *p)
{
    int64_t at = XML_GetCurrentByteIndex64(p->parser);

    return at > 0 ? (size_t)at : 0;
}

static void abort_parsing(struct parse *p, const char *cause)
{
    p->refusal = cause;
    XML_StopParser(p->parser, XML_FALSE);
}

static void abort_if_over_limit(struct parse *p, size_t count, unsigned max, const char *fault,
                                const char *unit)
{
    if (max != 0 && count > max)
        abort_parsing(p, arena_printf(p->open->arena, "%s over %u %s", fault, max, unit));
}

static const char *copy_limited_string(struct parse *p, const char *text)
{
    size_t len = strlen(text);

    abort_if_over_limit(p, len, p->options->value_bytes_max, "a value is too large:", "bytes");
    return arena_strndup(p->open->arena, text, len);
}

static void on_start_tag(void *data, const char *name, const char **pairs)
{
    struct parse *p = data;
    struct xml *e = xml_new(copy_limited_string(p, name), p->open->arena);
    size_t count = 0;

    for (struct xml_attribute **at = &e->attributes; *pairs != NULL; pairs += 2, count++) {
        *at = arena_alloc(e->arena, sizeof **at);
        (*at)->name = copy_limited_string(p, pairs[0]);
        (*at)->value = copy_limited_string(p, pairs[1]);
        at = &(*at)->next;
    }
    e->id = xml_get(e, "id");
    e->line = current_line(p);
    e->parent = p->open;
    p->open = *p->next = e;
    p->next = &e->children;
    p->tag_offset = e->begin = current_offset(p);
    bytes_clear(&p->text);
    abort_if_over_limit(p, ++p->depth, p->options->depth_max, "the XML is too deep:", "levels");
    abort_if_over_limit(p, ++p->elements, p->options->elements_max,
                        "the XML is too large:", "elements");
    abort_if_over_limit(p, count, p->options->attributes_max, "an element has", "attributes");
}

static void on_end_tag(void *data, const char *)
{
    struct parse *p = data;
    struct xml *e = p->open;

    bytes_append(&p->text, "", 1);
    const char *text = (const char *)p->text.data;

    if (text[p->options->keeps_white_space ? 0 : strspn(text, " \t\r\n")] != '\0')
        e->text = arena_strdup(e->arena, text);
    bytes_clear(&p->text);
    e->is_closed = true;
    e->end = current_offset(p) + (size_t)XML_GetCurrentByteCount64(p->parser);
    p->open = e->parent;
    p->next = &e->next;
    p->depth--;
}

static void on_characters(void *data, const char *text, int len)
{
    bytes_append(&((struct parse *)data)->text, text, (size_t)len);
}

/* Refuse a DTD: with an external one, expat would silently skip unknown entities in values. */
static void on_doctype(void *data, const char *, const char *system_id, const char *public_id,
                       int has_subset)
{
    struct parse *p = data;

    if (system_id != NULL || public_id != NULL || has_subset)
        abort_parsing(p, p->options->doctype_refusal);
}

bool xml_parse_into(struct xml *parent, const char *text, size_t len,
                    const struct xml_options *options, struct xml_error *ret_error)
{
    struct parse p = {.parser = XML_ParserCreate(options->encoding),
                      .options = options,
                      .open = parent,
                      .next = find_child_list_end(parent)};

    if (p.parser == NULL)
        abort(); /* Out of memory: see base/memory.h. */
    XML_SetUserData(p.parser, &p);
    XML_SetElementHandler(p.parser, on_start_tag, on_end_tag);
    XML_SetCharacterDataHandler(p.parser, on_characters);
    if (options->doctype_refusal != NULL)
        XML_SetStartDoctypeDeclHandler(p.parser, on_doctype);
    bool ok = XML_Parse(p.parser, text, (int)len, XML_TRUE) == XML_STATUS_OK;
    if (!ok)
        *ret_error = (struct xml_error){.code = XML_GetErrorCode(p.parser),
                                        .refusal = p.refusal,
                                        .line = current_line(&p),
                                        .elements = p.elements,
                                        .offset = MIN(current_offset(&p), len),
                                        .tag_offset = p.tag_offset,
                                        .open = p.open};
    XML_ParserFree(p.parser);
    bytes_release(&p.text);
    return ok;
}

struct xml *xml_parse(const char *text, struct arena *a, const char **ret_error)
{
    static const struct xml_options options = {.depth_max = DEPTH_MAX};
    struct xml *document = xml_new("", a);
    struct xml_error error;

    if (xml_parse_into(document, text, strlen(text), &options, &error))
        return document->children;
    if (ret_error != NULL)
        *ret_error = arena_printf(a, "line %u: %s", error.line, XML_ErrorString(error.code));
    return NULL;
}

/* ------------------------------------------------------------------ printing */

static void print_escaped(struct bytes *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (strchr("<>&'\t\r\n", *text) != NULL)
            bytes_printf(out, "&#%d;", *text);
        else
            bytes_append(out, text, 1);
    }
}

/* Get the attribute that follows `name` in alphabetical order; NULL: none. */
static const struct xml_attribute *find_next_sorted_attribute(const struct xml *e, const char *name)
{
    const struct xml_attribute *found = NULL;

    for (const struct xml_attribute *at = e->attributes; at != NULL; at = at->next)
        if (strcmp(at->name, name) > 0 && (found == NULL || strcmp(at->name, found->name) < 0))
            found = at;
    return found;
}

static void print_element(struct bytes *out, const struct xml *e, int indent)
{
    bytes_printf(out, "%*s<%s", indent, "", e->name);
    for (const struct xml_attribute *at = find_next_sorted_attribute(e, ""); at != NULL;
         at = find_next_sorted_attribute(e, at->name)) {
        bytes_printf(out, " %s='", at->name);
        print_escaped(out, at->value);
        bytes_printf(out, "'");
    }
    if (e->children == NULL && e->text[0] == '\0') {
        bytes_printf(out, "/>\n");
        return;
    }
    bytes_printf(out, ">%s", e->children != NULL ? "\n" : "");
    for (const struct xml *child = e->children; child != NULL; child = child->next)
        print_element(out, child, indent + 2);
    print_escaped(out, e->text);
    bytes_printf(out, "%*s</%s>\n", e->text[0] == '\0' ? indent : 0, "", e->name);
}

const char *xml_print(const struct xml *e)
{
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;

    if (e == NULL)
        return "";
    print_element(&out, e, 0);
    return arena_strndup(e->arena, (const char *)out.data, out.len);
}
