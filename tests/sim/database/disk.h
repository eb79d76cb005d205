/* The files of WAL on the disk of each node. Only a history with an archive has any.
 *
 * A name and its contents are apart, as in a file system. So a hard link takes no space, and shows
 * whatever is written under the other name. */
#ifndef HOLDFAST_SIM_DATABASE_DISK_H
#define HOLDFAST_SIM_DATABASE_DISK_H

#include "tests/sim/database/world.h"

enum { SEGMENT_RECORDS = 4, FILES_MAX = 1024, SPOOLS_MAX = 32, FILE_NAME_BYTES = 32 };
#define SEGMENT_BYTES (SEGMENT_RECORDS * world.record_bytes)

struct file_name {
    unsigned timeline;
    unsigned segment; /* 0: this is the timeline's history file. */
};

struct contents {
    uint16_t records[SEGMENT_RECORDS]; /* Of a segment; 0: nothing was written there. */
    uint16_t history; /* Of a history file: the first record of its timeline stands for its text. */
};

struct inode {
    struct contents contents;
    unsigned links;
    bool takes_space; /* A history file is too small to count. */
};

enum archive_status { STATUS_NONE, STATUS_READY, STATUS_DONE };

struct file {
    struct file_name name;
    struct inode *inode;        /* NULL: only the status is left. */
    enum archive_status status; /* Only in pg_wal. */
    uint64_t status_ms;
};

/* A directory. Its files have no order, and move when one is removed. */
struct files {
    char path[64];
    unsigned count;
    struct file items[FILES_MAX];
};

struct disk {
    unsigned capacity, used; /* In segments. */
    bool fills_to_the_brim;  /* Without room for a segment, it has none for a small file either. */
    struct files pg_wal;
    unsigned pg_wal_number; /* Of its inode, which is another after a clone. */
    struct files spools[SPOOLS_MAX];
    unsigned spool_count;
};

#define EACH_FILE(f, files) \
    for (struct file * (f) = (files)->items; (f) < (files)->items + (files)->count; (f)++)
/* This order allows to remove the present file. */
#define EACH_FILE_BACKWARDS(f, files) \
    for (struct file * (f) = (files)->items + (files)->count; (f)-- > (files)->items;)
#define EACH_SPOOL(s, disk) \
    for (struct files * (s) = (disk)->spools; (s) < (disk)->spools + (disk)->spool_count; (s)++)

struct disk *disk_of(const struct node *n);
bool disk_has_room(const struct node *n, unsigned segments);
bool disk_takes_small_files(const struct node *n);
/* Return whether any directory of the disk has the file, with these contents. */
bool disk_has(const struct node *n, struct file_name name, struct contents contents);
bool disk_has_spooled(const struct node *n, struct file_name name, struct contents contents);
void disk_wipe(struct node *n);

/* Get a file or a status that is left of one; NULL: there is neither. */
struct file *files_find(struct files *files, struct file_name name);
/* Get the contents of a file; NULL: there is none. */
struct inode *files_open(struct files *files, struct file_name name);
/* Give `inode` another name, which must be free. */
struct file *files_link(struct files *files, struct file_name name, struct inode *inode);
/* Open a file of pg_wal, and create it if need be. Returns NULL if the disk is full. */
struct file *file_create(struct node *n, struct file_name name);
/* Remove a file, and leave its status. */
void file_unlink(struct node *n, struct files *files, struct file *f);
/* Remove a file with its status. */
void file_remove(struct node *n, struct files *files, struct file *f);
void file_set_status(struct file *f, enum archive_status status);

bool contents_equal(struct contents a, struct contents b);
/* The text lasts until the next call. */
const char *file_name_text(struct file_name name);
/* Parse the name at the beginning of `text`. Returns false if there is none. */
bool file_name_parse(const char *text, struct file_name *ret);

#endif
