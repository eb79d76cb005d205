/* The client file: a cluster's name, the addresses and keys of its holdfast-web servers, and a
 * token. `holdfast token create --client-file` prints it. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_CLIENT_FILE_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_CLIENT_FILE_H

#include "base/key_id.h"
#include "base/value.h"
#include "net/address.h"

enum { WEB_PORT_DEFAULT = 7443 };

struct client_file {
    const char *path;
    const char *cluster;       /* The cluster's name; "" if the file has none. */
    struct address_list nodes; /* The node addresses; those beyond the list's size are dropped. */
    struct key_id *keys;
    size_t key_count;
    bool trusts_system; /* Also accept any certificate that Windows trusts. */
    const char *token;
};

/* Read the client file at `path`, in UTF-8 or in UTF-16 with a byte order mark. Returns 0,
 * ERROR_INVALID_DATA if it is damaged, or a read error; then *ret_why is a message in the arena
 * that quotes nothing of the file, and *ret has the settings before the damage. */
[[nodiscard]] uint32_t client_file_read(const char *path, struct arena *a, struct client_file *ret,
                                        const char **ret_why);

#endif
