#include "resources/inspect/findings.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/format/sanitize.h"
#include "resources/inspect/survey.h"
#include "resources/os/foreign_text.h"

enum { TEXT_BYTES_MAX = 400 };

struct finding *findings_note(struct findings *all, enum finding_kind kind, const char *path,
                              const char *format, ...)
{
    struct finding **link = &all->first;
    char text[TEXT_BYTES_MAX + 1];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    foreign_text_sanitize(text, sizeof text);
    for (; *link != NULL; link = &(*link)->next)
        if ((*link)->kind == kind && strcmp((*link)->text, text) == 0)
            return *link;
    *link = arena_alloc(all->a, sizeof **link);
    **link = (struct finding){.kind = kind,
                              .path = path,
                              .text = arena_strdup(all->a, text),
                              .remedy = "",
                              .topic = all->topic};
    return *link;
}

/* A path that is changed for printing would name another file in a command that accepts it. */
static bool is_printable(const char *path, struct arena *a)
{
    return strcmp(sanitize_for_terminal(a, path, strlen(path)), path) == 0;
}

static void write_kind(const struct findings *all, enum finding_kind kind, struct sink *out)
{
    static const char *const names[FINDING_KIND_COUNT] = {"unfit", "differs"};
    unsigned count = 0, written = 0;

    for (const struct finding *f = all->first; f != NULL; f = f->next)
        count += f->kind == kind;
    for (const struct finding *f = all->first; f != NULL && written < FINDINGS_OF_KIND_MAX;
         f = f->next) {
        if (f->kind != kind)
            continue;
        bool is_cut = ++written == FINDINGS_OF_KIND_MAX && count > written;

        sink_map(out, 5);
        sink_kv_str(out, "topic", f->topic != NULL ? f->topic : "files");
        sink_kv_str(out, "kind", names[kind]);
        sink_kv_str(out, "path", is_printable(f->path, all->a) ? f->path : "");
        sink_kv_str(out, "remedy",
                    is_printable(f->remedy, all->a) && strlen(f->remedy) <= TEXT_BYTES_MAX
                        ? f->remedy
                        : "");
        sink_kv_str(out, "text",
                    is_cut ? arena_printf(all->a, "%s (and %u more)", f->text, count - written)
                           : f->text);
    }
}

void findings_write_answer(const struct findings *all, struct sink *out)
{
    sink_array_begin(out);
    for (unsigned kind = 0; kind < FINDING_KIND_COUNT; kind++)
        write_kind(all, (enum finding_kind)kind, out);
    sink_end(out);
}
