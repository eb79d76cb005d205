#include "tests/sim/runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/snapshot/state_paths.h"
#include "tests/sim/excuse.h"
#include "tests/sim/file_server.h"
#include "tests/sim/local_data.h"
#include "tests/sim/sets.h"

static struct run *newest;

uint32_t instruction_of(const uint8_t *list, size_t len)
{
    struct proplist opened;
    uint32_t number = 0;

    if (len > 0 && (proplist_open(list, len, PROPLIST_UTF16, &opened) != 0 ||
                    proplist_find_dword(&opened, "Sim", &number) != 0))
        fail("an instruction cannot be read");
    return number;
}

struct run *run_begin(const struct handler_context *context, uint64_t operation)
{
    struct run *r = malloc(sizeof *r);
    const char *domain;

    *r = (struct run){.resource = context->id,
                      .operation = operation,
                      .machine = sim.current->machine,
                      .needs_guard = file_server_needs_guard(context),
                      .earlier = newest};
    snprintf(r->name, sizeof r->name, "%s", context->resource);
    if (value_get_str(context->properties, "Domain", sizeof r->claim - 1, &domain))
        snprintf(r->claim, sizeof r->claim, "%s", domain);
    newest = r;
    oracle_judge_copies(r);
    local_data_judge_start(r);
    return r;
}

/* A migrated copy lives until its machine loses its power, and can be fetched from there. */
static bool is_resumable(const struct run *former, const struct machine *on)
{
    const struct machine *host = former->copy_host;

    if (former->memory != MEMORY_MIGRATED)
        return former->memory == MEMORY_SAVED;
    return host->on && !host->frozen && host->booted_ns <= former->copied_ns &&
           (host == on || !link_is_cut(on->id, host->id));
}

static const char *state_path_in(const struct value *properties)
{
    const char *path;

    return value_get_str(properties, "StatePath", SIZE_MAX, &path) ? path : "";
}

/* A start looks into the present StatePath, and into the former ones that the cluster names. The
 * cluster may not know those from before a recovery. */
static void check_state_path(const struct run *former, const struct handler_context *context)
{
    if (strcmp(former->state_path, state_path_in(context->properties)) != 0 &&
        is_unexcused(EXCUSE_LOST_CHANGES, !value_has_str(context->state_paths, former->state_path),
                     oracle_epoch() > 1))
        fail("%s boots in silence: its memory is in the former StatePath %s", context->resource,
             former->state_path);
}

void run_on_online(struct run *r, const struct handler_context *context)
{
    const struct run *former = r->earlier;

    r->was_online = true;
    while (former != NULL && (former->resource != r->resource || !former->was_online))
        former = former->earlier;
    if (former == NULL || former->memory == MEMORY_NONE)
        return;
    check_state_path(former, context);
    r->has_lost_memory = !is_resumable(former, r->machine);
    trace(1, "%s guest %s %s", r->machine->name, r->name,
          r->has_lost_memory ? "has lost its memory" : "is resumed");
}

void run_on_stop(struct run *r, uint32_t instruction, const struct handler_context *context)
{
    const char *destination = context->destination;
    bool migrates = instruction % STOP_WAYS == STOP_MIGRATE && destination != NULL;

    trace(1, "%s process of %s is to stop, instruction %u", r->machine->name, r->name, instruction);
    r->instruction = instruction;
    snprintf(r->state_path, sizeof r->state_path, "%s", state_path_in(context->newest));
    r->copy_host = migrates ? machine_of((uint32_t)atoi(destination + 1)) : NULL;
    if (r->claim[0] != '\0' && instruction % STOP_WAYS != STOP_TURN_OFF)
        r->memory = MEMORY_PROMISED;
}

void run_on_stay(struct run *r)
{
    r->memory = MEMORY_NONE;
}

void run_on_end(struct run *r, enum run_end end)
{
    r->end = end;
    if (end != RUN_STOPPED || r->memory != MEMORY_PROMISED)
        return;
    r->memory = r->copy_host != NULL ? MEMORY_MIGRATED : MEMORY_SAVED;
    r->copied_ns = sim.now_ns;
}

struct run *runs_newest(void)
{
    return newest;
}

void runs_release(void)
{
    while (newest != NULL) {
        struct run *r = newest;

        newest = r->earlier;
        free(r);
    }
}
