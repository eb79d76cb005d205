/* Simulated nodes run no standby checks (node/checks/standby.h), and no standing ones. */
#include "node/checks/standby.h"

#include "node/calls/validate/standing.h"
#include "node/checks/standby_check.h"
#include "tests/sim/sim.h"

struct standby *standby_open(const struct standby_config *config)
{
    (void)config;
    return NULL;
}

void standby_close(struct standby *s)
{
    (void)s;
}

void standby_free(struct standby *s)
{
    (void)s;
}

void standby_on_state_change(struct standby *s)
{
    (void)s;
}

struct standing *standing_open(struct validator *v)
{
    (void)v;
    return NULL;
}

void standing_close(struct standing *s)
{
    (void)s;
}

void standing_free(struct standing *s)
{
    (void)s;
}

void standby_predict_disk_protection(struct standby *s, const struct value *question,
                                     standby_predicted done, void *data)
{
    (void)s;
    (void)question;
    done(&(struct guard_prediction){0}, "", data);
}

void standby_run_task(struct standby *s, const struct value *question, standby_task_done done,
                      void *data)
{
    (void)s;
    (void)question;
    done(NULL, data);
}

void standby_serve_comparison(struct standby *s, uint32_t caller, const struct value *params,
                              struct rpc_request *request)
{
    (void)s;
    (void)params;
    (void)request;
    fail("the simulated node %u compares its standby checks", (unsigned)caller);
}

void standby_serve_move_check(struct standby *s, const struct value *params,
                              struct rpc_request *request)
{
    (void)s;
    (void)params;
    (void)request;
    fail("a simulated node checks the target of a move");
}

void standby_serve_running_xml(struct standby *s, const struct value *params,
                               struct rpc_request *request)
{
    standby_serve_move_check(s, params, request);
}

void standby_write_check_input(const struct cluster *c, const struct resource *r, struct sink *s)
{
    (void)c;
    (void)r;
    sink_nil(s);
}

/* Only the drill's client asks this, and no history has one. */
bool resource_may_create_prerequisites(const struct resource *)
{
    return true;
}
