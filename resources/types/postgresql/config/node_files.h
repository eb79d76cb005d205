/* Reads the node's own configuration files, as PostgreSQL would. A file that cannot be read is a
 * fault, and never an empty configuration. Blocks while the disk hangs. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_NODE_FILES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_NODE_FILES_H

#include "resources/types/postgresql/instance.h"

/* The texts are in the instance's arena. A value that the files do not set is "". */
struct node_settings {
    const char *fault; /* Why the files cannot be read; NULL: they can. */
    const char *lines; /* All lines, without comments and without what Holdfast manages. */
    const char *settings_file, *access_file;
    const char *restore_command, *listen_addresses;
};
struct node_settings node_files_read_settings(struct instance *in);
/* Get the text of the node's own pg_hba.conf in *ret. Returns NULL, or why it cannot be read. */
const char *node_files_read_access(struct instance *in, const struct node_settings *s,
                                   const char **ret);
/* Get the path and the text of the node's own pg_ident.conf. Returns NULL, or why it cannot be
 * read. */
const char *node_files_read_maps(struct instance *in, const char **ret_path, const char **ret);

/* Get the listen_addresses of this node, if the property Settings has none; "": the default. That
 * is the value of its files, unless these were copied from another node or predate this driver. */
const char *node_files_listen_addresses(struct instance *in, const struct node_settings *s);
/* Note that a clone, rewind or restore has brought the files of another node. */
void node_files_note_copy(struct instance *in);
bool listen_addresses_has_wildcard(const char *value);

/* Get a number that changes when the file `path`, or a file in the directory `path`, appears,
 * disappears, is written, or gets other permissions. */
uint64_t node_files_stamp(struct instance *in, const char *path);
/* Like node_files_stamp(), for all absolute paths that occur in `text`. */
uint64_t node_files_stamp_named(struct instance *in, const char *text);

/* Get the next line of `*rest` without its indentation, and cut it off; NULL after the last. */
const char *next_line(char **rest);

#endif
