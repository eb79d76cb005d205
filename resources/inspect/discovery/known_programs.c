#include "resources/inspect/discovery/known_programs.h"

#include <assert.h>

#include "base/format/json.h"

static const char known_programs_json[] = {
#embed "known_programs.json"
};

const struct value *known_list(const char *name, struct arena *a)
{
    const struct value *all = NULL;
    const char *why;

    (void)json_read(known_programs_json, sizeof known_programs_json, a, &all, &why);
    assert(value_get_array(all, name) != NULL);
    return value_get_array(all, name);
}

const struct value *known_program_of(const struct subject *s)
{
    VALUE_EACH (program, known_list("programs", s->a))
        VALUE_EACH (name, value_get(program, "names"))
            if (text_set_has(&s->programs, name->str))
                return program;
    return NULL;
}
