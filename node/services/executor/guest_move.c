#include "node/services/executor/guest_move.h"

#include <string.h>

#include "base/proplist.h"
#include "groupmgr/state/placement/move_check.h"
#include "groupmgr/state/resources/held_guest.h"
#include "groupmgr/state/snapshot/state_paths.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/schema/given_vm.h"
#include "resources/schema/types.h"

/* The driver chooses alike, in stop_prefers_migration(). */
static bool properties_keep_memory(const struct type *t, const struct resource *r)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value properties = make_property_map(NULL, r, &a);
    bool has_state_path = type_has(t, &properties, "StatePath");
    bool saves = has_state_path && type_get_dword(t, &properties, "OfflineAction") == ACTION_SAVE;
    bool migrates = type_has(t, &properties, "LiveMigration")
                        ? type_get_dword(t, &properties, "LiveMigration") != 0
                        : has_state_path && resource_held_guest(r) != NULL;

    return saves || migrates;
}

bool guest_move_keeps_memory(const struct resource *r, const struct group *moving)
{
    const struct type *t = type_find(r->type);
    struct proplist_property found;
    uint32_t action;

    if (!resource_needs_move_check(r) || r->state != RESOURCE_ONLINE)
        return false;
    if (moving != NULL &&
        type_find_instruction(t, moving->operation.instructions, moving->operation.instructions_len,
                              &found) == 0 &&
        proplist_value_dword(&found.value, &action) == 0)
        return action == ACTION_SAVE || action >= ACTION_MIGRATE;
    return properties_keep_memory(t, r);
}

static struct value text_item(const char *text)
{
    return (struct value){.type = VALUE_STR, .str = text, .len = (uint32_t)strlen(text)};
}

struct value guest_list_state_paths(const struct resource *r, struct arena *a)
{
    const struct guest_directory directory = resource_guest_directory(r);
    struct value *items = arena_alloc(a, (STATE_PATHS_MAX + 1) * sizeof *items);
    uint32_t count = 0;

    for (const char *path; (path = resource_state_path(r, count)) != nullptr;)
        items[count++] = text_item(path);
    if (directory.name[0] != '\0')
        items[count++] = text_item(arena_strdup(a, directory.name));
    return (struct value){.type = VALUE_ARRAY, .items = items, .len = count};
}
