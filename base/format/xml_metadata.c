#include "base/format/xml_metadata.h"

#include <sys/param.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/text.h"

enum { RESTARTS_MAX = 2000 };

/* The start tags at which parsing can resume after a syntax error. */
static const struct tag {
    const char *opening;
    unsigned ancestors;
    bool fits_parameter; /* The element is a child of the unclosed <parameter>, if any. */
} tags[] = {
    {"<resource-agent", 0, false}, {"<version", 1, true},     {"<shortdesc", 1, true},
    {"<longdesc", 1, true},        {"<parameter ", 2, false}, {"<action ", 2, false},
    {"<content", 3, true},         {"<deprecated", 3, true},
};

struct restart {
    const struct tag *tag; /* NULL: no known start tag follows. */
    size_t offset;
    bool follows_parameter; /* The text skipped after the syntax error has a </parameter>. */
};

static bool begins_with(const char *text, size_t len, const char *prefix)
{
    return len >= strlen(prefix) && memcmp(text, prefix, strlen(prefix)) == 0;
}

static bool text_begins_with_entity(const char *text, size_t len)
{
    static const char *const known[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;", "&#"};

    for (unsigned i = 0; i < COUNT(known); i++)
        if (begins_with(text, len, known[i]))
            return true;
    return false;
}

/* Escape each bare "&", and each "<" that cannot begin a tag. Make control characters spaces, and
 * take bytes that are not UTF-8 for Latin-1. */
static void repair_malformed_xml(const char *xml, size_t len, struct bytes *out)
{
    for (size_t at = 0, step; at < len; at += MAX(step, 1)) {
        uint32_t code = 0;
        char encoded[4];

        step = utf8_decode(xml + at, len - at, &code);
        if (step == 0)
            code = (unsigned char)xml[at];
        if ((code == '&' && !text_begins_with_entity(xml + at, len - at)) ||
            (code == '<' && at + 1 < len && strchr(" =$0123456789", xml[at + 1]) != NULL))
            bytes_printf(out, "&#%u;", code);
        else
            bytes_append(out, encoded, utf8_encode_one(MAX(code, ' '), encoded));
    }
}

static struct restart find_resume_tag(const char *xml, size_t len, size_t at)
{
    bool follows_parameter = false;

    for (; at < len; at++) {
        const char *end = NULL;

        if (begins_with(xml + at, len - at, "<!--"))
            end = memmem(xml + at, len - at, "-->", strlen("-->"));
        at = end != NULL ? (size_t)(end - xml) : at;
        follows_parameter |= begins_with(xml + at, len - at, "</parameter");
        for (unsigned i = 0; xml[at] == '<' && i < COUNT(tags); i++)
            if (begins_with(xml + at, len - at, tags[i].opening))
                return (struct restart){&tags[i], at, follows_parameter};
    }
    return (struct restart){.offset = len};
}

/* Get the parent of the element at which parsing resumes. The error was inside `open`. */
static struct xml *find_parent_for_resume_tag(struct restart r, struct xml *document,
                                              struct xml *open)
{
    struct xml *parameter = NULL, *parent = document;

    for (; open != NULL; open = open->parent)
        if (strcmp(open->name, "parameter") == 0 && !xml_is(open, "name", ""))
            parameter = open;
    if (parameter != NULL && r.tag->fits_parameter && !r.follows_parameter)
        return parameter;
    for (unsigned i = 0; i < r.tag->ancestors; i++)
        parent = xml_add(parent, "");
    return parent;
}

/* Add each NAME="VALUE" in `text` to `e` as an attribute. xml_get() finds the first
 * duplicate. */
static void salvage_attributes(struct xml *e, const char *text, size_t len)
{
    const char *copy = arena_strndup(e->arena, text, len);

    for (const char *name = copy + len; name > copy; name--) {
        const char *equals = name[-1] == ' ' ? name + strcspn(name, " =") : "";
        bool is_quoted = equals[0] == '=' && (equals[1] == '"' || equals[1] == '\'');
        const char *end = is_quoted ? strchr(equals + 2, equals[1]) : NULL;

        if (end == NULL)
            continue;
        struct xml_attribute *added = arena_alloc(e->arena, sizeof *added);

        added->name = arena_strndup(e->arena, name, (size_t)(equals - name));
        added->value = arena_strndup(e->arena, equals + 2, (size_t)(end - equals - 2));
        added->next = e->attributes;
        e->attributes = added;
    }
}

static bool parse_skipping_errors(struct xml *document, const char *xml, size_t len,
                                  struct xml_metadata_options options)
{
    const struct xml_options utf8 = {
        .depth_max = options.depth_max, .encoding = "UTF-8", .keeps_white_space = true};
    struct restart r = find_resume_tag(xml, len, 0), next;
    struct xml_error error = {.open = document};
    unsigned restarts = 0;

    for (; r.tag != NULL && restarts < RESTARTS_MAX; restarts++, r = next) {
        struct xml *parent = find_parent_for_resume_tag(r, document, error.open);
        const char *name = r.tag->opening + 1;

        if (xml_parse_into(parent, xml + r.offset, len - r.offset, &utf8, &error))
            break;
        /* To recover a malformed start tag's attributes, resume parsing before the error. */
        size_t from =
            r.offset + (options.salvages_tags ? error.tag_offset + 1 : MAX(error.offset, 1));

        next = find_resume_tag(xml, len, from);
        /* Always create the root element, even if its start tag is malformed. */
        if (error.elements == 0 && (options.salvages_tags || parent == document))
            error.open = xml_add(parent, arena_strndup(parent->arena, name, strcspn(name, " ")));
        if (options.salvages_tags)
            salvage_attributes(error.elements == 0 ? error.open : xml_add(error.open, ""),
                               xml + from, next.offset - from);
    }
    return restarts < RESTARTS_MAX;
}

bool xml_parse_metadata(struct xml *document, const char *text, size_t len,
                        struct xml_metadata_options options)
{
    const struct xml_options strict = {.depth_max = options.depth_max, .keeps_white_space = true};
    [[gnu::cleanup(bytes_release)]] struct bytes repaired = BYTES_INIT;
    struct xml_error error;

    /* XML allows no blank line before its declaration, but agents print one. */
    for (; len > 0 && (unsigned char)*text <= ' '; len--)
        text++;
    if (xml_parse_into(document, text, len, &strict, &error))
        return true;
    document->children = NULL;
    repair_malformed_xml(text, len, &repaired);
    return parse_skipping_errors(document, (const char *)repaired.data, repaired.len, options);
}
