/* One node that leads and fences, with a device that switches a file. */
#ifndef HOLDFAST_TESTS_UNIT_NODE_FENCE_SITE_H
#define HOLDFAST_TESTS_UNIT_NODE_FENCE_SITE_H

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "node/quorum/fencing/fence.h"
#include "node/quorum/lease/pulse_private.h"
#include "node/quorum/membership/members.h"
#include "tests/unit/node/world.h"

/* n1, which leads, and a fence device. */
struct site {
    struct world w;
    struct fence *fence;
    struct members *members;
    uint64_t seq;
};

static inline void on_changed(uint32_t code, const struct reply *reply, void *data)
{
    cr_assert_eq(code, 0);
    cr_assert_eq(reply->code, 0, "%u %s", reply->code, reply->detail);
    *(unsigned *)data += 1;
}

static inline void change(struct site *s, struct command cmd)
{
    unsigned done = 0;

    cmd.client = 1;
    cmd.seq = ++s->seq;
    world_change(&s->w, &cmd, 60000, on_changed, &done);
    RUN_UNTIL(&s->w, done > 0);
}

static inline void device_fails(struct site *s, bool fails)
{
    static char fail[] = "fail", always[] = "999", never[] = "0";
    char *calls = fails ? always : never;
    struct property p = {
        .name = fail, .type = PROPERTY_SZ, .text = calls, .text_len = strlen(calls)};

    change(s, (struct command){
                  .kind = COMMAND_FENCE_CREATE, .name = "pdu", .settings.properties = {&p, 1}});
}

static inline void device(struct site *s)
{
    static char agent[] = "agent", dir[] = "dir";
    char *program = realpath("tests/unit/node/fake_agent", NULL);
    struct property properties[] = {
        {.name = agent, .type = PROPERTY_SZ, .text = program, .text_len = strlen(program)},
        {.name = dir, .type = PROPERTY_SZ, .text = s->w.dir, .text_len = strlen(s->w.dir)}};

    change(s, (struct command){.kind = COMMAND_FENCE_CREATE,
                               .name = "pdu",
                               .settings.properties = {properties, 2}});
    free(program);
}

/* Who tells who is there, and changes nothing of raft's configuration. */
static inline void start_members(struct site *s)
{
    unsigned pulse_ms = s->w.config.timing.pulse_ms;

    s->w.config.timing.pulse_ms = 3600000;
    members_start(s->members, s->w.consensus, NULL);
    s->w.config.timing.pulse_ms = pulse_ms;
}

static inline void setup(struct site *s)
{
    memset(s, 0, sizeof *s);
    world_setup(&s->w);
    world_pulse(&s->w);
    s->w.config.data_dir = xstrdup(s->w.dir);
    s->members = members_open(&s->w.loop, &s->w.config, s->w.replica, s->w.relay);
    s->fence = fence_open(&s->w.loop, s->w.replica, s->w.relay, s->w.pulse, s->members, 1, 0);
    world_start(&s->w);
    pulse_join(s->w.pulse, 0);
    RUN_UNTIL(&s->w, s->w.joined > 0);
    s->w.config.timing.lease_ms = 600000; /* However slow this machine is. */
    start_members(s);
    fence_start(s->fence, s->w.consensus);
    device(s);
}

static inline void teardown(struct site *s)
{
    fence_close(s->fence);
    members_close(s->members);
    world_teardown(&s->w);
    fence_free(s->fence);
    members_free(s->members);
}

static inline const struct node *node_of(const struct site *s, uint32_t id)
{
    return cluster_node(replica_cluster(s->w.replica), id);
}

/* A member that says nothing ever after. */
static inline void node_up(struct site *s, uint32_t id, const char *name)
{
    change(s,
           (struct command){
               .kind = COMMAND_NODE_UP,
               .name = name,
               .node_up = {.node = id, .address = "x:1", .disk = name, .levels.max = LEVEL_MAX}});
}

static inline void give_device(struct site *s, const char *name)
{
    const char *devices[] = {"pdu"};

    change(s, (struct command){.kind = COMMAND_FENCE_LEVEL,
                               .name = name,
                               .fence_level = {.level = 1, .devices = {devices, 1}}});
}

static inline void node_set(struct site *s, const char *name, char *property, uint32_t value)
{
    struct property p = {.name = property, .type = PROPERTY_DWORD, .dword = value};

    change(s, (struct command){
                  .kind = COMMAND_NODE_SET, .name = name, .settings.properties = {&p, 1}});
}

static inline void fence_after(struct site *s, const char *name, uint32_t ms)
{
    static char after[] = "FencingAfter";

    node_set(s, name, after, ms);
}

static inline void lose(struct site *s, uint32_t id)
{
    change(s, (struct command){.kind = COMMAND_NODE_DOWN,
                               .node_down = {.node = id,
                                             .incarnation = node_of(s, id)->incarnation,
                                             .renewed_seq = UINT64_MAX,
                                             .suspicion = SUSPICION_ASSUMED,
                                             .cause = CAUSE_NODE_LEASE_EXPIRED,
                                             .silent_ms = 600000}});
}

/* Off, and on again. */
static inline bool is_fenced(const struct site *s, uint32_t id)
{
    const struct fencing *f = &node_of(s, id)->fencing;

    return f->state == FENCING_CONFIRMED && !f->power_on;
}

#endif
