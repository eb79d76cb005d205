/* The client file: a cluster's name, the addresses and keys of its holdfast-web servers, and a
 * token. `holdfast token create --client-file` prints it. Any thread. */
#ifndef HOLDFAST_CLIENTS_DLL_CLIENT_FILE_H
#define HOLDFAST_CLIENTS_DLL_CLIENT_FILE_H

#include "base/key_id.h"
#include "base/value.h"
#include "net/address.h"

enum { WEB_PORT_DEFAULT = 7443 };

struct client_file {
    const char *path;
    const char *cluster;       /* "" if the file does not say. */
    struct address_list nodes; /* The first ones, if the file has more than a list holds. */
    struct key_id *keys;
    size_t key_count;
    bool trusts_system; /* A certificate that Windows trusts is as good as a listed key. */
    const char *token;
};

/* Read the file at `path` into `a`. It may be UTF-8, or UTF-16 with a byte order mark. Returns 0,
 * ERROR_INVALID_DATA if it is damaged, or why it cannot be read; then *ret_why is a sentence in
 * `a`, which quotes nothing of the file, and *ret has the lines before the damage. */
uint32_t client_file_read(const char *path, struct arena *a, struct client_file *ret,
                          const char **ret_why);

#endif
