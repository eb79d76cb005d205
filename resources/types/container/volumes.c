#include "resources/types/container/volumes.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "resources/types/container/engine.h"

constexpr size_t RANDOM_NAME_BYTES = 64;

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

/* ---------------------------------------------------------- unmapped volumes */

/* VolumesFrom adds the volumes of another container, which keeps them. */
static bool is_borrowed(struct driver *d, const json_t *container, const char *name)
{
    const char *filter = arena_printf(&d->call, "{\"volume\":[\"%s\"]}", name);
    const struct engine_request users = {
        .method = "GET",
        .path = arena_printf(&d->call, "/containers/json?all=1&filters=%s",
                             engine_url_escape(filter, &d->call)),
        .limit_ms = ENGINE_BRIEF_MS,
    };

    return json_array_size(json_nested(container, "HostConfig", "VolumesFrom")) > 0 &&
           json_array_size(engine_call_api(d, &users).body) != 1;
}

/* Return whether the engine has made up the volume of `mount`, and it may get data to keep. */
static bool is_unmapped(struct driver *d, const json_t *container, const json_t *mount)
{
    const char *name = json_text(json_object_get(mount, "Name"));
    bool has_random_name = strspn(name, "0123456789abcdef") == RANDOM_NAME_BYTES;
    bool is_given = strstr(driver_text(d, "Options"), name) != nullptr;

    for (const char **volume = driver_list_property(d, "Volumes"); *volume != nullptr; volume++)
        is_given |= text_starts_with(*volume, name);
    return has_random_name && !is_given && json_is_true(json_object_get(mount, "RW")) &&
           driver_number(d, "ScratchVolumes") == 0 && !is_borrowed(d, container, name);
}

/* Get the directory for the data of an unmapped volume, and create its parent. The last component
 * also names the volume. Several nodes may share one engine, so the node's directory counts. */
static const char *prepare_data_path(struct driver *d, const json_t *mount)
{
    /* The source is ENGINE/volumes/NAME/_data. */
    char *source = arena_strdup(&d->call, json_text(json_object_get(mount, "Source")));
    const char *parent =
        arena_printf(&d->call, "%s/holdfast-volumes", dirname(dirname(dirname(source))));
    const char *key =
        arena_printf(&d->call, "%s:%s", d->dir, json_text(json_object_get(mount, "Destination")));

    mkdir(parent, 0700);
    return arena_printf(&d->call, "%s/holdfast-%" PRIu64 "-%016" PRIx64, parent, d->id,
                        digest_bytes(key, strlen(key)));
}

/* Add a volume to `spec`, in place of a mount without a source that Options has for `target`. The
 * option z labels it for SELinux, and the engines take that only in Binds. */
static void mount_volume(struct driver *d, json_t *spec, const char *name, const char *target)
{
    const char *bind = arena_printf(&d->call, "%s:%s:z", name, target);

    if (!json_is_array(json_nested(spec, "HostConfig", "Binds")))
        json_object_set_new(json_object_get(spec, "HostConfig"), "Binds", json_array());
    json_t *binds = json_nested(spec, "HostConfig", "Binds");
    json_t *mounts = json_nested(spec, "HostConfig", "Mounts");

    for (size_t i = json_array_size(binds); i-- > 0;)
        if (strcmp(json_text(json_array_get(binds, i)), target) == 0 ||
            strcmp(json_text(json_array_get(binds, i)), bind) == 0)
            json_array_remove(binds, i);
    for (size_t i = json_array_size(mounts); i-- > 0;)
        if (strcmp(json_text(json_object_get(json_array_get(mounts, i), "Target")), target) == 0)
            json_array_remove(mounts, i);
    json_array_append_new(binds, json_string(bind));
}

static enum driver_outcome map_volume(struct driver *d, const json_t *mount, json_t *spec)
{
    struct engine_answer a = inspect_volume(d, json_text(json_object_get(mount, "Name")));
    const char *target = json_text(json_object_get(mount, "Destination"));

    if (!a.ok)
        return fail_with_reply(&a, arena_printf(&d->call, "find the volume for %s", target));
    if (!is_local_storage(json_text(json_object_get(a.body, "Driver")),
                          json_object_get(a.body, "Options")))
        return DRIVER_DONE; /* Options has told the engine where the data is. */
    const char *path = prepare_data_path(d, mount), *name = strrchr(path, '/') + 1;
    if (mkdir(path, 0755) != 0 && errno != EEXIST)
        return driver_fail(error_from_errno(errno), "cannot create %s: %s", path, strerror(errno));
    json_auto_t *volume = json_pack("{ss s{ss ss ss}}", "Name", name, "DriverOpts", "type", "none",
                                    "o", "bind", "device", path);

    a = engine_call_api(d, &(struct engine_request){.method = "POST",
                                                    .path = "/volumes/create",
                                                    .body = volume,
                                                    .limit_ms = driver_number(d, "StartTimeout")});
    if (!a.ok)
        return fail_with_reply(&a, arena_printf(&d->call, "create the volume for %s", target));
    mount_volume(d, spec, name, target);
    driver_log("the data of the volume %s is in %s", target, path);
    return DRIVER_DONE;
}

enum driver_outcome volumes_map_unmapped(struct driver *d, const json_t *container, json_t *spec)
{
    const json_t *mounts = json_object_get(container, "Mounts");
    enum driver_outcome outcome = DRIVER_DONE;

    for (size_t i = 0; i < json_array_size(mounts) && outcome == DRIVER_DONE; i++)
        if (is_unmapped(d, container, json_array_get(mounts, i)))
            outcome = map_volume(d, json_array_get(mounts, i), spec);
    return outcome;
}

/* STORED(0.5.0): its containers have anonymous volumes. */
const char *volumes_rescue_unmapped(struct driver *d, const json_t *container)
{
    const json_t *mounts = json_object_get(container, "Mounts");

    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const char *source = json_text(json_object_get(mount, "Source"));
        bool is_local = is_local_storage(json_text(json_object_get(mount, "Driver")), nullptr);

        if (!is_local || !is_unmapped(d, container, mount))
            continue;
        const char *path = prepare_data_path(d, mount);
        int error = rename(source, path) == 0 ? 0 : errno;
        bool is_source_gone = error == 0 || rmdir(source) == 0 || errno == ENOENT;

        if (is_source_gone)
            mkdir(source, 0755); /* The engine expects it. */
        else if (error == ENOTEMPTY || error == EEXIST)
            driver_log("%s has data already, so %s stays", path, source);
        else
            return arena_printf(&d->call, "cannot move a volume's data (%s): run `mv -T %s %s`",
                                strerror(error), shell_path(source).text, shell_path(path).text);
    }
    return nullptr;
}
