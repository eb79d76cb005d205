/* Simulated nodes run no standby checks (node/inventory/standby.h). */
#include "node/inventory/standby.h"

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

void standby_predict(struct standby *s, const struct value *question, standby_predicted done,
                     void *data)
{
    (void)s;
    (void)question;
    done(&(struct guard_prediction){0}, "", data);
}

void standby_write_question(const struct cluster *c, const struct resource *r, struct sink *s)
{
    (void)c;
    (void)r;
    sink_nil(s);
}
