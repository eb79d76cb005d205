#include "clients/cli/why/why.h"

#include "clients/cli/output/output.h"

const char *why_colorize_state(const struct why_run *s, const char *state)
{
    return style_text(s->cli, s->a, style_of_state(state), state);
}

void why_print_cause(const struct why_run *s, const struct value *why, const char *indent)
{
    const char *cause = text_field(s->a, why, "cause_text");

    if (why == NULL || why->type != VALUE_MAP) {
        fputs(".\n", s->out);
        return;
    }
    fprintf(s->out, "%s%s,\n%s%s.\n", text_has_value(cause) ? " because " : "",
            text_has_value(cause) ? cause : "", indent, text_command(s->a, why));
}

void why_print_last_request(const struct why_run *s)
{
    const struct value *by = value_get_map(s->answer, "asked");

    if (by != NULL)
        fprintf(s->out, "The last request came from %s,\n  %s.\n", text_author(s->a, by),
                text_command(s->a, by));
}

bool why_answer_lacks_quorum(const struct why_run *s)
{
    return replica_is_stale(value_get_map(s->answer, "copy"));
}
