#include "resources/types/container/spec.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/digest.h"
#include "base/error.h"
#include "resources/driver/secrets.h"
#include "resources/schema/given_container.h"
#include "resources/types/container/engine.h"

#define LABEL_RESOURCE "holdfast.resource"
#define LABEL_DIR "holdfast.folder"
#define LABEL_DIGEST "holdfast.configuration"
#define CREDENTIALS_TARGET "/run/secrets"
#define INVALID(...) \
    driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, __VA_ARGS__)

const char *spec_container_name(struct driver *d)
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
    /* Append a hash: resources named "a b" and "a+b" must not share a container. */
    return arena_printf(&d->call, "%s-%08" PRIx32, name,
                        (uint32_t)digest_bytes(d->resource, strlen(d->resource)));
}

/* Get the JSON member `key` of `object`; create it with `make` if missing or of another type. */
static json_t *ensure_json_member(json_t *object, const char *key, json_t *(*make)(void))
{
    json_t *found = json_object_get(object, key), *made = make();

    if (found != NULL && json_typeof(found) == json_typeof(made)) {
        json_decref(made);
        return found;
    }
    json_object_set_new(object, key, made);
    return made;
}

static void set_text_if_nonempty(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0')
        json_object_set_new(object, key, json_string(text));
}

static void add_command(struct driver *d, json_t *spec)
{
    for (const char **word = given_split_command(driver_text(d, "Command"), &d->call);
         *word != NULL; word++)
        json_array_append_new(ensure_json_member(spec, "Cmd", json_array), json_string(*word));
}

static void add_environment(struct driver *d, json_t *spec)
{
    json_t *all = ensure_json_member(spec, "Env", json_array);

    for (const char **entry = driver_list_property(d, "Environment"); *entry != NULL; entry++)
        json_array_append_new(all, json_string(*entry));
    json_array_append_new(all, json_sprintf("HOLDFAST_NODE=%s", d->node));
    json_array_append_new(all, json_sprintf("HOLDFAST_GROUP=%s", d->group));
    json_array_append_new(all, json_sprintf("HOLDFAST_RESOURCE=%s", d->resource));
    json_array_append_new(all, json_sprintf("HOLDFAST_TOKEN=%" PRIu64, d->token));
}

/* Pass only the path of the secrets: the engine stores and displays a container's settings.
 *
 * Under SELinux, "Z" makes the engine label the files for this container alone. Docker and Podman
 * take that option only in Binds, not in Mounts, and ignore it without SELinux. */
static void add_credentials(json_t *spec, json_t *host)
{
    if (driver_credentials_dir() == NULL)
        return;
    json_array_append_new(ensure_json_member(host, "Binds", json_array),
                          json_sprintf("%s:" CREDENTIALS_TARGET ":ro,Z", driver_credentials_dir()));
    json_array_append_new(ensure_json_member(spec, "Env", json_array),
                          json_string("CREDENTIALS_DIRECTORY=" CREDENTIALS_TARGET));
}

static void add_ports(struct driver *d, json_t *spec, const char *text)
{
    json_t *bindings =
        ensure_json_member(json_object_get(spec, "HostConfig"), "PortBindings", json_object);
    struct given_ports ports = {0};

    given_parse_ports(text, &d->call, &ports);
    for (unsigned i = 0; i < ports.count; i++) {
        const char *key = arena_printf(&d->call, "%u/%s", ports.inside + i, ports.protocol);

        ensure_json_member(ensure_json_member(spec, "ExposedPorts", json_object), key, json_object);
        json_array_append_new(ensure_json_member(bindings, key, json_array),
                              json_pack("{ss so}", "HostIp", ports.address, "HostPort",
                                        json_sprintf("%u", ports.outside + i)));
    }
}

static void add_memory_limit(const struct driver *d, json_t *host)
{
    json_int_t bytes = (json_int_t)driver_number(d, "MemoryLimit") << 20;

    if (bytes == 0)
        return;
    json_object_set_new(host, "Memory", json_integer(bytes));
    /* MemorySwap limits memory and swap together. The engines' default is twice the memory. */
    if (json_object_get(host, "MemorySwap") == NULL)
        json_object_set_new(host, "MemorySwap", json_integer(bytes));
}

/* On the host's network, and under Podman, a container would inherit the node's /etc/hosts, where
 * the name may be that of another node. */
static void add_host_name(struct driver *d, json_t *spec, json_t *host)
{
    const char *name = driver_text(d, "HostName");
    bool has_host_network = strcmp(json_text(json_object_get(host, "NetworkMode")), "host") == 0;

    set_text_if_nonempty(spec, "Hostname", name);
    if (name[0] != '\0' && (has_host_network || engine_is_podman(d)))
        json_array_append_new(ensure_json_member(host, "ExtraHosts", json_array),
                              json_sprintf("%s:127.0.0.1", name));
}

/* Parse the property Options, the base JSON to which the other properties are added. */
static enum driver_outcome read_options(struct driver *d, json_t **ret)
{
    const char *text = driver_text(d, "Options");
    json_error_t error;

    *ret = json_loads(text[0] != '\0' ? text : "{}", JSON_REJECT_DUPLICATES, &error);
    if (!json_is_object(*ret))
        return INVALID("Options is not a JSON object%s%s", *ret == NULL ? ": " : "",
                       *ret == NULL ? error.text : "");
    /* Validate Options again, now that the escapes in its keys are resolved. */
    char *plain = json_dumps(*ret, JSON_COMPACT);
    const char *fault = given_check_container_options(plain, &d->call);
    free(plain);
    return fault != NULL ? INVALID("property Options: %s", fault) : DRIVER_DONE;
}

static void add_properties(struct driver *d, json_t *spec)
{
    json_t *host = ensure_json_member(spec, "HostConfig", json_object);

    add_command(d, spec);
    set_text_if_nonempty(spec, "Image", driver_text(d, "Image"));
    set_text_if_nonempty(spec, "User", driver_text(d, "User"));
    set_text_if_nonempty(host, "NetworkMode", driver_text(d, "Network"));
    add_host_name(d, spec, host);
    add_memory_limit(d, host);
    add_environment(d, spec);
    add_credentials(spec, host);
    for (const char **volume = driver_list_property(d, "Volumes"); *volume != NULL; volume++)
        json_array_append_new(ensure_json_member(host, "Binds", json_array), json_string(*volume));
    for (const char **ports = driver_list_property(d, "Ports"); *ports != NULL; ports++)
        add_ports(d, spec, *ports);
}

static void add_permit_mount_and_labels(struct driver *d, json_t *spec, const char *permit)
{
    json_t *host = json_object_get(spec, "HostConfig"),
           *labels = ensure_json_member(spec, "Labels", json_object);
    char *all;

    /* Use Mounts, not Binds: for Binds the engine would create a missing start permit file.
     * The file needs no SELinux label, because nothing in the container opens it. */
    json_array_append_new(ensure_json_member(host, "Mounts", json_array),
                          json_pack("{ss ss ss sb}", "Type", "bind", "Source", permit, "Target",
                                    SPEC_PERMIT_TARGET, "ReadOnly", true));
    json_object_set_new(host, "RestartPolicy", json_pack("{ss}", "Name", "no"));
    set_text_if_nonempty(labels, LABEL_RESOURCE, d->resource);
    set_text_if_nonempty(labels, LABEL_DIR, d->dir);
    all = json_dumps(spec, JSON_SORT_KEYS);
    json_object_set_new(labels, LABEL_DIGEST,
                        json_sprintf("%016" PRIx64, digest_bytes(all, strlen(all))));
    free(all);
}

enum driver_outcome spec_build_create_request(struct driver *d, const char *permit, json_t **ret)
{
    const char *fault = type_start_fault(d->type, d->properties, &d->call);
    json_t *spec = NULL;
    enum driver_outcome outcome = fault != NULL ? INVALID("%s", fault) : read_options(d, &spec);

    if (outcome != DRIVER_DONE) {
        json_decref(spec);
        return outcome;
    }
    add_properties(d, spec);
    add_permit_mount_and_labels(d, spec, permit);
    *ret = spec;
    return DRIVER_DONE;
}

enum spec_match spec_match(const struct driver *d, const json_t *spec, const json_t *container)
{
    const json_t *labels = json_nested(container, "Config", "Labels");

    if (strcmp(json_text(json_object_get(labels, LABEL_RESOURCE)), d->resource) != 0)
        return SPEC_FOREIGN;
    if (strcmp(json_text(json_object_get(labels, LABEL_DIR)), d->dir) != 0)
        return SPEC_SAME_RESOURCE;
    if (!json_equal(json_object_get(labels, LABEL_DIGEST),
                    json_nested(spec, "Labels", LABEL_DIGEST)))
        return SPEC_SAME_NODE;
    return SPEC_SAME;
}
