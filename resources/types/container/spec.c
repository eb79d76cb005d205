#include "resources/types/container/spec.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "resources/driver/secrets.h"
#include "resources/types/container/engine.h"

#define LABEL_RESOURCE "holdfast.resource"
#define LABEL_FOLDER "holdfast.folder"
#define LABEL_DIGEST "holdfast.configuration"
#define CREDENTIALS_TARGET "/run/secrets"
#define INVALID(...) \
    driver_say(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, __VA_ARGS__)

const char *spec_name(struct driver *d)
{
    const char *given = driver_text(d, "ContainerName");
    char *name = arena_printf(&d->call, "holdfast-%s", d->resource);
    bool changed = false;

    if (given[0] != '\0')
        return given;
    for (char *c = name; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && strchr("_.-", *c) == NULL) {
            *c = '_';
            changed = true;
        }
    }
    if (!changed)
        return name;
    /* "a b" and "a+b" must not share a container. */
    return arena_printf(&d->call, "%s-%08" PRIx32, name,
                        (uint32_t)digest_bytes(d->resource, strlen(d->resource)));
}

/* Get the member `key` of `object`; add it with `make` if it is missing or of another kind. */
static json_t *part(json_t *object, const char *key, json_t *(*make)(void))
{
    json_t *found = json_object_get(object, key), *made = make();

    if (found != NULL && json_typeof(found) == json_typeof(made)) {
        json_decref(made);
        return found;
    }
    json_object_set_new(object, key, made);
    return made;
}

static void set_text(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0')
        json_object_set_new(object, key, json_string(text));
}

/* Read the word at `*at` into `word`, and move on. False if a quote is not closed. */
static bool read_word(const char **at, struct bytes *word)
{
    const char *c = *at;
    char quote = '\0';

    for (; *c != '\0' && (quote != '\0' || !isspace((unsigned char)*c)); c++) {
        if (*c == quote)
            quote = '\0';
        else if (quote == '\0' && (*c == '"' || *c == '\''))
            quote = *c;
        else if (*c == '\\' && c[1] != '\0' &&
                 (quote == '\0' || (quote == '"' && strchr("\"\\$`", c[1]) != NULL)))
            bytes_append(word, ++c, 1);
        else
            bytes_append(word, c, 1);
    }
    *at = c;
    return quote == '\0';
}

static enum driver_outcome add_command(struct driver *d, json_t *spec)
{
    struct bytes word = BYTES_INIT;
    bool closed = true;

    for (const char *at = driver_text(d, "Command"); *at != '\0';) {
        if (isspace((unsigned char)*at)) {
            at++;
            continue;
        }
        bytes_clear(&word);
        closed = read_word(&at, &word);
        bytes_append(&word, "", 1);
        json_array_append_new(part(spec, "Cmd", json_array), json_string((char *)word.data));
    }
    bytes_release(&word);
    return closed ? DRIVER_DONE : INVALID("Command has a quote that is not closed");
}

static void add_environment(struct driver *d, json_t *spec)
{
    json_t *all = part(spec, "Env", json_array);

    for (const char **entry = driver_strings(d, "Environment"); *entry != NULL; entry++)
        json_array_append_new(all, json_string(*entry));
    json_array_append_new(all, json_sprintf("HOLDFAST_NODE=%s", d->node));
    json_array_append_new(all, json_sprintf("HOLDFAST_GROUP=%s", d->group));
    json_array_append_new(all, json_sprintf("HOLDFAST_RESOURCE=%s", d->resource));
    json_array_append_new(all, json_sprintf("HOLDFAST_TOKEN=%" PRIu64, d->token));
}

/* The engine gets only the path of the secrets: it keeps what it is told, and shows it. */
static void add_credentials(json_t *spec, json_t *host)
{
    if (driver_credentials() == NULL)
        return;
    json_array_append_new(part(host, "Mounts", json_array),
                          json_pack("{ss ss ss sb}", "Type", "bind", "Source", driver_credentials(),
                                    "Target", CREDENTIALS_TARGET, "ReadOnly", true));
    json_array_append_new(part(spec, "Env", json_array),
                          json_string("CREDENTIALS_DIRECTORY=" CREDENTIALS_TARGET));
}

static enum driver_outcome add_volume(struct driver *d, json_t *host, const char *volume)
{
    size_t len = strcspn(volume, ":");
    const char *source = arena_strndup(&d->call, volume, len);

    if (len == 0 || volume[len] != ':' || volume[len + 1] != '/')
        return INVALID("\"%s\" in Volumes is not SOURCE:TARGET[:OPTIONS] with an absolute TARGET",
                       volume);
    /* The engine would make an empty folder, where shared storage may just not be mounted. */
    if (source[0] == '/' && access(source, F_OK) != 0 && errno == ENOENT)
        return driver_say(DRIVER_NOT_HERE, ERROR_PATH_NOT_FOUND,
                          "%s of Volumes does not exist here; make it, or let the resource depend "
                          "on the file system that has it",
                          source);
    json_array_append_new(part(host, "Binds", json_array), json_string(volume));
    return DRIVER_DONE;
}

/* Cut `text` at its last `mark`, and return what followed; NULL if it has none. */
static char *cut_last(char *text, char mark)
{
    char *at = strrchr(text, mark);

    if (at != NULL)
        *at++ = '\0';
    return at;
}

static bool is_port(const char *text)
{
    char *end;
    unsigned long port = strtoul(text, &end, 10);

    return isdigit((unsigned char)text[0]) && *end == '\0' && port >= 1 && port <= UINT16_MAX;
}

static enum driver_outcome add_port(struct driver *d, json_t *spec, const char *port)
{
    char *address = arena_printf(&d->call, "%s", port);
    const char *protocol = cut_last(address, '/'), *inside = cut_last(address, ':');
    const char *outside = cut_last(address, ':'), *key;
    json_t *bindings = part(json_object_get(spec, "HostConfig"), "PortBindings", json_object);

    if (inside == NULL || !is_port(inside) || !is_port(outside != NULL ? outside : address))
        return INVALID("\"%s\" in Ports is not [ADDRESS:]OUTSIDE:INSIDE[/udp]", port);
    if (address[0] == '[')
        cut_last(++address, ']');
    key = arena_printf(&d->call, "%s/%s", inside, protocol != NULL ? protocol : "tcp");
    part(part(spec, "ExposedPorts", json_object), key, json_object);
    json_array_append_new(part(bindings, key, json_array),
                          json_pack("{ss ss}", "HostIp", outside != NULL ? address : "", "HostPort",
                                    outside != NULL ? outside : address));
    return DRIVER_DONE;
}

/* The engines read keys without regard to case. So an option in another case could undo what
 * add_safeguards() sets. Returns the first such key of `object`, or NULL. */
static const char *miswritten_key(json_t *object)
{
    static const char *const own[] = {"HostConfig", "Labels", "Mounts", "RestartPolicy",
                                      "AutoRemove"};

    for (void *i = json_object_iter(object); i != NULL; i = json_object_iter_next(object, i)) {
        const char *key = json_object_iter_key(i);

        for (size_t k = 0; k < sizeof own / sizeof own[0]; k++)
            if (strcasecmp(key, own[k]) == 0 && strcmp(key, own[k]) != 0)
                return own[k];
    }
    return NULL;
}

static enum driver_outcome check_options(json_t *options)
{
    json_t *host = json_object_get(options, "HostConfig");
    const char *restart = text_of(member_of(host, "RestartPolicy", "Name"));
    const char *key = miswritten_key(options);

    if (key != NULL || (key = miswritten_key(host)) != NULL)
        return INVALID("Options has %s in another case; write it exactly so", key);
    if (restart[0] != '\0' && strcmp(restart, "no") != 0)
        return INVALID("Options has a RestartPolicy, but only the cluster may start the container; "
                       "use the resource's RestartAction");
    if (json_is_true(json_object_get(host, "AutoRemove")))
        return INVALID("Options has AutoRemove, which would lose the exit status; leave it out, "
                       "Holdfast removes the container");
    return DRIVER_DONE;
}

/* Read Options. They are the base to which the other properties are added. */
static enum driver_outcome read_options(struct driver *d, json_t **ret)
{
    const char *text = driver_text(d, "Options");
    json_error_t error;

    *ret = json_loads(text[0] != '\0' ? text : "{}", JSON_REJECT_DUPLICATES, &error);
    if (!json_is_object(*ret))
        return INVALID("Options is no JSON object%s%s", *ret == NULL ? ": " : "",
                       *ret == NULL ? error.text : "");
    return check_options(*ret);
}

static enum driver_outcome add_properties(struct driver *d, json_t *spec)
{
    json_t *host = part(spec, "HostConfig", json_object);
    json_int_t memory_bytes = (json_int_t)driver_number(d, "MemoryLimit") << 20;
    enum driver_outcome outcome = add_command(d, spec);

    set_text(spec, "Image", driver_text(d, "Image"));
    set_text(spec, "User", driver_text(d, "User"));
    set_text(host, "NetworkMode", driver_text(d, "Network"));
    if (memory_bytes != 0)
        json_object_set_new(host, "Memory", json_integer(memory_bytes));
    add_environment(d, spec);
    add_credentials(spec, host);
    for (const char **v = driver_strings(d, "Volumes"); *v != NULL && outcome == DRIVER_DONE; v++)
        outcome = add_volume(d, host, *v);
    for (const char **p = driver_strings(d, "Ports"); *p != NULL && outcome == DRIVER_DONE; p++)
        outcome = add_port(d, spec, *p);
    return outcome;
}

static void add_safeguards(struct driver *d, json_t *spec, const char *permit)
{
    json_t *host = json_object_get(spec, "HostConfig"), *labels = part(spec, "Labels", json_object);
    char *all;

    /* Not in Binds: there an engine makes a source that is missing. */
    json_array_append_new(part(host, "Mounts", json_array),
                          json_pack("{ss ss ss sb}", "Type", "bind", "Source", permit, "Target",
                                    SPEC_PERMIT_TARGET, "ReadOnly", true));
    json_object_set_new(host, "RestartPolicy", json_pack("{ss}", "Name", "no"));
    set_text(labels, LABEL_RESOURCE, d->resource);
    set_text(labels, LABEL_FOLDER, d->dir);
    all = json_dumps(spec, JSON_SORT_KEYS);
    json_object_set_new(labels, LABEL_DIGEST,
                        json_sprintf("%016" PRIx64, digest_bytes(all, strlen(all))));
    free(all);
}

enum driver_outcome spec_make(struct driver *d, const char *permit, json_t **ret)
{
    json_t *spec;
    enum driver_outcome outcome = read_options(d, &spec);

    if (outcome == DRIVER_DONE)
        outcome = add_properties(d, spec);
    if (outcome != DRIVER_DONE) {
        json_decref(spec);
        return outcome;
    }
    add_safeguards(d, spec, permit);
    *ret = spec;
    return DRIVER_DONE;
}

enum spec_match spec_match(const struct driver *d, const json_t *spec, const json_t *container)
{
    const json_t *labels = member_of(container, "Config", "Labels");

    if (strcmp(text_of(json_object_get(labels, LABEL_RESOURCE)), d->resource) != 0)
        return SPEC_FOREIGN;
    if (strcmp(text_of(json_object_get(labels, LABEL_FOLDER)), d->dir) != 0)
        return SPEC_SAME_RESOURCE;
    if (!json_equal(json_object_get(labels, LABEL_DIGEST), member_of(spec, "Labels", LABEL_DIGEST)))
        return SPEC_SAME_NODE;
    return SPEC_SAME;
}
