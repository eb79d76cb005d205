/* Finds the paths and other words in a service's command, unit and configuration files.
 *
 * The record says which files a service has opened, but not by which names, and it lacks those that
 * are only opened when a client asks. The texts that the service has really read fill these gaps.
 * No program's syntax is known here, except that of units: a word only counts as a path if it leads
 * to something on the owner. Pure. */
#ifndef HOLDFAST_RESOURCES_INSPECT_MENTIONS_H
#define HOLDFAST_RESOURCES_INSPECT_MENTIONS_H

#include "base/value.h"

enum text_kind {
    TEXT_COMMAND,  /* A property, a unit's file or an environment file. */
    TEXT_SETTINGS, /* A configuration file. */
    TEXT_PROGRAM,  /* A script. It may name paths for cases that do not apply. */
};

struct source_text {
    enum text_kind kind;
    const char *path; /* "" for a property. */
    const char *text;
    bool is_roots; /* Only root may have written it. */
    struct source_text *next;
};

struct mention {
    const char *word; /* An absolute path, or in a command also a relative path or a name. */
    const struct source_text *source;
    bool is_optional; /* A unit has put "-" before it. */
    bool is_pattern;  /* `word` is the directory before a wildcard or variable. */
    bool is_created;  /* The line or script creates directories. */
    bool is_managed;  /* A unit has it as a StateDirectory or the like. */
    struct mention *next;
};

/* A zeroed struct with an arena is empty. Both lists have the newest first. */
struct mentions {
    struct arena *a;
    struct source_text *texts;
    struct mention *first;
    unsigned count;
    bool creates_directories; /* Some text does. */
};

/* Add a text and its mentions, of which there is a limited number. Blanks the comments in `text`,
 * which must live as long as the arena. */
void mentions_add(struct mentions *m, enum text_kind kind, const char *path, char *text,
                  bool is_roots);
/* Find a command or configuration file that has `word`, such as an address; NULL if none has. */
const struct source_text *mentions_find_word(const struct mentions *m, const char *word);

#endif
