/* Decides whether a server's certificate is one of the cluster's. Any thread. */
#ifndef HOLDFAST_CLIENTS_DLL_TRUST_H
#define HOLDFAST_CLIENTS_DLL_TRUST_H

#include "clients/dll/client_file.h"

#include <windows.h>

#include <wincrypt.h>

/* Return whether `file` lets the server `host` show `certificate`. *ret_key is the certificate's
 * key in both cases. With a listed key, the issuer, the names and the dates do not matter. */
bool trust_check(const struct client_file *file, const wchar_t *host, PCCERT_CONTEXT certificate,
                 struct key_id *ret_key);

#endif
