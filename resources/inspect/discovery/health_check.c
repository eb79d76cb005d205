#include "resources/inspect/discovery/health_check.h"

#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/spawn.h"
#include "base/os/tree.h"
#include "base/text.h"
#include "resources/inspect/discovery/known_programs.h"
#include "resources/inspect/local_ports.h"
#include "resources/os/probe.h"

enum { TARGETS_MAX = 4, TRIAL_MS = 2500 };

struct health_check {
    const char *kind; /* "Http", "Command" or "Tcp"; NULL: no check has passed. */
    const char *value, *asks;
    uint16_t port;
};

struct trials {
    struct subject *s;
    uint64_t end_ms;
    const struct noted_port *targets[TARGETS_MAX];
    unsigned count;
};

/* ------------------------------------------------------------------- targets */

/* Get the host by which a check on any node reaches the socket; NULL if there is none. */
static const char *host_on_every_node(const struct noted_port *p)
{
    if (name_is_in_list(p->address, ":: ::1"))
        return "localhost";
    if (strcmp(p->address, "0.0.0.0") == 0)
        return "127.0.0.1";
    return address_is_on_every_node(p->address) ? p->address + (p->address[0] == ':' ? 7 : 0)
                                                : NULL;
}

/* Clients use a TCP port that is open to the network, and mostly the lowest one. */
static unsigned rank(const struct noted_port *p)
{
    bool is_wildcard = name_is_in_list(p->address, "0.0.0.0 ::");

    return (unsigned)p->is_udp << 19 | (unsigned)!is_wildcard << 18 | (unsigned)p->port << 1 |
           (strchr(p->address, ':') != NULL);
}

static bool has_target(const struct trials *t, uint16_t port)
{
    for (unsigned i = 0; i < t->count; i++)
        if (t->targets[i]->port == port)
            return true;
    return false;
}

static int compare_ports(const void *a, const void *b)
{
    return (int)rank(a) - (int)rank(b);
}

/* A port that the kernel has chosen is another one after the next start. */
static void choose_targets(struct trials *t)
{
    qsort(t->s->ports, t->s->port_count, sizeof *t->s->ports, compare_ports);
    for (const struct noted_port *p = t->s->ports; p < t->s->ports + t->s->port_count; p++)
        if (t->count < TARGETS_MAX && host_on_every_node(p) != NULL && !has_target(t, p->port) &&
            (t->count == 0 || !port_is_ephemeral(p->port)))
            t->targets[t->count++] = p;
}

/* -------------------------------------------------------------------- trials */

static const char *replace_all(const char *text, const char *mark, const char *value,
                               struct arena *a)
{
    for (const char *at; (at = strstr(text, mark)) != NULL;)
        text = arena_printf(a, "%.*s%s%s", (int)(at - text), text, value, at + strlen(mark));
    return text;
}

/* A process that is left may keep its connection, and so block a server with one thread. Killing
 * the command's process group is not enough, because timeout(1) makes a group of its own. */
static bool command_passes(const char *command, uint32_t limit_ms)
{
    struct tree leftovers = {0};
    struct spawn child;

    prctl(PR_SET_CHILD_SUBREAPER, 1);
    bool passes = spawn_run(
        &child, &(struct spawn_plan){.argv = (const char *[]){"/bin/sh", "-c", command, NULL},
                                     .input = SPAWN_NULL,
                                     .output = SPAWN_NULL,
                                     .errors = SPAWN_NULL,
                                     .directory = "/",
                                     .parent_death_signal = SIGKILL,
                                     .limit_ms = limit_ms,
                                     .excuses_cpu_wait = true,
                                     .give_up_ms = SPAWN_DYING_MS});

    tree_kill(&leftovers, getpid(), NULL, 0);
    tree_release(&leftovers);
    spawn_reap_all(NULL);
    return passes;
}

static bool probe_passes(const struct trials *t, const struct health_check *c, uint32_t limit_ms)
{
    pid_t service = t->s->pids.len > 0 ? *(const pid_t *)(void *)t->s->pids.data : 0;
    struct probe probe;
    char why[256];

    return (strcmp(c->kind, "Http") == 0 ? probe_parse_http(c->value, t->s->a, &probe)
                                         : probe_parse_tcp(c->value, t->s->a, &probe)) == NULL &&
           probe_run(&probe, limit_ms, service, why, sizeof why) == PROBE_PASSED;
}

static const char *fill_in(const char *text, const struct noted_port *at, struct arena *a)
{
    return replace_all(replace_all(text, "{host}", host_on_every_node(at), a), "{port}",
                       arena_printf(a, "%u", at->port), a);
}

/* A connection takes no time to speak of, so it is tried even after the end. */
static struct health_check try_check(const struct trials *t, const struct value *known,
                                     const struct noted_port *at)
{
    struct health_check c = {value_text_or(known, "kind", SIZE_MAX, "Command"),
                             fill_in(value_text(known, "value"), at, t->s->a),
                             value_text(known, "asks"), at->port};
    uint32_t limit_ms = TRIAL_MS;

    value_get_u32(known, "trial_ms", &limit_ms);
    if ((clock_boot_ms() >= t->end_ms && strcmp(c.kind, "Tcp") != 0) ||
        !(strcmp(c.kind, "Command") == 0 ? command_passes(c.value, limit_ms)
                                         : probe_passes(t, &c, limit_ms)))
        return (struct health_check){0};
    VALUE_EACH (better, value_get(known, "better")) {
        struct health_check improved = try_check(t, better, at);

        if (improved.kind != NULL)
            return improved;
    }
    if (value_get(known, "gap") != NULL)
        subject_gap(t->s, "%s", fill_in(value_text(known, "gap"), at, t->s->a));
    return c;
}

static bool check_suits(const struct value *known, const struct noted_port *at)
{
    bool is_for_port = value_get(known, "ports") == NULL;

    VALUE_EACH (port, value_get(known, "ports"))
        is_for_port |= port->uint == at->port;
    return is_for_port && (!at->is_udp || value_is_true(known, "udp"));
}

static struct health_check try_checks(const struct trials *t, const struct value *checks)
{
    struct health_check c = {0};

    VALUE_EACH (known, checks) {
        for (unsigned i = 0; c.kind == NULL && i < t->count; i++)
            if (check_suits(known, t->targets[i]))
                c = try_check(t, known, t->targets[i]);
        if (c.kind != NULL)
            break;
    }
    return c;
}

/* Clients may use any of the ports, so the service is not ready while one is closed. */
static const char *try_other_ports(const struct trials *t, uint16_t checked)
{
    const char *opens = "";

    for (auto at = t->targets; at < t->targets + t->count; at++)
        if (!(*at)->is_udp && name_is_in_list((*at)->address, "0.0.0.0 ::") &&
            (*at)->port != checked && !port_is_ephemeral((*at)->port))
            opens = arena_printf(t->s->a, "%s </dev/tcp/%s/%u", opens, host_on_every_node(*at),
                                 (*at)->port);
    const char *command = arena_printf(t->s->a, "timeout 10 bash -c 'true%s'", opens);

    return opens[0] != '\0' && command_passes(command, TRIAL_MS) ? command : nullptr;
}

void health_check_write(struct subject *s, uint64_t end_ms, struct sink *out)
{
    struct trials t = {.s = s, .end_ms = end_ms};

    choose_targets(&t);
    struct health_check c = try_checks(&t, value_get(known_program_of(s), "checks"));

    if (c.kind == NULL)
        c = try_checks(&t, known_list("protocols", s->a));
    if (c.kind == NULL) {
        subject_gap(s,
                    "No health check was found, because %s. Holdfast would notice only that the "
                    "service exits. Set CheckCommand to a request of its client.",
                    s->port_count == 0 ? "the service listens on no port"
                    : t.count == 0     ? "the service listens on no address that every node has"
                                       : "none of the known requests was answered");
        return;
    }
    sink_kv_map(out, "check", 4);
    sink_kv_str(out, "connects", try_other_ports(&t, c.port));
    sink_kv_str(out, "kind", c.kind);
    sink_kv_str(out, "value", c.value);
    sink_kv_str(out, "asks", c.asks);
}
