/* Translates Pacemaker's configuration, the CIB, into a definition. docs/reference/pacemaker.md has
 * the rules. Pure: it opens no file, and needs no cluster. Any thread. */
#ifndef HOLDFAST_CLIENTS_DEFINITION_IMPORT_IMPORT_H
#define HOLDFAST_CLIENTS_DEFINITION_IMPORT_IMPORT_H

#include "base/value.h"

enum { IMPORT_BYTES_MAX = 32 << 20 };

/* The result of translating an element of the CIB, from best to worst. FATE_TO_DO is a task for the
 * operator, and belongs to no element. */
enum fate { FATE_NOT_NEEDED, FATE_CARRIED, FATE_CHANGED, FATE_DROPPED, FATE_LEFT_OUT, FATE_TO_DO };

extern const char *const fate_words[FATE_TO_DO + 1];

struct imported {
    struct value definition; /* A tree as in clients/definition/definition.h. */
    /* Maps {result, id, element, line, text} in the order of the file, then {result, text} for each
     * task. `result` is one of fate_words. Texts may quote any characters, but no parameters. */
    struct value report;
    unsigned counts[FATE_TO_DO + 1];
    struct value stopped; /* Names of the resources that Pacemaker is told not to run. */
    /* The data for `cluster adopt`; nil if the report says why no takeover is possible. `running`
     * has the nodes of each resource, `wanted` true for the resources that should run, and `calls`
     * the API calls (as steps of whatif.run) that carry Pacemaker's other state over. */
    struct value adoption;
};

struct import_error {
    unsigned line; /* 0: the whole file. */
    const char *cause, *remedy;
};

/* Translate the CIB in `text`. Passwords are masked unless `with_secrets`. Results are allocated in
 * the arena `a`. Returns false and fills `error` if the text is no CIB, too large or too deep. */
bool import_pacemaker(struct arena *a, const char *text, size_t len, bool with_secrets,
                      struct imported *ret, struct import_error *error);

#endif
