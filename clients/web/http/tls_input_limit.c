#include "clients/web/http/tls_input_limit.h"

#include <errno.h>
#include <stdint.h>
#include <sys/socket.h>

static _Thread_local size_t taken_bytes;

static ssize_t recv_limited(gnutls_transport_ptr_t transport, void *buffer, size_t size)
{
    if (taken_bytes > TLS_INPUT_LIMIT_BYTES_MAX) {
        errno = ENOBUFS;
        return -1;
    }
    ssize_t len = recv((int)(intptr_t)transport, buffer, size, 0);
    if (len > 0)
        taken_bytes += (size_t)len;
    return len;
}

void tls_input_limit_install(gnutls_session_t session)
{
    gnutls_transport_set_pull_function(session, recv_limited);
}

void tls_input_limit_reset(void)
{
    taken_bytes = 0;
}
