/* A file in the data directory that a thread writes, since the disk may hang. Loop thread. */
#ifndef HOLDFAST_NODE_HOST_BACKGROUND_FILE_H
#define HOLDFAST_NODE_HOST_BACKGROUND_FILE_H

struct background_file;

/* `dir` and `name` are borrowed until the close. `is_durable`: fsync each write. */
struct background_file *background_file_open(const char *dir, const char *name, bool is_durable);
/* Replace the file's contents by `text`, in a background thread. A failure is logged. */
void background_file_write(struct background_file *f, const char *text);
/* Wait until the last text is written, and free `f`. */
void background_file_close(struct background_file *f);
/* Get the whole file, or "" if it cannot be read; the caller frees it. Blocks. */
char *background_file_read(const char *dir, const char *name);

#endif
