#include "resources/types/ocf/commands.h"

#include "net/message.h"
#include "resources/types/ocf/drbd/drbd.h"
#include "resources/types/ocf/metadata.h"

static int flush_output(void)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return 0;
    perror("cannot write the answer");
    return 1;
}

static void print_type(const struct type *t)
{
    struct message m;

    type_write(t, message_begin(&m));
    fwrite(m.bytes.data, 1, m.bytes.len, stdout);
    message_release(&m);
}

static int describe_agent(const char *type_name)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    struct metadata *m = arena_alloc(&a, sizeof *m);
    const char *wrong = NULL;
    struct agent agent;
    int status = 1;

    if (agent_find(type_name, &a, &agent, &wrong) == AGENT_FOUND)
        wrong = metadata_load(&agent, false, &a, m);
    if (wrong == NULL) {
        struct type t = metadata_to_type(m, &agent, &a);

        print_type(&t);
        status = flush_output();
    } else {
        fprintf(stderr, "%s\n", wrong);
    }
    return status;
}

int run_driver_subcommand(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "list") == 0) {
        agents_list(stdout);
        return flush_output();
    }
    if (argc == 3 && strcmp(argv[1], "describe") == 0)
        return describe_agent(argv[2]);
    if (argc == 2 && strcmp(argv[1], "drbd-fence-peer") == 0)
        return drbd_fence_peer();
    if (argc == 2 && strcmp(argv[1], "drbd-unfence-peer") == 0)
        return drbd_unfence_peer();
    if (argc == 2 && strcmp(argv[1], "drbd-resume") == 0)
        return drbd_fence_and_resume_io();
    if (argc == 2 && strcmp(argv[1], "drbd-fence-stale-peers") == 0)
        return drbd_fence_stale_peers();
    if (argc == 2 && strcmp(argv[1], "drbd-fence-failed-disks") == 0)
        return drbd_fence_failed_disks();
    fprintf(stderr, "usage: %s list | describe ocf:PROVIDER:AGENT\n", argv[0]);
    return 2;
}
