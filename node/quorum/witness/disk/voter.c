#include "node/quorum/witness/disk/voter.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "api/witness.h"
#include "base/log/log.h"
#include "net/name_cache.h"
#include "node/host/identity/advertise_address.h"

const char *witness_daemon_socket(const struct config *host, struct arena *a)
{
    return arena_printf(a, "%s/witness.sock", host->data_dir);
}

char *witness_daemon_data_dir(int dir_fd, struct arena *a)
{
    return arena_printf(a, "/proc/self/fd/%d/witness", dir_fd);
}

/* A TLS key belongs to one member, so under an external CA the witness needs its own key files. */
static char *make_witness_tls_file_path(const char *path, const char *suffix, struct arena *a)
{
    return arena_printf(a, "%.*s/" WITNESS_NAME "%s", (int)(strrchr(path, '/') - path), path,
                        suffix);
}

struct config witness_daemon_config(const struct config *host, uint32_t port, struct arena *a)
{
    struct config c = *host;
    struct address address = host->listen;
    char text[300], *why = NULL;

    /* Use the host node's data directory here: the search may need the peer address in it. */
    if (advertise_address_find(&c, &why) != 0)
        log_warn("witness", "%s", why);
    free(why);
    c.join = config_self(host)->address;
    (void)address_parse(c.join, 0, &address);
    address.port = c.listen.port = c.reached.port = (uint16_t)port;
    c.node = arena_printf(a, WITNESS_NAME);
    c.address = arena_printf(a, "%s", address_format(&address, text, sizeof text));
    c.peers[0] = (struct config_peer){
        .id = 1, .name = c.node, .address = c.address, .role = CONSENSUS_VOTER, .witness = true};
    c.peer_count = 1;
    c.socket = arena_printf(a, "%s", witness_daemon_socket(host, a));
    c.client_address = c.secret = NULL;
    c.profile_unused = false;
    if (host->tls.key != NULL) {
        c.tls.key = make_witness_tls_file_path(host->tls.key, ".key", a);
        c.tls.certificate = make_witness_tls_file_path(host->tls.key, ".crt", a);
    }
    return c;
}

bool witness_daemon_start(struct spawn *child, const struct config *host, uint32_t node,
                          uint32_t port, int dir_fd, voter_main run)
{
    const struct spawn_plan plan = {.parent_death_signal = SIGKILL, .limit_ms = SPAWN_FOREVER};
    struct arena a = {0};

    if (!spawn_fork(child, &plan))
        return child->error == 0;
    prctl(PR_SET_NAME, "holdfast-witn");
    /* Log under the witness's name, but still through the arbiter process's log writer. */
    (void)log_open(NULL, WITNESS_NAME, host->debug ? LOG_DEBUG_ : LOG_INFO_);
    name_cache_load(host->data_dir, false);
    struct config c = witness_daemon_config(host, port, &a);
    c.witness_host = node;
    c.data_dir = witness_daemon_data_dir(dir_fd, &a);
    log_exit(run(&c));
}
