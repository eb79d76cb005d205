#include "resources/types/ocf/tool_warnings.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/file.h"
#include "resources/schema/describe.h"
#include "resources/schema/given_ocf_agents.h"
#include "resources/types/ocf/files.h"
#include "resources/types/ocf/tool_call.h"

#define REFUSAL "refusal"
#define REFUSAL_IN_STOP "refusal-in-stop"
#define DAMPENING "dampening"
#define DAMPENED_ATTRIBUTE "dampened-attribute"

/* Get the path of the file for a warning; "" if the resource is not running (a standby check). */
static const char *warning_path(const char *kind, struct arena *a)
{
    const char *dir = make_node_run_dir("ocf-notes", a), *id = tool_getenv("HOLDFAST_RESOURCE");

    if (dir == NULL)
        return "";
    return arena_printf(a, "%s/%016" PRIx64 ".%s", dir, digest_bytes(id, strlen(id)), kind);
}

static void save_warning(const char *path, const char *text, bool keep_existing)
{
    if (path[0] != '\0')
        (void)file_replace(
            path, text, strlen(text),
            (struct file_options){.keep_existing = keep_existing, .durability = FILE_SYNC_NOTHING});
}

/* Keep only the first refusal: each change of a warning's text is replicated to all nodes. */
void tool_record_refusal(const char *call, const char *reason, struct arena *a)
{
    const char *action = either(tool_get_meta("name", a), "action");
    const char *text = arena_printf(a,
                                    "the agent may work wrongly, because its %s called `%s`, which "
                                    "Holdfast refused: %s. Correct or replace the agent, and "
                                    "restart the resource",
                                    action, call, reason);

    save_warning(warning_path(strcmp(action, "stop") == 0 ? REFUSAL_IN_STOP : REFUSAL, a), text,
                 true);
}

/* An agent may write several attributes; only the one that caused the warning may remove it. */
void tool_record_ignored_dampening(const char *attribute, const char *warning, struct arena *a)
{
    const char *path = warning_path(DAMPENING, a),
               *owner_path = warning_path(DAMPENED_ATTRIBUTE, a);
    const char *owner = access(path, F_OK) == 0 ? file_read(owner_path, a) : NULL;

    if (owner != NULL && strcmp(owner, attribute) != 0)
        return;
    if (warning == NULL) {
        unlink(path);
        return;
    }
    save_warning(owner_path, attribute, false);
    save_warning(path, warning, false);
}

void tool_warnings_clear_for_start(struct arena *a)
{
    unlink(warning_path(REFUSAL, a));
    unlink(warning_path(DAMPENING, a));
}

void tool_warnings_clear_for_stop(struct arena *a)
{
    unlink(warning_path(REFUSAL_IN_STOP, a));
}

/* Get the first Pacemaker tool that the agent calls by its absolute path; "" if none. Such a call
 * bypasses Holdfast's substitutes unnoticed. */
static const char *find_hardcoded_tool_path(const struct instance *in)
{
    static const char *const paths[] = {
        "/usr/sbin/attrd_updater", "/usr/sbin/cibadmin", "/usr/sbin/crm_attribute",
        "/usr/sbin/crm_master",    "/usr/sbin/crm_mon",  "/usr/sbin/crm_node",
        "/usr/sbin/crm_resource",
    };
    const char *text = either(file_read(in->agent.path, &in->d->call), "");

    for (unsigned i = 0; i < COUNT(paths); i++)
        if (strstr(text, paths[i]) != NULL)
            return paths[i];
    return "";
}

const char *tool_get_worst_warning(const struct instance *in)
{
    static const char *const kinds[] = {REFUSAL, REFUSAL_IN_STOP, DAMPENING};
    static const char *bypassed; /* Cached: a driver process serves only one resource. */
    const char *why_unsupported = given_why_agent_unsupported(in->type.name);
    struct arena *a = &in->d->call;

    if (why_unsupported != NULL)
        return arena_printf(a, "replace %s, which does not work under Holdfast: %s", in->type.name,
                            why_unsupported);
    for (unsigned i = 0; i < COUNT(kinds); i++) {
        const char *note = file_read(warning_path(kinds[i], a), a);

        if (note != NULL)
            return note;
    }
    if (bypassed == NULL)
        bypassed = find_hardcoded_tool_path(in);
    if (bypassed[0] == '\0')
        return "";
    return arena_printf(a,
                        "the agent may work wrongly, because it names %s, which cannot reach "
                        "Holdfast. Replace /usr/sbin by $HA_SBIN_DIR in %s, and restart the "
                        "resource",
                        bypassed, in->agent.path);
}
