#include "clients/common/call.h"

void call_init(struct call *call, const char *method, bool changing)
{
    *call = (struct call){.method = method, .changing = changing};
}

void call_release(struct call *call)
{
    params_release(&call->params);
}

bool call_tolerates_any_error(uint32_t code)
{
    return code != 0;
}

struct sink *call_value(struct call *call, const char *key)
{
    return params_add(&call->params, key);
}

void call_str(struct call *call, const char *key, const char *value)
{
    if (value != NULL)
        sink_str(call_value(call, key), value);
}

void call_uint(struct call *call, const char *key, uint64_t value)
{
    sink_uint(call_value(call, key), value);
}

void call_true(struct call *call, const char *key)
{
    sink_bool(call_value(call, key), true);
}
