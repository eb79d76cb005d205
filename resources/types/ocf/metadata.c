/* Parses the XML of an agent: metadata_parse() of metadata.h. Agents keep to the schema only
 * loosely, so unknown elements and unreadable values are passed over. Pacemaker also reads XML that
 * is not well-formed. Such text is repaired, and expat starts again after each remaining error. */
#include "resources/types/ocf/metadata.h"

#include <expat.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/text.h"
#include "resources/schema/describe.h"
#include "resources/types/ocf/given_agents.h"

enum { DESCRIPTION_BYTES_MAX = 200, DEFAULT_BYTES_MAX = 1024, RESTARTS_MAX = 2000 };

struct reader {
    struct metadata *m;
    struct arena *a;
    unsigned depth;
    bool is_agent, too_many;
    struct type_property *parameter; /* The one that is being read; NULL: none. */
    struct bytes text;               /* The characters since the last start tag. */
    bool is_english;                 /* The language of the last start tag. */
};

const char *action_name(enum action action)
{
    static const char *const names[ACTION_COUNT] = {
        [ACTION_START] = "start",     [ACTION_STOP] = "stop",
        [ACTION_MONITOR] = "monitor", [ACTION_VALIDATE] = "validate-all",
        [ACTION_PROMOTE] = "promote", [ACTION_DEMOTE] = "demote",
        [ACTION_NOTIFY] = "notify",
    };

    return names[action];
}

/* Get the value of an attribute; "" if it is missing. */
static const char *attribute(const char **pairs, const char *name)
{
    for (; pairs[0] != NULL; pairs += 2)
        if (strcmp(pairs[0], name) == 0)
            return pairs[1];
    return "";
}

static bool is_true(const char *text)
{
    return strcmp(text, "1") == 0 || name_equal(text, "true") || name_equal(text, "yes");
}

/* Make one line of `text`, of at most `bytes_max` bytes, cut between characters. */
static const char *one_line(const char *text, size_t len, size_t bytes_max, struct arena *a)
{
    char *line = arena_alloc(a, (len < bytes_max ? len : bytes_max) + 1);
    size_t n = 0;

    for (size_t i = 0; i < len && n < bytes_max; i++) {
        if ((unsigned char)text[i] > ' ')
            line[n++] = text[i];
        else if (n > 0 && line[n - 1] != ' ')
            line[n++] = ' ';
    }
    while (n > 0 && (line[n - 1] == ' ' || !utf8_is_valid(line, n)))
        line[--n] = '\0';
    return line;
}

uint32_t metadata_time_ms(const char *text)
{
    static const struct measure_word units[] = {
        {"", 1000},   {"s", 1000},    {"sec", 1000},  {"ms", 1},       {"msec", 1},
        {"m", 60000}, {"min", 60000}, {"h", 3600000}, {"hr", 3600000}, {"d", 86400000},
    };
    char *unit;
    uint64_t number = strtoull(text, &unit, 10);

    unit += strspn(unit, " ");
    for (unsigned i = 0; i < COUNT(units); i++)
        if (name_equal(unit, units[i].word) && number <= UINT32_MAX / units[i].number)
            return (uint32_t)number * units[i].number;
    return 0;
}

static void begin_parameter(struct reader *r, const char **pairs)
{
    const char *name = attribute(pairs, "name");
    struct metadata *m = r->m;

    r->parameter = NULL;
    if (!name_is_valid(name) || strchr(name, '=') != NULL)
        return;
    for (unsigned i = 0; i < m->parameter_count; i++)
        if (name_equal(m->parameters[i].name, name))
            return;
    r->too_many = m->parameter_count == METADATA_PARAMETERS_MAX;
    if (r->too_many)
        return;
    r->parameter = &m->parameters[m->parameter_count++];
    *r->parameter = (struct type_property){
        .name = arena_printf(r->a, "%s", name),
        .kind = TYPE_SZ,
        .required = is_true(attribute(pairs, "required")),
        .secret = is_true(attribute(pairs, "private")) || given_name_suggests_secret(name),
        .default_text = "",
        .description = "",
    };
}

static void read_content(struct reader *r, const char **pairs)
{
    const char *preset = attribute(pairs, "default");

    r->parameter->default_text = one_line(preset, strlen(preset), DEFAULT_BYTES_MAX, r->a);
    /* Some agents call a parameter required, and yet fill in their default for it. */
    if (r->parameter->default_text[0] != '\0')
        r->parameter->required = false;
    if (strcmp(attribute(pairs, "type"), "password") == 0)
        r->parameter->secret = true;
}

static void read_action(struct metadata *m, const char **pairs)
{
    uint32_t ms = metadata_time_ms(attribute(pairs, "timeout"));

    for (unsigned i = 0; i < ACTION_COUNT; i++) {
        if (strcmp(attribute(pairs, "name"), action_name((enum action)i)) != 0)
            continue;
        m->has[i] = true;
        if (ms > m->timeout_ms[i])
            m->timeout_ms[i] = ms;
    }
}

static void on_start(void *data, const char *tag, const char **pairs)
{
    struct reader *r = data;
    const char *language = attribute(pairs, "lang");

    r->depth++;
    bytes_clear(&r->text);
    r->is_english = language[0] == '\0' || strncasecmp(language, "en", 2) == 0;
    if (r->depth == 1)
        r->is_agent = strcmp(tag, "resource-agent") == 0;
    else if (r->depth == 3 && strcmp(tag, "parameter") == 0 && !r->too_many)
        begin_parameter(r, pairs);
    else if (r->depth == 3 && strcmp(tag, "action") == 0)
        read_action(r->m, pairs);
    else if (r->depth == 4 && r->parameter != NULL && strcmp(tag, "content") == 0)
        read_content(r, pairs);
    else if (r->depth == 4 && r->parameter != NULL && strcmp(tag, "deprecated") == 0)
        r->parameter->required = false;
}

static void on_text(void *data, const char *text, int len)
{
    struct reader *r = data;

    bytes_append(&r->text, text, (size_t)len);
}

static const char *text_read(const struct reader *r)
{
    return one_line((const char *)r->text.data, r->text.len, DESCRIPTION_BYTES_MAX, r->a);
}

/* Prefer the short description in English; failing that, take the first of any kind. */
static void read_description(const struct reader *r, const char *tag, const char **description)
{
    bool is_short = strcmp(tag, "shortdesc") == 0;

    if (!is_short && strcmp(tag, "longdesc") != 0)
        return;
    const char *text = text_read(r);
    if ((*description)[0] == '\0' || (is_short && r->is_english && text[0] != '\0'))
        *description = text;
}

static void on_end(void *data, const char *tag)
{
    struct reader *r = data;

    if (r->depth == 2 && strcmp(tag, "version") == 0)
        r->m->follows_1_1 = strverscmp(text_read(r), "1.1") >= 0;
    else if (r->depth == 2)
        read_description(r, tag, &r->m->description);
    else if (r->depth == 3)
        r->parameter = NULL;
    else if (r->depth == 4 && r->parameter != NULL)
        read_description(r, tag, &r->parameter->description);
    r->depth--;
}

/* Read `xml` up to its first error, and return whether there is none. `encoding` overrides the
 * declared one, unless it is NULL. `*ret_read` is the error's offset. */
static bool parse(struct reader *r, const char *xml, size_t len, const char *encoding,
                  size_t *ret_read)
{
    XML_Parser parser = XML_ParserCreate(encoding);

    if (parser == NULL)
        abort(); /* No memory is left. */
    XML_SetUserData(parser, r);
    XML_SetElementHandler(parser, on_start, on_end);
    XML_SetCharacterDataHandler(parser, on_text);
    bool is_whole = XML_Parse(parser, xml, (int)len, XML_TRUE) == XML_STATUS_OK;
    XML_Index at = XML_GetCurrentByteIndex(parser);
    *ret_read = at > 0 ? MIN((size_t)at, len) : 0;
    XML_ParserFree(parser);
    return is_whole;
}

/* ------------------------------------------------------------------ loose XML */

static bool begins_with(const char *text, size_t len, const char *prefix)
{
    return len >= strlen(prefix) && memcmp(text, prefix, strlen(prefix)) == 0;
}

static bool begins_reference(const char *text, size_t len)
{
    static const char *const known[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;", "&#"};

    for (unsigned i = 0; i < COUNT(known); i++)
        if (begins_with(text, len, known[i]))
            return true;
    return false;
}

/* Escape each bare "&", and each "<" that cannot begin a tag. Make control characters blanks, and
 * take bytes that are not UTF-8 for Latin-1. */
static void repair(const char *xml, size_t len, struct bytes *out)
{
    for (size_t at = 0, step; at < len; at += MAX(step, 1)) {
        uint32_t code = 0;
        char encoded[4];

        step = utf8_decode(xml + at, len - at, &code);
        if (step == 0)
            code = (unsigned char)xml[at];
        if ((code == '&' && !begins_reference(xml + at, len - at)) ||
            (code == '<' && at + 1 < len && strchr(" =$0123456789", xml[at + 1]) != NULL))
            bytes_printf(out, "&#%u;", code);
        else
            bytes_append(out, encoded, utf8_encode_one(MAX(code, ' '), encoded));
    }
}

/* Get the offset of the next tag from `at` that matters, and set the reader's depth to that of its
 * parent. Returns `len` if there is none. */
static size_t find_restart(struct reader *r, const char *xml, size_t len, size_t at)
{
    static const struct {
        const char *tag;
        unsigned depth, depth_in_parameter;
    } tags[] = {
        {"<resource-agent", 0, 0}, {"<version", 1, 3}, {"<shortdesc", 1, 3}, {"<longdesc", 1, 3},
        {"<parameter ", 2, 2},     {"<action ", 2, 2}, {"<content", 3, 3},   {"<deprecated", 3, 3},
    };

    for (; at < len; at++) {
        const char *end = NULL;

        if (begins_with(xml + at, len - at, "<!--"))
            end = memmem(xml + at, len - at, "-->", strlen("-->"));
        at = end != NULL ? (size_t)(end - xml) : at;
        if (begins_with(xml + at, len - at, "</parameter"))
            r->parameter = NULL;
        for (unsigned i = 0; i < COUNT(tags); i++) {
            if (begins_with(xml + at, len - at, tags[i].tag)) {
                r->depth = r->parameter != NULL ? tags[i].depth_in_parameter : tags[i].depth;
                return at;
            }
        }
    }
    return len;
}

/* Returns false if there are too many errors. */
static bool parse_loosely(struct reader *r, const char *given, size_t given_len)
{
    struct bytes repaired = BYTES_INIT;
    unsigned restarts = 0;

    repair(given, given_len, &repaired);
    const char *xml = (const char *)repaired.data;
    size_t len = repaired.len, at = find_restart(r, xml, len, 0), read;

    for (; at < len && restarts < RESTARTS_MAX; restarts++) {
        /* The element counts even if its attributes cannot be read. */
        r->is_agent |= r->depth == 0;
        if (parse(r, xml + at, len - at, "UTF-8", &read))
            break;
        at = find_restart(r, xml, len, at + MAX(read, 1));
    }
    bytes_release(&repaired);
    return restarts < RESTARTS_MAX;
}

const char *metadata_parse(const char *xml, size_t len, struct arena *a, struct metadata *ret)
{
    struct reader r = {.m = ret, .a = a};
    bool is_read = true;
    size_t read;

    *ret = (struct metadata){.description = ""};
    /* XML allows no blank line before its declaration, but agents print one. */
    for (; len > 0 && (unsigned char)*xml <= ' '; len--)
        xml++;
    if (!parse(&r, xml, len, NULL, &read)) {
        *ret = (struct metadata){.description = ""};
        r = (struct reader){.m = ret, .a = a, .text = r.text};
        is_read = parse_loosely(&r, xml, len);
    }
    bytes_release(&r.text);
    ret->is_absent = !r.is_agent;
    if (!r.is_agent)
        return "has no element resource-agent";
    if (!is_read)
        return "is not valid XML, and has too many errors";
    return r.too_many ? arena_printf(a, "has more than %d parameters", METADATA_PARAMETERS_MAX)
                      : NULL;
}
