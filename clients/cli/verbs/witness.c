/* `holdfast cluster witness`: shows, adds, replaces and removes the witness of two nodes. The
 * daemon sets up a share, a bucket or fencing (witness_tiebreaker.h), and this file a shared disk.
 *
 * The nodes test and format the disk (node/quorum/witness/disk/steps.h). Then one write to the
 * registry makes it the witness disk, and the nodes do the rest. A removal deletes that value last.
 * So the command can be repeated after an interruption at any point. */
#include "api/witness.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/verbs/witness_tiebreaker.h"
#include "clients/common/tree.h"

#define ABOUT "witness"

enum { POLL_MS = 200, FIRST_CHECKS_MS = 15000, REG_BINARY_TYPE = 3, NODE_EVICT_FORCE = 0x1 };

struct setup {
    struct cli *cli;
    /* The last reply to cluster.status. The next members are derived from it. */
    const struct value *status;
    const struct value *witness;      /* NULL: the cluster has no witness disk. */
    const struct value *tiebreaker;   /* NULL: the cluster has no share, bucket or fencing. */
    const struct value *member;       /* The witness's entry in the node list, or NULL. */
    const struct value *witness_node; /* The entry of a node that only votes, or NULL. */
    const char *hosts[2];             /* The nodes that share the disk, the contacted node first. */
    unsigned node_count;              /* The number of nodes, not counting the disk witness. */
    const char *down;                 /* A node that is down, or NULL. */
    /* The parameters of the witness.step calls; NULL until they are known. */
    const char *disk, *uuid, *token, *address;
    uint32_t port;
    bool forgets;
    const struct value *answer;
};

static int refuse_change(const struct setup *s, const char *message, const char *advice)
{
    cli_report(s->cli, ABOUT, ERROR_INVALID_STATE, message, advice);
    return CLI_FAILED;
}

static int read_status(struct setup *s)
{
    int status = cli_read(s->cli, "cluster.status", NULL, ABOUT, &s->status);

    if (status != CLI_DONE)
        return status;
    const struct value nodes = tree_array_at(s->status, "nodes");
    s->witness = value_get_map(s->status, "witness");
    s->tiebreaker = value_get_map(s->status, "tiebreaker");
    s->member = s->witness != NULL ? tree_find_named(&nodes, WITNESS_NAME) : NULL;
    s->hosts[0] = s->hosts[1] = value_text(s->status, "node");
    s->node_count = 0;
    s->down = NULL;
    s->witness_node = NULL;
    VALUE_EACH (node, &nodes) {
        const char *name = value_text(node, "name");

        if (node == s->member)
            continue;
        s->node_count++;
        if (value_is_true(node, "witness"))
            s->witness_node = node;
        if (field_equals(node, "state", "Down"))
            s->down = name;
        else if (strcmp(name, s->hosts[0]) != 0 && !value_is_true(node, "witness"))
            s->hosts[1] = name;
    }
    return CLI_DONE;
}

static int run_witness_step(struct setup *s, unsigned host, const char *name)
{
    struct cli *cli = s->cli;
    struct call call;

    call_init(&call, "witness.step", false);
    call.begins = true;
    call_str(&call, "name", s->hosts[host]);
    call_str(&call, "step", name);
    call_str(&call, "device", s->disk == NULL ? cli->options[OPTION_DISK] : NULL);
    call_str(&call, "disk", s->disk);
    call_str(&call, "uuid", s->uuid);
    call_str(&call, "token", s->token);
    call_str(&call, "address", s->address);
    call_uint(&call, "port", s->port);
    if (cli_has(cli, OPTION_FORCE))
        call_true(&call, "force");
    return cli_call(cli, &call, arena_printf(&cli->arena, "node %s", s->hosts[host]), &cli->arena,
                    &s->answer);
}

static bool try_witness_step(struct setup *s, unsigned host, const char *name)
{
    s->cli->quiet = true;
    int status = run_witness_step(s, host, name);
    s->cli->quiet = false;
    return status == CLI_DONE;
}

/* Create the witness disk's registry value, which must not exist; delete it if `text` is NULL. */
static int write_witness_setting(struct setup *s, const char *text)
{
    const struct value *result;
    struct call call;

    call_init(&call, "registry.write", true);
    struct sink *to = call_value(&call, "steps");
    sink_array(to, text != NULL ? 2 : 1);
    sink_value(to, TREE_OF(TREE_PAIR("do", tree_text(text != NULL ? "absent" : "delete")),
                           TREE_PAIR("key", tree_text(WITNESS_KEY)),
                           TREE_PAIR("value", tree_text(WITNESS_VALUE))));
    if (text != NULL) {
        sink_map(to, 5);
        sink_kv_str(to, "do", "set");
        sink_kv_str(to, "key", WITNESS_KEY);
        sink_kv_str(to, "value", WITNESS_VALUE);
        sink_kv_uint(to, "type", REG_BINARY_TYPE);
        sink_kv_bin(to, "data", text, strlen(text));
    }
    return cli_call(s->cli, &call, ABOUT, &s->cli->arena, &result);
}

/* --------------------------------------------------------------------- waiting */

/* Return whether both nodes report `uuid` as their witness disk; "" stands for no disk. */
static bool nodes_report_witness_disk(struct setup *s, const char *uuid)
{
    for (unsigned i = 0; i < 2; i++)
        if (!try_witness_step(s, i, "status") || !field_equals(s->answer, "uuid", uuid))
            return false;
    return true;
}

static bool no_witness_step_is_running(struct setup *s)
{
    for (unsigned i = 0; i < 2; i++)
        if (try_witness_step(s, i, "status") ? value_is_true(s->answer, "busy")
                                             : s->cli->refused == ERROR_RETRY)
            return false;
    return true;
}

static bool witness_is_ready(struct setup *s)
{
    return value_is_true(s->witness, "votes") && value_number(s->status, "voters_up") >= 3 &&
           nodes_report_witness_disk(s, value_text(s->witness, "uuid"));
}

/* An evicted member and a tiebreaker are not listed, but count as voters until Raft has removed
 * them. */
static bool witness_has_lost_vote(struct setup *s)
{
    uint64_t listed = 0;

    VALUE_EACH (node, value_get(s->status, "nodes"))
        listed += field_equals(node, "role", "voter");
    return listed == value_number(s->status, "voters");
}

static bool tiebreaker_votes(struct setup *s)
{
    return value_is_true(s->tiebreaker, "votes") &&
           !field_equals(s->tiebreaker, "phase", "unseated");
}

static bool nodes_report_no_witness_disk(struct setup *s)
{
    return nodes_report_witness_disk(s, "");
}

static int poll_until(struct setup *s, bool (*is_done)(struct setup *), const char *otherwise)
{
    uint64_t end_ms =
        s->cli->deadline_ms != 0 ? s->cli->deadline_ms : clock_boot_ms() + WITNESS_STEP_MS;
    int status;

    while ((status = read_status(s)) == CLI_DONE && !is_done(s)) {
        if (clock_boot_ms() + POLL_MS >= end_ms) {
            cli_report(s->cli, ABOUT, ERROR_TIMEOUT, otherwise,
                       "fix what `holdfast cluster status` reports, and repeat this command");
            return CLI_TIMED_OUT;
        }
        sleep_ms(POLL_MS);
    }
    return status;
}

/* -------------------------------------------------------------------- removing */

static int evict_witness(struct setup *s)
{
    const struct value *result;
    struct call call;

    if (s->down != NULL && field_equals(s->member, "role", "voter"))
        return refuse_change(s,
                             arena_printf(&s->cli->arena,
                                          "%s is down, so quorum may depend on the witness",
                                          s->down),
                             "start that node, or evict it if it is permanently lost");
    call_init(&call, "node.evict", true);
    call_str(&call, "name", WITNESS_NAME);
    /* A mirror lets the witness go only by force, which is safe if another one follows. */
    call_uint(&call, "flags", cli_has(s->cli, OPTION_REMOVE) ? 0 : NODE_EVICT_FORCE);
    return cli_call(s->cli, &call, ABOUT, &s->cli->arena, &result);
}

/* Remove the witness, even if its disk is dead. With `is_inspected`, the disk is known to work. */
static int remove_witness(const struct setup *from, bool is_inspected)
{
    struct setup s = *from;
    bool works = is_inspected || (value_text(s.witness, "host")[0] != '\0' &&
                                  value_text(s.member, "trouble")[0] == '\0');

    s.disk = value_text(s.witness, "disk");
    s.uuid = value_text(s.witness, "uuid");
    int status = s.member != NULL ? evict_witness(&s) : CLI_DONE;
    if (status == CLI_DONE)
        status = poll_until(&s, witness_has_lost_vote, "the evicted witness still has its vote");
    if (status == CLI_DONE)
        status = write_witness_setting(&s, NULL);
    if (status == CLI_DONE && works)
        status = poll_until(&s, nodes_report_no_witness_disk,
                            "a node still uses the former witness disk");
    if (status == CLI_DONE &&
        !(works && (try_witness_step(&s, 0, "wipe") || try_witness_step(&s, 1, "wipe"))) &&
        !is_inspected)
        fprintf(s.cli->io->err,
                "! the former witness disk %s may still be reserved: before you reuse it, see "
                "`holdfast disk release --help`\n",
                s.disk);
    return status;
}

static int remove_tiebreaker(struct setup *s)
{
    int status = tiebreaker_request(s->cli, &(struct wanted_tiebreaker){.kind = "none"}, false);

    if (status == CLI_DONE)
        status = poll_until(s, witness_has_lost_vote, "the former witness still has its vote");
    return status;
}

/* ---------------------------------------------------------------------- adding */

static int inspect_disk(struct setup *s)
{
    int status = run_witness_step(s, 0, "inspect");

    if (status != CLI_DONE)
        return status;
    const char *key = value_text(s->answer, "key");
    s->disk = value_text(s->answer, "disk");
    s->uuid = value_text(s->answer, "uuid");
    status = run_witness_step(s, 1, "inspect");
    if (status == CLI_DONE && strcmp(key, value_text(s->answer, "key")) != 0)
        return refuse_change(s, "the nodes have different files " WITNESS_NAME ".key",
                             "copy the witness's key and certificate from one node to the other");
    return status;
}

static int test_witness_port(struct setup *s)
{
    int status = CLI_DONE;

    for (unsigned i = 0; i < 2 && status == CLI_DONE; i++) {
        status = run_witness_step(s, i, "listen");
        if (status != CLI_DONE)
            break;
        s->address = value_text(s->answer, "address");
        status = run_witness_step(s, 1 - i, "dial");
    }
    return status;
}

/* Test the SCSI reservations, and format the witness disk. Each node takes the disk from the other
 * node, which must then fail to write. */
static int prepare_disk(struct setup *s)
{
    static const struct {
        unsigned host;
        const char *name;
    } steps[] = {{0, "take"},       {1, "take"},   {0, "locked-out"}, {0, "take"},
                 {1, "locked-out"}, {0, "format"}, {1, "read"}};
    int status = cli_invite_node(s->cli, WITNESS_NAME, &s->token);

    for (size_t i = 0; i < sizeof steps / sizeof steps[0] && status == CLI_DONE; i++) {
        status = run_witness_step(s, steps[i].host, steps[i].name);
        s->forgets |= status == CLI_DONE && value_is_true(s->answer, "forgets");
    }
    if (status != CLI_DONE)
        (void)try_witness_step(s, 0, "release");
    return status;
}

/* Set up the witness disk. A former witness stays until the new disk is tested, unless it is on
 * that disk. */
static int install_witness(struct setup *s, bool is_same)
{
    bool is_tested = value_number(s->witness, "port") == s->port;
    int status = is_tested ? CLI_DONE : test_witness_port(s);

    if (status == CLI_DONE && !is_same)
        status = prepare_disk(s);
    if (status == CLI_DONE && s->witness != NULL)
        status = remove_witness(s, is_same);
    if (status == CLI_DONE && s->tiebreaker != NULL)
        status = remove_tiebreaker(s);
    if (status == CLI_DONE && is_same)
        status = prepare_disk(s);
    if (status == CLI_DONE)
        status = write_witness_setting(
            s, arena_printf(&s->cli->arena, WITNESS_FORMAT, s->disk, s->port, s->uuid));
    return status;
}

static int check_cluster_suits_witness(const struct setup *s)
{
    if (s->node_count == 2 && s->down != NULL)
        return refuse_change(
            s, arena_printf(&s->cli->arena, "%s is down, and cannot test the disk", s->down),
            "start holdfastd there");
    if (s->node_count != 2 || s->hosts[0] == s->hosts[1])
        return refuse_change(s,
                             "a witness disk is for a cluster of exactly two nodes that run groups",
                             "holdfast node list");
    if (s->tiebreaker != NULL && !cli_has(s->cli, OPTION_REPLACE))
        return refuse_change(s, "the cluster has a witness of another kind",
                             "add --replace to replace it");
    return CLI_DONE;
}

static int add_witness(struct setup *s)
{
    int status = check_cluster_suits_witness(s);

    if (s->port == 0)
        s->port = s->witness != NULL ? (uint32_t)value_number(s->witness, "port") : WITNESS_PORT;
    if (status == CLI_DONE)
        status = poll_until(s, no_witness_step_is_running,
                            "an earlier `cluster witness` still waits for a disk");
    if (status == CLI_DONE)
        status = inspect_disk(s);
    if (status != CLI_DONE)
        return status;
    bool is_same = field_equals(s->witness, "disk", s->disk);
    bool keeps = value_is_true(s->witness, "member") && !cli_has(s->cli, OPTION_REPLACE);
    if (keeps && (!is_same || value_number(s->witness, "port") != s->port))
        return refuse_change(s, "the cluster has a witness with another disk or port",
                             "add --replace to replace it");
    if (!keeps)
        status = install_witness(s, is_same);
    if (status == CLI_DONE)
        status = poll_until(s, witness_is_ready, "the witness does not vote yet");
    if (status == CLI_DONE && s->forgets)
        fputs("! this storage forgets reservations when it restarts. If it restarts while a node "
              "is paused or frozen, power that node off instead of resuming it\n",
              s->cli->io->err);
    return status;
}

/* Set up a share, a bucket or fencing. A witness disk stays until its successor is proved. */
static int add_tiebreaker(struct setup *s, const struct wanted_tiebreaker *wanted)
{
    int status = CLI_DONE;

    if (s->witness != NULL && !cli_has(s->cli, OPTION_REPLACE))
        return refuse_change(s, "the cluster has a witness disk", "add --replace to replace it");
    if (s->witness != NULL)
        status = tiebreaker_request(s->cli, wanted, true);
    if (status == CLI_DONE && s->witness != NULL)
        status = remove_witness(s, false);
    if (status == CLI_DONE)
        status = tiebreaker_request(s->cli, wanted, false);
    if (status == CLI_DONE)
        status = poll_until(s, tiebreaker_votes, "the witness does not vote yet");
    /* The command has succeeded. It waits a little more, to say whether either node can fail. */
    for (uint64_t end_ms = clock_boot_ms() + FIRST_CHECKS_MS;
         status == CLI_DONE && !tiebreaker_is_tested(s->tiebreaker) && clock_boot_ms() < end_ms &&
         (s->cli->deadline_ms == 0 ||
          clock_boot_ms() + 2 * (uint64_t)POLL_MS < s->cli->deadline_ms);) {
        sleep_ms(POLL_MS);
        status = read_status(s);
    }
    return status;
}

/* ----------------------------------------------------------------- the command */

static int show_witness(const struct setup *s)
{
    struct arena *a = &s->cli->arena;
    FILE *out = s->cli->io->out;
    const char *host = value_text(s->witness, "host");
    const struct value *shown = s->witness != NULL ? s->witness : s->tiebreaker;

    if (cli_has(s->cli, OPTION_JSON))
        return json_print_value(s->cli, shown != NULL ? shown : &TREE_NIL);
    if (shown != NULL && shown == s->tiebreaker) {
        tiebreaker_print(s->cli, s->tiebreaker);
        return CLI_DONE;
    }
    if (s->witness == NULL) {
        if (s->witness_node != NULL)
            fprintf(out, "The node %s is the witness.\n", text_field(a, s->witness_node, "name"));
        else
            fputs("The cluster has no witness.\n", out);
        return CLI_DONE;
    }
    fprintf(out, "The witness on disk %s ", text_field(a, s->witness, "disk"));
    if (host[0] == '\0')
        fputs("is not running. `holdfast cluster status` shows why.\n", out);
    else
        fprintf(out, "runs on %s, port %s, and %s.\n", text_field(a, s->witness, "host"),
                text_field(a, s->witness, "port"),
                value_is_true(s->witness, "votes") ? "votes" : "does not vote");
    return CLI_DONE;
}

static int read_options(struct setup *s, struct wanted_tiebreaker *ret)
{
    struct cli *cli = s->cli;
    const char *port = cli->options[OPTION_PORT], *device = cli->options[OPTION_DISK];
    int kinds = cli_has(cli, OPTION_SHARE) + cli_has(cli, OPTION_BUCKET) +
                cli_has(cli, OPTION_FENCING) + cli_has(cli, OPTION_DISK);

    if (kinds + cli_has(cli, OPTION_REMOVE) > 1)
        return cli_usage(cli, "give only one of --share, --bucket, --fencing, --disk and --remove");
    if (kinds == 0 && (cli_has(cli, OPTION_FORCE) || cli_has(cli, OPTION_REPLACE)))
        return cli_usage(cli, "--force and --replace need --share, --bucket, --fencing or --disk");
    if (device == NULL && port != NULL)
        return cli_usage(cli, "--port needs --disk");
    if (device != NULL && device[0] != '/')
        return cli_usage(cli, "--disk needs the absolute path of a device");
    if (port != NULL &&
        (!scan_u32(&port, &s->port) || *port != '\0' || s->port == 0 || s->port > UINT16_MAX))
        return cli_usage(cli, "--port needs a number from 1 to 65535");
    return tiebreaker_read_options(cli, ret);
}

static int remove_any_witness(struct setup *s)
{
    if (s->witness != NULL) {
        int status = remove_witness(s, false);

        s->witness = NULL;
        return status;
    }
    return s->tiebreaker != NULL ? remove_tiebreaker(s) : CLI_DONE;
}

/* Return whether the node that is asked has no quorum until it can use its bucket. */
static bool waits_for_bucket(struct cli *cli)
{
    const struct value *tiebreaker =
        value_get(cli_read_stale_quietly(cli, "cluster.status", NULL), "tiebreaker");

    return field_equals(tiebreaker, "kind", "bucket") &&
           field_equals(tiebreaker, "phase", "claiming");
}

int run_cluster_witness(struct cli *cli)
{
    struct wanted_tiebreaker wanted = {0};
    struct setup s = {.cli = cli};
    int status = read_options(&s, &wanted);

    /* The status can be read only once the new key has brought the quorum back. */
    if (status == CLI_DONE && wanted.key != NULL && waits_for_bucket(cli)) {
        status = tiebreaker_request(cli, &wanted, false);
        wanted.kind = NULL;
    }
    if (status == CLI_DONE)
        status = read_status(&s);
    if (!cli_has(cli, OPTION_TIMEOUT))
        cli->timeout_ms = WITNESS_STEP_MS + CALL_TIMEOUT_MS;
    if (status == CLI_DONE && cli_has(cli, OPTION_DISK))
        status = add_witness(&s);
    if (status == CLI_DONE && wanted.kind != NULL)
        status = add_tiebreaker(&s, &wanted);
    if (status == CLI_DONE && cli_has(cli, OPTION_REMOVE))
        status = remove_any_witness(&s);
    return status == CLI_DONE ? show_witness(&s) : status;
}
