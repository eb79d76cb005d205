/* Prints the progress and errors of a rolling restart, as text or as one JSON document per line. */
#include "base/error.h"
#include "clients/cli/routines/roll_command.h"

void roll_print_line(struct roll *r, const char *event, const struct roll_blocker *blocker,
                     const char *text)
{
    const char *node = r->record.node.name;
    struct value line = TREE_MAP;
    struct arena *a = &r->poll;
    FILE *out = roll_cli(r)->io->out;

    if (cli_has(roll_cli(r), OPTION_JSON)) {
        tree_put(a, &line, "event", tree_text(event));
        tree_put(a, &line, "node", tree_text(node[0] != '\0' ? node : NULL));
        tree_put(a, &line, "step", tree_text(roll_step_names[r->record.step]));
        tree_put(a, &line, "done", r->record.done);
        tree_put(a, &line, "pending", r->record.pending);
        tree_put(a, &line, "reason", tree_text(blocker != NULL ? blocker->reason : NULL));
        tree_put(a, &line, "subject", tree_text(blocker != NULL ? blocker->subject : NULL));
        tree_put(a, &line, "text", tree_text(text));
        json_print(out, JSON_STYLE_SPACED, &line);
    } else {
        text = arena_printf(a, "%s: %s", node[0] != '\0' ? node : "roll", text);
        fprintf(out, "%s\n", sanitize_for_terminal(a, text, strlen(text)));
    }
    fflush(out);
}

int roll_report_error(struct roll *r, int status)
{
    const struct roll_blocker *f = &r->blocker;
    const char *advice = f->advice != NULL ? f->advice : "";
    struct call_outcome o = {.code =
                                 status == CLI_TIMED_OUT ? ERROR_TIMEOUT : ERROR_OPERATION_ABORTED};

    snprintf(o.reason.word, sizeof o.reason.word, "%s", f->reason);
    snprintf(o.reason.subject, sizeof o.reason.subject, "%s", f->subject != NULL ? f->subject : "");
    cli_report_refusal(roll_cli(r), "roll", &o, f->text,
                       sanitize_for_terminal(&r->poll, advice, strlen(advice)));
    return status;
}
