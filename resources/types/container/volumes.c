#include "resources/types/container/volumes.h"

#include <errno.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/types/container/engine.h"
#include "resources/types/container/spec.h"

enum { TOPIC_LOCAL, TOPIC_ANONYMOUS };

struct volume {
    const char *source; /* A path or a volume name; NULL ends the list. */
    bool is_defined;    /* The create request names the volume's backing storage. */
};

/* The volume driver "local" keeps data in the engine's directory, unless it mounts a device. */
static bool is_local_storage(const char *driver, const json_t *options)
{
    return (driver[0] == '\0' || strcmp(driver, "local") == 0) &&
           json_object_get(options, "device") == NULL;
}

/* List the volumes that the engine would create if missing; it refuses missing paths in Mounts. */
static const struct volume *list_volumes(struct driver *d, const json_t *spec)
{
    const json_t *binds = json_nested(spec, "HostConfig", "Binds");
    const json_t *mounts = json_nested(spec, "HostConfig", "Mounts");
    size_t count = json_array_size(binds) + json_array_size(mounts);
    struct volume *all = arena_alloc(&d->call, (count + 1) * sizeof *all), *next = all;

    for (size_t i = 0; i < json_array_size(binds); i++) {
        const char *bind = json_text(json_array_get(binds, i));

        if (strchr(bind, ':') != NULL)
            *next++ = (struct volume){.source = arena_strndup(&d->call, bind, strcspn(bind, ":"))};
    }
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const json_t *config = json_nested(mount, "VolumeOptions", "DriverConfig");
        const char *source = json_text(json_object_get(mount, "Source"));
        bool is_defined = !engine_is_podman(d) && /* Podman may ignore DriverConfig. */
                          !is_local_storage(json_text(json_object_get(config, "Name")),
                                            json_object_get(config, "Options"));

        if (strcmp(json_text(json_object_get(mount, "Type")), "volume") == 0 && source[0] != '\0')
            *next++ = (struct volume){source, is_defined};
    }
    return all;
}

static struct engine_answer inspect_volume(struct driver *d, const char *name)
{
    const struct engine_request r = {
        .method = "GET",
        .path = arena_printf(&d->call, "/volumes/%s", engine_url_escape(name, &d->call)),
        .limit_ms = driver_number(d, "StartTimeout"),
    };

    driver_progress(r.limit_ms, "the container engine to describe the volume %s", name);
    return engine_call_api(d, &r);
}

static enum driver_outcome check_host_path_exists(const struct driver *d, const char *path)
{
    if (access(path, F_OK) == 0 || errno != ENOENT ||
        (d->question != NULL && driver_provider_may_create(d, path)))
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_PATH_NOT_FOUND,
        "%s in Volumes does not exist on this node; create it, or make the resource "
        "depend on the file system that contains it",
        path);
}

static enum driver_outcome check_named_volume(struct driver *d, const char *name)
{
    struct engine_answer a = inspect_volume(d, name);

    if (!a.ok && a.status != HTTP_NOT_FOUND)
        return fail_with_reply(&a, arena_printf(&d->call, "look for the volume %s", name));
    /* Compare the name: Podman also returns a volume whose name only starts with `name`. */
    if (a.ok && strcmp(json_text(json_object_get(a.body, "Name")), name) == 0)
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_PATH_NOT_FOUND,
        "the volume %s does not exist here, and a new one would be empty; keep the "
        "data on shared storage, or run `%s volume create %s` to start without data",
        name, d->type->alias, shell_word(name).text);
}

enum driver_outcome volumes_check_present(struct driver *d, const json_t *spec)
{
    enum driver_outcome outcome = DRIVER_DONE;

    for (const struct volume *v = list_volumes(d, spec);
         v->source != NULL && outcome == DRIVER_DONE; v++) {
        if (v->source[0] == '/')
            outcome = check_host_path_exists(d, v->source);
        else if (!v->is_defined && driver_number(d, "ScratchVolumes") == 0)
            outcome = check_named_volume(d, v->source);
    }
    return outcome;
}

/* VolumesFrom adds another container's volumes, which outlive this container. */
static bool volume_is_anonymous(struct driver *d, const json_t *spec, const char *name)
{
    for (const struct volume *v = list_volumes(d, spec); v->source != NULL; v++)
        if (strcmp(v->source, name) == 0)
            return false;
    return json_array_size(json_nested(spec, "HostConfig", "VolumesFrom")) == 0;
}

static bool is_local_volume(struct driver *d, const char *name)
{
    struct engine_answer a = inspect_volume(d, name);

    return a.ok && is_local_storage(json_text(json_object_get(a.body, "Driver")),
                                    json_object_get(a.body, "Options"));
}

static const char *list_append(const char *list, const char *item, struct arena *a)
{
    return list != NULL ? arena_printf(a, "%s, %s", list, item) : item;
}

void volumes_warn_if_not_shared(struct driver *d, const json_t *spec)
{
    uint32_t limit_ms = driver_number(d, "StartTimeout");
    const char *local = NULL, *anonymous = NULL;

    if (driver_number(d, "ScratchVolumes") != 0)
        return;
    driver_progress(limit_ms, "the container engine to list the container's volumes");
    struct engine_answer a =
        engine_call_container(d, "GET", spec_container_name(d), "/json", limit_ms);
    json_t *mounts = json_incref(json_object_get(a.body, "Mounts"));
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const char *name = json_text(json_object_get(mount, "Name"));

        if (strcmp(json_text(json_object_get(mount, "Type")), "volume") != 0 ||
            !json_is_true(json_object_get(mount, "RW")) || !is_local_volume(d, name))
            continue;
        if (volume_is_anonymous(d, spec, name))
            anonymous =
                list_append(anonymous, json_text(json_object_get(mount, "Destination")), &d->call);
        else
            local = list_append(local, name, &d->call);
    }
    if (local != NULL)
        driver_report_notice(TOPIC_LOCAL, NOTICE_WARNING,
                             "data in local volumes (%s) do not follow the group to another node: "
                             "use shared storage, or set ScratchVolumes=on",
                             local);
    if (anonymous != NULL)
        driver_report_notice(
            TOPIC_ANONYMOUS, NOTICE_WARNING,
            "data in anonymous volumes (%s) are deleted when the container stops: "
            "copy them to shared storage and add that to Volumes, or set ScratchVolumes=on",
            anonymous);
    json_decref(mounts);
}
