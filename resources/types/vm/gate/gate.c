#include "resources/types/vm/gate/gate.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resources/types/vm/gate/update.h"
#include "resources/types/vm/gate/verdict.h"

enum { LOCK_TRIES = 10, LOCK_STEP_MS = 10 };

static bool is_open_file(int fd, const char *path)
{
    struct stat opened, named;

    return fd >= 0 && fstat(fd, &opened) == 0 && stat(path, &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

/* The hook tests the lock by taking it for a moment. If the lock cannot be had, the hook asks the
 * daemon instead, so that is no failure. */
void gate_permit_starts(const struct guest *g)
{
    static int permit = -1;

    if (!g->is_claimed)
        return;
    const char *path =
        qemu_runtime_file_path(g->uri, g->name, GATE_PERMIT_SUFFIX, &g->driver->call);

    if (is_open_file(permit, path))
        return;
    if (permit >= 0)
        close(permit);
    permit = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    for (int tries = 1; permit >= 0 && flock(permit, LOCK_EX | LOCK_NB) != 0; tries++) {
        if (tries == LOCK_TRIES) {
            close(permit);
            permit = -1;
        }
        poll(NULL, 0, LOCK_STEP_MS);
    }
}

/* A change of the metadata would wait for an open job, as of a migration whose target hangs. */
void gate_remove_ticket(const struct guest *g)
{
    virDomainJobInfo job;

    if (g->domain == NULL)
        return;
    driver_progress(CONNECTION_CALL_MS, "libvirt");
    char *ticket = virDomainGetMetadata(g->domain, VIR_DOMAIN_METADATA_ELEMENT, TICKET_NAMESPACE,
                                        VIR_DOMAIN_AFFECT_LIVE);

    if (ticket != NULL && virDomainGetJobInfo(g->domain, &job) == 0 &&
        job.type == VIR_DOMAIN_JOB_NONE)
        virDomainSetMetadata(g->domain, VIR_DOMAIN_METADATA_ELEMENT, NULL, NULL, TICKET_NAMESPACE,
                             VIR_DOMAIN_AFFECT_LIVE);
    free(ticket);
}

int gate_run_command(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "update-gate") == 0)
        return gate_update_main(argv[0]);
    if (argc == 8 && strcmp(argv[1], GATE_VERDICT_COMMAND) == 0)
        return gate_verdict_main(&(struct start_attempt){.list = argv[2],
                                                         .socket = argv[3],
                                                         .node = argv[4],
                                                         .step = argv[5],
                                                         .name = argv[6],
                                                         .uuid = argv[7]});
    fprintf(stderr, "%s: only holdfast-monitor runs this program\n", argv[0]);
    return 2;
}
