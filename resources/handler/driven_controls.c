/* Handles control requests (ClusterResourceControl) for a resource that has a driver. The running
 * driver never gets one, since it could not begin a stop until the request had finished. Instead
 * the guardian runs a second instance of the driver's program, as its command CONTROL. */
#include "base/error.h"
#include "resources/handler/driven_private.h"

bool driven_supports_controls(const struct handler_context *c)
{
    const char *name = c->type->control_property;

    if (name == NULL || !type_has(c->type, c->properties, name))
        return false;
    return type_find_property(c->type, name)->kind != TYPE_DWORD ||
           type_get_dword(c->type, c->properties, name) != 0;
}

/* Store the option for the next stop in the monitor process, where it survives a driver restart. */
static struct control_answer preset_stop_instruction(struct handler *h,
                                                     const struct control *control)
{
    uint32_t instruction;

    if (!control_read_dword(control, &instruction) ||
        instruction > h->context->type->next_instruction_max)
        return (struct control_answer){
            .code = ERROR_INVALID_PARAMETER,
            .text =
                "the data must be one DWORD that selects one of the resource's offline actions"};
    h->next_instruction = (struct value){.type = VALUE_UINT, .uint = instruction};
    return (struct control_answer){0};
}

bool driven_start_control(struct handler *h, const struct control *control,
                          struct control_answer *ret)
{
    const struct type *type = h->context->type;

    if (type->next_instruction_code != 0 && control->code == type->next_instruction_code)
        *ret = preset_stop_instruction(h, control);
    else if (h->plan.commands[GUARDIAN_CONTROL] != NULL)
        return control_command_start(&h->control, h->context, h->guardian, control, ret);
    else if (type->control_property != NULL)
        *ret = control_refusal(
            ERROR_INVALID_FUNCTION,
            "the resource came online without the property that enables control codes");
    else
        *ret = control_refusal(ERROR_INVALID_FUNCTION,
                               "the resource type does not support this control code");
    return true;
}

void driven_cancel_control(struct handler *h)
{
    control_command_cancel(&h->control, h->guardian);
}

void driven_on_control_done(int wait_status, void *data)
{
    struct handler *h = data;

    control_command_on_exit(&h->control, wait_status);
}
