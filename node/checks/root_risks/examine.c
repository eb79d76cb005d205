/* Examines the files of root's inputs, and words the warnings. */
#include <sys/stat.h>

#include "node/checks/root_risks/commands.h"
#include "node/checks/root_risks/guests.h"
#include "node/checks/root_risks/inputs.h"
#include "node/checks/root_risks/units.h"

/* Whoever can write an image can put a setuid program into it. A block device belongs to the group
 * `disk`, and the source of a bind mount to its service. */
static const struct exposure *find_exposed_device(const char *path, struct arena *a)
{
    struct stat file;
    bool is_image = path[0] == '/' && stat(path, &file) == 0 && S_ISREG(file.st_mode);

    return find_exposed_path(path, is_image ? DEMAND_CONTENT : DEMAND_PATH, a);
}

static const struct exposure *find_exposure(const struct root_input *in, struct arena *a)
{
    switch (in->kind) {
    case INPUT_PATH:
        return find_exposed_path(in->text, in->demand, a);
    case INPUT_ENVIRONMENT_FILE:
        return find_exposed_environment_file(in->text, in->demand, a);
    case INPUT_DEVICE:
        return find_exposed_device(in->text, a);
    case INPUT_COMMAND:
        return find_exposed_program(in->text, in->directory != NULL ? in->directory : "/", a);
    case INPUT_UNIT:
        return find_exposed_file_of_unit(in->text, a);
    case INPUT_GUEST:
        return find_exposed_file_of_guest(in->text, a);
    }
    return NULL;
}

static const char *describe_exposure(const struct root_input *in, const struct exposure *e,
                                     struct arena *a)
{
    const char *other_remedy =
        in->user_property != NULL ? arena_printf(a, "set %s, or ", in->user_property) : "";

    if (in->is_secret)
        return arena_printf(a,
                            "root uses a file for %s that another user can change or replace: let "
                            "only root change that file and its directories",
                            in->property);
    if (e->is_program)
        return arena_printf(a,
                            "%s runs %s as root, but another user can change %s, and so become "
                            "root: %slet only root change that",
                            in->property, e->path, e->writable, other_remedy);
    return arena_printf(a,
                        "root uses %s for %s, but another user can change %s, and so decide what "
                        "root finds there: let only root change that, or use another path",
                        e->path, in->property, e->writable);
}

void root_inputs_examine(struct root_inputs *l)
{
    for (struct root_input *in = l->first; in != NULL; in = in->next) {
        [[gnu::cleanup(arena_release)]] struct arena scratch = {0};
        const struct exposure *found = find_exposure(in, &scratch);

        in->risk = found != NULL ? describe_exposure(in, found, &l->arena) : NULL;
    }
}
