#include "resources/types/container/start.h"

#include <errno.h>
#include <poll.h>

#include "base/error.h"
#include "resources/driver/standby_question.h"
#include "resources/types/container/container_holds.h"
#include "resources/types/container/describe.h"
#include "resources/types/container/engine.h"
#include "resources/types/container/image.h"
#include "resources/types/container/output.h"
#include "resources/types/container/spec.h"
#include "resources/types/container/state.h"
#include "resources/types/container/volumes.h"

#define REMOVAL "?force=1"
#define REMOVAL_WITH_VOLUMES REMOVAL "&v=1"

enum { REMOVE_AGAIN_MS = 100 };

/* Send one engine request during a start, and report it as what the resource waits for. */
static struct engine_answer call_engine(struct driver *d, const char *what, const char *method,
                                        const char *path, const json_t *body)
{
    const struct engine_request r = {
        .method = method, .path = path, .body = body, .limit_ms = driver_number(d, "StartTimeout")};

    driver_progress(r.limit_ms, "the engine to %s", what);
    return engine_call_api(d, &r);
}

static const char *api_path(struct driver *d, const char *container, const char *rest)
{
    return arena_printf(&d->call, "/containers/%s%s", engine_url_escape(container, &d->call), rest);
}

static struct engine_answer inspect_container(struct driver *d, const char *container)
{
    return call_engine(d, "inspect the container", "GET", api_path(d, container, "/json"), NULL);
}

static const char *copy_container_id(struct driver *d, const json_t *container)
{
    return arena_printf(&d->call, "%s", json_text(json_object_get(container, "Id")));
}

/* Write the cleanup records for container `id`; fail if its process has exited. */
static enum driver_outcome record_container_for_cleanup(struct driver *d, const char *id)
{
    struct engine_answer a = inspect_container(d, id);
    struct container_facts facts = {0};
    enum driver_outcome outcome;
    bool ended;

    if (!a.ok)
        return fail_with_reply(&a, "find the container's process");
    outcome = container_record_process(d, a.body, &ended);
    if (outcome != DRIVER_DONE || !ended)
        return outcome;
    snprintf(facts.id, sizeof facts.id, "%s", id);
    facts.has_terminal = json_is_true(json_nested(a.body, "Config", "Tty"));
    output_start_copy(d, &facts, 0);
    return fail_because_container_exited(d, id);
}

static enum driver_outcome run_container(struct driver *d, const char *id)
{
    struct engine_answer a = inspect_container(d, id);
    enum driver_outcome outcome = a.ok ? container_record_before_start(d, a.body)
                                       : fail_with_reply(&a, "find the new container");

    if (outcome == DRIVER_DONE && engine_is_podman(d)) {
        a = call_engine(d, "prepare the container", "POST",
                        arena_printf(&d->call, "/libpod%s", api_path(d, id, "/init")), NULL);
        outcome =
            a.ok ? record_container_for_cleanup(d, id) : fail_with_reply(&a, "start the container");
    }
    if (outcome != DRIVER_DONE)
        return outcome;
    a = call_engine(d, "start the container", "POST", api_path(d, id, "/start"), NULL);
    if (!a.ok)
        return fail_with_reply(&a, "start the container");
    return engine_is_podman(d) ? DRIVER_DONE : record_container_for_cleanup(d, id);
}

/* A power cut can leave a container in Podman's storage that its database lacks. It cannot run, but
 * keeps its name. Its labels are lost, so only the default name identifies its resource. Without
 * `force`, Podman removes no storage that is mounted. */
static void remove_orphaned_storage(struct driver *d)
{
    if (driver_text(d, "ContainerName")[0] != '\0' ||
        inspect_container(d, spec_container_name(d)).status != HTTP_NOT_FOUND)
        return;
    if (call_engine(d, "remove the previous container", "DELETE",
                    api_path(d, spec_container_name(d), ""), NULL)
            .ok)
        driver_log("removed the orphaned storage of a previous container");
}

static struct engine_answer create_container(struct driver *d, const json_t *spec)
{
    const char *path = arena_printf(&d->call, "/containers/create?name=%s",
                                    engine_url_escape(spec_container_name(d), &d->call));
    struct engine_answer a = call_engine(d, "create the container", "POST", path, spec);

    if (a.ok || !engine_is_podman(d) || strstr(a.text, "already in use") == NULL)
        return a;
    remove_orphaned_storage(d);
    return call_engine(d, "create the container", "POST", path, spec);
}

/* Only the engine knows which volumes are unmapped. So if the new container `id` has any, remove
 * it, and set *ret_removed: `spec` then maps them. */
static enum driver_outcome discard_if_volumes_are_unmapped(struct driver *d, const char *id,
                                                           json_t *spec, bool *ret_removed)
{
    json_auto_t *before = json_deep_copy(spec);
    struct engine_answer a = inspect_container(d, id);
    json_auto_t *container = json_incref(a.body);
    enum driver_outcome outcome = a.ok ? volumes_map_unmapped(d, container, spec)
                                       : fail_with_reply(&a, "find the new container");

    *ret_removed = outcome == DRIVER_DONE && !json_equal(before, spec);
    if (!*ret_removed)
        return outcome;
    a = call_engine(d, "replace the container", "DELETE", api_path(d, id, REMOVAL_WITH_VOLUMES),
                    nullptr);
    return a.ok ? DRIVER_DONE : fail_with_reply(&a, "replace the container");
}

static enum driver_outcome create_and_run_container(struct driver *d, json_t *spec)
{
    const char *id;
    bool is_removed;
    const json_t *warnings;
    struct engine_answer a;

    /* A former driver may have left cleanup records for a removed container. */
    container_drop_cleanup_records(d);
    enum driver_outcome outcome = container_create_start_permit(d);
    if (outcome != DRIVER_DONE)
        return outcome;
    a = create_container(d, spec);
    id = copy_container_id(d, a.body);
    if (!a.ok)
        return fail_with_reply(&a, "create the container");
    if (id[0] == '\0') /* The container id is required, to build its cgroup paths. */
        return driver_fail(ERROR_INVALID_DATA, "the service at %s is not a container engine",
                           driver_text(d, "Socket"));
    warnings = json_object_get(a.body, "Warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++)
        driver_log("the container engine warns: %s", json_text(json_array_get(warnings, i)));
    outcome = discard_if_volumes_are_unmapped(d, id, spec, &is_removed);
    if (outcome != DRIVER_DONE)
        return outcome;
    return is_removed ? create_and_run_container(d, spec) : run_container(d, id);
}

static enum driver_outcome start_new_container(struct driver *d, json_t *spec)
{
    enum driver_outcome outcome = image_ensure_present(d);

    return outcome == DRIVER_DONE ? create_and_run_container(d, spec) : outcome;
}

static enum driver_outcome take_over_container(struct driver *d, const char *id)
{
    enum driver_outcome outcome = container_create_start_permit(d);

    if (outcome == DRIVER_DONE)
        outcome = record_container_for_cleanup(d, id);
    if (outcome != DRIVER_DONE)
        return outcome;
    return driver_set_answer(DRIVER_DONE, 0, "taken over: the container was already running");
}

static const char *removal_query(struct driver *d)
{
    return driver_number(d, "ScratchVolumes") != 0 ? REMOVAL_WITH_VOLUMES : REMOVAL;
}

/* The engine may still be busy with a removal that the last stop has not waited for. */
static struct engine_answer remove_old_container(struct driver *d, const char *id,
                                                 const char *query)
{
    uint32_t limit_ms = driver_number(d, "StartTimeout");
    uint64_t end_ms = driver_clock_ms() + limit_ms;
    struct engine_answer a =
        call_engine(d, "remove the previous container", "DELETE", api_path(d, id, query), NULL);

    while (a.status == HTTP_CONFLICT && driver_clock_ms() < end_ms) {
        poll(NULL, 0, REMOVE_AGAIN_MS);
        a = engine_call_container(d, "DELETE", id, query, ENGINE_BRIEF_MS);
    }
    return a;
}

/* Take over, replace or refuse an existing container of the same name. The engine keeps names
 * unique, so the resource cannot run twice on this node. */
static enum driver_outcome start_from_spec(struct driver *d, json_t *spec)
{
    const char *name = spec_container_name(d), *id;
    struct engine_answer a = inspect_container(d, name);
    bool runs = json_is_true(json_nested(a.body, "State", "Running"));
    enum spec_match match = spec_match(d, spec, a.body);

    if (a.status == HTTP_NOT_FOUND)
        return start_new_container(d, spec);
    if (!a.ok)
        return fail_with_reply(&a, "look for the container");
    if (match == SPEC_FOREIGN || (runs && match == SPEC_SAME_RESOURCE))
        /* If it runs, forbid a failover: it may be this service, started manually on its data. */
        return driver_set_answer(runs ? DRIVER_NOWHERE : DRIVER_NOT_HERE, ERROR_ALREADY_EXISTS,
                                 "there is a container %s that this node did not create for this "
                                 "resource; remove it, or set ContainerName",
                                 name);
    id = copy_container_id(d, a.body);
    if (runs && match == SPEC_SAME)
        return take_over_container(d, id);
    if (runs)
        driver_log("replacing the container %s, which runs with another configuration", name);
    json_auto_t *old = json_incref(a.body);
    const char *obstacle = volumes_rescue_unmapped(d, old);

    if (obstacle != nullptr) /* Another node would start without the data, too. */
        return driver_set_answer(DRIVER_NOWHERE, ERROR_RESOURCE_FAILED, "%s", obstacle);
    a = remove_old_container(d, id, removal_query(d));
    if (!a.ok && a.status != HTTP_NOT_FOUND)
        return fail_with_reply(&a, "remove the previous container");
    return start_new_container(d, spec);
}

enum driver_outcome start_container(struct driver *d)
{
    const char *permit = container_start_permit_path(d);
    enum driver_outcome outcome;
    json_t *spec = NULL;

    if (permit == NULL)
        return driver_fail_to_hold(errno);
    outcome = spec_build_create_request(d, permit, &spec);
    if (outcome == DRIVER_DONE)
        outcome = engine_check_usable(d);
    if (outcome == DRIVER_DONE)
        outcome = volumes_check_present(d, spec);
    if (outcome == DRIVER_DONE)
        outcome = start_from_spec(d, spec);
    json_decref(spec);
    return outcome;
}

/* Check only the image: a dependency may still create the volumes, or start the engine. */
static enum driver_outcome check_image_only(struct driver *d)
{
    if (engine_check_usable(d) != DRIVER_DONE)
        return driver_fail(ERROR_NOT_READY, STANDBY_UNSURE "the container engine cannot be used");
    return image_check_available(d);
}

enum driver_outcome container_could_start(struct driver *d)
{
    enum driver_outcome outcome;
    json_t *spec = NULL;

    if (value_is_str(value_get(d->question, "task"), STANDBY_TASK_DESCRIBE)) {
        describe_foreign_container(d);
        return DRIVER_DONE;
    }
    if (driver_provider_may_create(d, NULL))
        return start_check_is_thorough(d->question) ? check_image_only(d) : DRIVER_DONE;
    outcome = spec_build_create_request(d, "", &spec);
    if (outcome == DRIVER_DONE)
        outcome = engine_check_usable(d);
    if (outcome == DRIVER_DONE)
        outcome = volumes_check_present(d, spec);
    if (outcome == DRIVER_DONE)
        outcome = image_check_available(d);
    json_decref(spec);
    return outcome;
}

void remove_own_container(struct driver *d, uint32_t limit_ms)
{
    struct engine_answer a =
        engine_call_container(d, "GET", spec_container_name(d), "/json", limit_ms);
    const char *id = copy_container_id(d, a.body);
    json_auto_t *old = json_incref(a.body);
    bool is_own = a.ok && spec_match(d, NULL, old) == SPEC_SAME_NODE;
    const char *obstacle = is_own ? volumes_rescue_unmapped(d, old) : nullptr;

    if (is_own && obstacle == nullptr)
        a = engine_call_container(d, "DELETE", id, removal_query(d), limit_ms);
    if (obstacle != nullptr || (!a.ok && a.status != HTTP_NOT_FOUND)) {
        driver_log("cannot remove the container yet: %s", obstacle != nullptr ? obstacle : a.text);
        return;
    }
    holds_drop(d->holds, HOLD_UNDO);
}
