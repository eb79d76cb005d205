#include "resources/types/postgresql/served/handshake.h"

#include <inttypes.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

enum {
    STEP_MS = 300
}; /* The limit of the connection, of the first answer, and of the handshake. */

static int connect_to(const char *address, const char *port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    const struct timeval limit = {.tv_usec = (suseconds_t)STEP_MS * 1000};
    struct addrinfo *found = NULL;

    if (getaddrinfo(address, port, &hints, &found) != 0)
        return -1;
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
                    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
                    connect(fd, found->ai_addr, found->ai_addrlen) != 0)) {
        close(fd);
        fd = -1;
    }
    freeaddrinfo(found);
    return fd;
}

/* Host names are skipped, because their lookup could block. */
static int connect_to_own_server(struct instance *in)
{
    const struct copy *self = &in->view.copies[in->view.self];
    const char *port = instance_text(in, "%" PRIu32, driver_number(in->d, "Port"));
    char *rest = instance_text(in, "%s,%s,127.0.0.1", self->hosts, self->addresses);
    uint64_t begin_ms = clock_boot_ms();
    int fd = -1;

    while (fd < 0 && rest != NULL && elapsed_ms(begin_ms) < STEP_MS)
        fd = connect_to(strsep(&rest, ","), port);
    return fd;
}

static bool negotiate(gnutls_session_t session, const char *floating, struct handshake *ret)
{
    unsigned count = 0;

    gnutls_handshake_set_timeout(session, STEP_MS);
    if (gnutls_handshake(session) < 0)
        return false;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);

    *ret = (struct handshake){.offers_tls = true,
                              .asks_for_certificate =
                                  gnutls_certificate_client_get_request_status(session) != 0,
                              .version = gnutls_protocol_get_version(session),
                              .certificate = certificates_read_chain(chain, count, floating)};
    /* The server logs nothing about a client that leaves gracefully before its first message. */
    gnutls_bye(session, GNUTLS_SHUT_RDWR);
    return true;
}

static bool start_tls(int fd, const char *floating, struct handshake *ret)
{
    gnutls_certificate_credentials_t credentials = NULL;
    gnutls_session_t session = NULL;
    bool is_done = false;

    if (gnutls_certificate_allocate_credentials(&credentials) < 0)
        return false;
    if (gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL) < 0)
        goto free_credentials;
    gnutls_transport_set_int(session, fd);
    is_done = gnutls_set_default_priority(session) >= 0 &&
              gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials) >= 0 &&
              negotiate(session, floating, ret);
    gnutls_deinit(session);
free_credentials:
    gnutls_certificate_free_credentials(credentials);
    return is_done;
}

bool handshake_make(struct instance *in, struct handshake *ret)
{
    /* The message SSLRequest of PostgreSQL's protocol has its length, and the code 1234.5679. */
    static const uint8_t request[] = {0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f};
    int fd = connect_to_own_server(in);
    char answer = '\0';

    if (fd < 0)
        return false;
    if (send(fd, request, sizeof request, MSG_NOSIGNAL) == (ssize_t)sizeof request &&
        recv(fd, &answer, 1, 0) == 1 && answer == 'N')
        *ret = (struct handshake){0};
    bool is_done = answer == 'N' || (answer == 'S' && start_tls(fd, in->view.floating, ret));

    close(fd);
    return is_done;
}
