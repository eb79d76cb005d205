/* A survey has one line of numbers, one line for each text, and then the lines of the settings. */
#include "resources/types/postgresql/takeover/survey.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/takeover/trial_start.h"

static const struct field numbers[] = {{"content", offsetof(struct survey, content)},
                                       {"system", offsetof(struct survey, system)},
                                       {"major", offsetof(struct survey, major)},
                                       {"timeline", offsetof(struct survey, timeline)},
                                       {NULL, 0}};

enum content survey_classify(const struct instance *in, const struct old_server *old)
{
    if (in->database.system == 0)
        return CONTENT_EMPTY;
    if (in->database.is_restored)
        return CONTENT_BACKUP;
    if (old->is_holdfasts)
        return CONTENT_COPY;
    return in->database.is_standby ? CONTENT_STANDBY : CONTENT_PRIMARY;
}

static const char *add_if_outside(struct instance *in, const char *list, const char *path)
{
    const char *entry = instance_text(in, "%s\t", path);
    char real[PATH_MAX];

    return realpath(path, real) == NULL ||
                   text_starts_with(real, instance_text(in, "%s/", in->data)) ||
                   strstr(list, entry) != NULL
               ? list
               : instance_text(in, "%s%s", list, entry);
}

/* Each of the node's lines ends with a comment that names its file. */
static const char *list_outside_files(struct instance *in, const struct node_settings *own)
{
    char *rest = arena_strdup(&in->arena, own->lines);
    const char *list = add_if_outside(in, "", own->access_file);

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;)
        if (strrchr(line, '#') != NULL && text_starts_with(strrchr(line, '#'), "# /"))
            list = add_if_outside(in, list, strrchr(line, '#') + strlen("# "));
    return list;
}

static const char *list_tablespaces(struct instance *in)
{
    const char *list = "";
    char real[PATH_MAX];
    glob_t found;

    if (glob(instance_text(in, "%s/pg_tblspc/*", in->data), 0, NULL, &found) != 0)
        return list;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (realpath(found.gl_pathv[i], real) != NULL)
            list = add_if_outside(in, list, real);
    globfree(&found);
    return list;
}

static void print_what_clones_need(struct instance *in)
{
    const struct node_settings own = node_files_read_settings(in);

    trial_prepare(in); /* That removes what Holdfast manages from the trial's copy of this file. */
    const char *altered =
        instance_read_file(in, instance_text(in, "%s/postgresql.auto.conf", in->trial_data));

    printf("%s\n%s\n%s\n%s%s", trial_encode_control_file(in), list_outside_files(in, &own),
           list_tablespaces(in), own.lines, altered != NULL ? altered : "");
}

void survey_print(struct instance *in, const struct old_server *old)
{
    const struct survey own = {.content = survey_classify(in, old),
                               .system = in->database.system,
                               .major = in->database.major,
                               .timeline = in->database.timeline};
    const char *slot =
        own.content == CONTENT_STANDBY ? old_server_setting(in, old, "primary_slot_name") : NULL;

    printf("%s\n%s\n", attribute_append_numbers("", numbers, &own, &in->arena),
           slot != NULL ? slot : "");
    if (own.content == CONTENT_PRIMARY)
        print_what_clones_need(in);
}

static const char *cut_line(char **rest)
{
    return *rest != NULL ? strsep(rest, "\n") : "";
}

struct surveys surveys_read(struct instance *in)
{
    const struct value *all = value_array_or_empty(in->d->question, "surveys");
    struct survey *items = arena_alloc(&in->arena, (all->len + (size_t)1) * sizeof *items);

    for (uint32_t i = 0; i < all->len; i++) {
        const uint8_t *output = NULL;
        size_t len = 0;
        char *rest = value_get_bin(&all->items[i], "output", &output, &len) && len > 0
                         ? arena_strndup(&in->arena, (const char *)output, len)
                         : NULL;

        attribute_parse_numbers(cut_line(&rest), numbers, &items[i]);
        items[i].node = value_text(&all->items[i], "node");
        items[i].slot = cut_line(&rest);
        items[i].control = cut_line(&rest);
        items[i].outside = cut_line(&rest);
        items[i].tablespaces = cut_line(&rest);
        items[i].settings = rest != NULL ? rest : "";
    }
    return (struct surveys){items, all->len};
}
