/* Parses the XML of an agent: metadata_parse() of metadata.h. Agents keep to the schema only
 * loosely, so unknown elements and unreadable values are passed over. */
#include "resources/types/ocf/metadata.h"

#include <expat.h>
#include <stdlib.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/format/xml_line.h"
#include "base/text.h"
#include "resources/schema/describe.h"

enum { DESCRIPTION_BYTES_MAX = 200, DEFAULT_BYTES_MAX = 1024 };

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

/* Read a time such as "20", "20s", "500ms" or "2min"; 0 if it is none. */
static uint32_t time_ms(const char *text)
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

static bool sounds_secret(const char *name)
{
    static const char *const endings[] = {"password", "passwd",     "passphrase", "_pass",
                                          "_pw",      "secret",     "token",      "apikey",
                                          "api_key",  "secret_key", "access_key"};
    size_t len = strlen(name);

    for (unsigned i = 0; i < COUNT(endings); i++)
        if (len >= strlen(endings[i]) && name_equal(name + len - strlen(endings[i]), endings[i]))
            return true;
    return name_equal(name, "pass");
}

static void begin_parameter(struct reader *r, const char **pairs)
{
    const char *name = attribute(pairs, "name");
    struct metadata *m = r->m;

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
        .secret = is_true(attribute(pairs, "private")) || sounds_secret(name),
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
    uint32_t ms = time_ms(attribute(pairs, "timeout"));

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

const char *metadata_parse(const char *xml, size_t len, struct arena *a, struct metadata *ret)
{
    struct reader r = {.m = ret, .a = a};
    XML_Parser parser = XML_ParserCreate(NULL);
    const char *wrong = NULL;

    if (parser == NULL)
        abort(); /* No memory is left. */
    *ret = (struct metadata){.description = ""};
    /* XML allows no blank line before its declaration, but agents print one. */
    for (; len > 0 && (unsigned char)*xml <= ' '; len--)
        xml++;
    XML_SetUserData(parser, &r);
    XML_SetElementHandler(parser, on_start, on_end);
    XML_SetCharacterDataHandler(parser, on_text);
    if (XML_Parse(parser, xml, (int)len, XML_TRUE) != XML_STATUS_OK)
        wrong = arena_printf(a, "is not valid XML: %s in line %llu",
                             XML_ErrorString(XML_GetErrorCode(parser)), xml_line(parser));
    else if (!r.is_agent)
        wrong = "has no element resource-agent";
    else if (r.too_many)
        wrong = arena_printf(a, "has more than %d parameters", METADATA_PARAMETERS_MAX);
    XML_ParserFree(parser);
    bytes_release(&r.text);
    return wrong;
}
