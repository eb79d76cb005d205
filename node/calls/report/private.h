/* The stages of collecting a bug report (collector.h). Each blocks, and notes what is missing. */
#ifndef HOLDFAST_NODE_CALLS_REPORT_PRIVATE_H
#define HOLDFAST_NODE_CALLS_REPORT_PRIVATE_H

#include <glob.h>

#include "node/calls/report/redactor.h"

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
    struct bytes config;       /* The configuration file, with secrets masked. */
    struct collected *peers;   /* The node names in the configuration file. */
    struct collected *answers; /* The daemon's answers to calls. */
    struct redactor redactor;
    bool lacks_properties; /* The daemon has not listed all resources, so secrets may be unknown. */
    bool withholds_services; /* Omit service logs: not requested, or they cannot be redacted. */
    struct bytes names;      /* Names of cluster objects; never masked as possible secrets. */
    size_t written;
};

/* collector.c */
void collector_add_named_value(struct collector *c, struct collected **list, const char *name,
                               const struct value *tree);
/* Find the files whose path is `literal` followed by `pattern`. The caller calls globfree(). */
glob_t collector_glob(struct collector *c, const char *literal, const char *pattern);

/* part.c */
void write_report_header(struct collector *c);
/* Add `text` to the bug report as `file`, with its secrets masked. Releases `text`. */
void write_redacted_text_file(struct collector *c, const char *file, struct bytes *text);
void write_redacted_json_file(struct collector *c, const char *file, const struct value *tree);
void write_redacted_definition(struct collector *c);
/* Note in the report what is missing or truncated. `subject` and `text` must not quote a file. */
void write_report_note(struct collector *c, const char *reason, const char *subject,
                       const char *text);
void note_unreadable_file(struct collector *c, const char *path, int error);
void write_report_end_marker(struct collector *c);

/* Read the configuration file for the bug report (config_file.c). Returns 0 or an errno. */
int collect_config(struct collector *c, const char *path);
void collect_state(struct collector *c);   /* state.c */
void collect_secrets(struct collector *c); /* secrets.c */
void collect_logs(struct collector *c);    /* logs.c */

#endif
