/* Decides whether a server's certificate is one of the cluster's. Any thread. */
#ifndef HOLDFAST_CLIENTS_DLL_TRUST_H
#define HOLDFAST_CLIENTS_DLL_TRUST_H

#include "clients/dll/client_file.h"

#include <windows.h>

#include <wincrypt.h>

/* Return whether the client file trusts `certificate` for the server `host`. *ret_key always gets
 * the certificate's key. For a key that the file lists, issuer, names and dates are ignored. */
bool client_file_trusts_certificate(const struct client_file *file, const wchar_t *host,
                                    PCCERT_CONTEXT certificate, struct key_id *ret_key);

#endif
