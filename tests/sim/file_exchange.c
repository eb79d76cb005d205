/* Simulated nodes compare no files (node/checks/files/exchange.h). standby_open() gives them no
 * standby, so these functions are only linked, and never called. */
#include "node/checks/files/exchange.h"

void file_exchange_write(const struct file_exchange *x, struct sink *s)
{
    (void)x;
    (void)s;
}

void file_exchange_read(struct file_exchange *x, uint32_t node, const struct value *map)
{
    (void)x;
    (void)node;
    (void)map;
}

void file_exchange_forget_node(struct file_exchange *x, uint32_t node)
{
    (void)x;
    (void)node;
}

void file_exchange_serve(struct file_exchange *x, const struct value *params,
                         struct rpc_request *request)
{
    (void)x;
    (void)params;
    (void)request;
}

const struct file_findings *file_exchange_findings(const struct file_exchange *x)
{
    (void)x;
    return NULL;
}

struct comparer *file_exchange_comparer(const struct file_exchange *x)
{
    (void)x;
    return NULL;
}
