/* The steps of the collector: see collector.h. Each blocks, and notes what it cannot get. */
#ifndef HOLDFAST_NODE_REPORT_PRIVATE_H
#define HOLDFAST_NODE_REPORT_PRIVATE_H

#include <glob.h>

#include "node/report/redactor.h"

struct collected {
    const char *name;
    const struct value *tree;
    struct collected *next;
};

struct collector {
    struct arena arena;
    const struct value *request;
    uint64_t since_ms, until_ms;
    const char *node, *data, *socket, *alert_dir;
    const char *log;           /* NULL: the daemon writes to standard error. */
    struct bytes config;       /* The file as it is reported. */
    struct collected *peers;   /* The names in that file. */
    struct collected *answers; /* The daemon's answers to calls. */
    struct redactor redactor;
    bool lacks_properties;   /* `answers` may lack resources, and so their variables. */
    bool withholds_services; /* Their logs are not asked for, or cannot be redacted. */
    struct bytes names;      /* Of the cluster's objects, which no argument may mask. */
    size_t written;
};

/* collector.c */
void collector_add(struct collector *c, struct collected **list, const char *name,
                   const struct value *tree);
/* Find the files whose path is `literal` followed by `pattern`. The caller calls globfree(). */
glob_t collector_glob(struct collector *c, const char *literal, const char *pattern);

/* part.c */
void part_begin(struct collector *c);
/* Releases `text`. */
void part_write_text(struct collector *c, const char *file, struct bytes *text);
void part_write_tree(struct collector *c, const char *file, const struct value *tree);
void part_write_definition(struct collector *c);
/* Report what is missing or truncated. `subject` and `text` must not quote the contents of a
 * file. */
void part_write_note(struct collector *c, const char *reason, const char *subject,
                     const char *text);
void part_note_unreadable(struct collector *c, const char *path, int error);
void part_end(struct collector *c);

/* config_file.c. Returns 0 or an errno. */
int collect_config(struct collector *c, const char *path);
void collect_state(struct collector *c);   /* state.c */
void collect_secrets(struct collector *c); /* secrets.c */
void collect_logs(struct collector *c);    /* logs.c */

#endif
