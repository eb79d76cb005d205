/* Simulated nodes run no standby checks (node/checks/standby.h). probes.c opens and closes them. */
#include "node/checks/standby.h"

#include "node/checks/files/describer.h"
#include "node/checks/firewall.h"
#include "node/checks/standby_check.h"
#include "tests/sim/sim.h"

/* The views need only these names. */
const struct check_row check_table[CHECK_COUNT] = {[CHECK_CONNECTIONS].name = "connections",
                                                   [CHECK_FENCING].name = "fencing",
                                                   [CHECK_MACHINE].name = "machine",
                                                   [CHECK_RESOURCES].name = "resources"};

bool check_is_expected(const struct node *, const struct resource *, enum check_id)
{
    return false;
}

const struct check_record *standby_record(const struct standby *)
{
    return NULL;
}

void standby_flush(struct standby *) {}

void standby_on_peer_results(struct standby *, uint32_t, const struct value *) {}

void standby_set_inspector(struct standby *, void (*)(struct check_job *, void *), void *) {}

void standby_recheck_if_result_differs(struct standby *, uint64_t, bool) {}

void standby_check_on_request(struct standby *, const struct value *, standby_check_done done,
                              void *data)
{
    done(&(struct standby_answer){.disk.why = ""}, data);
}

struct standby_check *standby_check_start(struct standby *, const struct resource *,
                                          enum standby_depth, standby_check_done, void *)
{
    fail("a simulated node runs a standby check");
    return NULL;
}

void standby_check_kill(struct standby_check *) {}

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

void standby_serve_config_test(struct standby *s, const struct value *params,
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

enum result_kind standby_answer_kind(const char *lack)
{
    return lack[0] != '\0' ? RESULT_CANNOT_START : RESULT_PASSED;
}

void firewall_serve(struct standby *s, uint32_t, const struct value *params,
                    struct rpc_request *request)
{
    standby_serve_move_check(s, params, request);
}

void describer_serve(struct standby *s, const struct value *params, struct rpc_request *request)
{
    standby_serve_move_check(s, params, request);
}
