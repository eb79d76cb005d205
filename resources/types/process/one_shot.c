#include "resources/types/process/one_shot.h"

#include <string.h>

#include "base/text.h"
#include "net/message.h"
#include "resources/driver/stop_after_boot.h"
#include "resources/guardian/cleanup/start_note.h"
#include "resources/guardian/orphans.h"
#include "resources/guardian/stale_stop.h"

/* A monitor that starts after a crash kills the processes that have ORPHANS_VARIABLE. */
static void write_texts(struct sink *s, const char *key, const char *const *texts)
{
    sink_kv_array_begin(s, key);
    for (; *texts != NULL; texts++)
        if (!text_starts_with(*texts, ORPHANS_VARIABLE "="))
            sink_str(s, *texts);
    sink_end(s);
}

void one_shot_plan_start_note(const struct handler_context *c, struct guardian_plan *plan,
                              struct arena *a)
{
    struct message m;

    if (!plan->one_shot || plan->commands[GUARDIAN_STOP] == NULL)
        return;
    struct sink *s = message_begin_map(&m);

    sink_kv_str(s, "type", c->type->name);
    sink_kv_str(s, "resource", c->resource);
    sink_kv_uint(s, "id", c->id);
    sink_kv_uint(s, "timeout_ms", plan->undo_ms);
    sink_kv_str(s, "command", plan->commands[GUARDIAN_STOP]);
    sink_kv_str(s, "directory", plan->directory);
    sink_kv_str(s, "user", plan->user != NULL ? plan->user : "");
    sink_kv_str(s, "group", plan->group != NULL ? plan->group : "");
    write_texts(s, "environment", plan->environment);
    write_texts(s, "environment_files", plan->environment_files);
    const struct bytes *note = message_bytes(&m);

    plan->note_path = start_note_path(c->dir, c->id, a);
    plan->note = (struct bytes){.data = memcpy(arena_alloc(a, note->len), note->data, note->len),
                                .len = note->len};
    message_release(&m);
}

static const char *const *read_texts(const struct value *note, const char *key, struct arena *a)
{
    const struct value *list = value_array_or_empty(note, key);
    const char **texts = arena_alloc(a, (list->len + (size_t)1) * sizeof *texts), **next = texts;

    VALUE_EACH (text, list)
        if (text->type == VALUE_STR)
            *next++ = text->str;
    return texts;
}

static const char *run_stop_command(const struct stale_note *stale, struct arena *a)
{
    const struct value *note = stale->note;
    const struct stale_stop stop = {
        .program = "/bin/sh",
        .argv = (const char *const[]){"sh", "-c", value_text(note, "command"), NULL},
        .user = value_text(note, "user"),
        .group = value_text(note, "group"),
        .environment = read_texts(note, "environment", a),
        .environment_files = read_texts(note, "environment_files", a),
        .directory = value_text(note, "directory"),
        .log = stale->log,
        .timeout_ms = (uint32_t)value_number(note, "timeout_ms"),
        .shares_group = true};
    const char *why = stale_stop_run(&stop, a);

    return why != NULL ? arena_printf(a, "its StopCommand %s", why) : NULL;
}

int one_shot_stop_after_boot(const char *stale_path)
{
    return stop_after_boot_main(stale_path, run_stop_command);
}
