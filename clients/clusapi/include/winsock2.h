/* Provides Linux sockets under the Windows header name. Cluster programs include this header for
 * gethostname() and inet_addr(), or only out of habit. Errors are in errno. */
#ifndef HOLDFAST_WINSOCK2_H
#define HOLDFAST_WINSOCK2_H

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "windows.h"

typedef int SOCKET;
#define INVALID_SOCKET (-1)
#define SOCKET_ERROR (-1)
#define closesocket close

typedef struct WSAData {
    WORD wVersion, wHighVersion;
} WSADATA, *LPWSADATA;

/* Linux sockets need no initialization, so WSAStartup only reports a version. */
static inline int WSAStartup(WORD wVersionRequested, LPWSADATA lpWSAData)
{
    lpWSAData->wVersion = wVersionRequested;
    lpWSAData->wHighVersion = MAKEWORD(2, 2);
    return 0;
}

static inline int WSACleanup(void)
{
    return 0;
}

#endif
