#include "clients/cli/call/quotes.h"

#include <string.h>

#include "base/clock.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "resources/schema/quote.h"

enum { LINES_SEARCHED = 2000, PATIENCE_MS = 5000 };

static const char *fetch_quote(struct cli *cli, struct arena *a, const struct quote_reference *r)
{
    const uint64_t deadline_ms = cli->deadline_ms;
    const uint32_t refused = cli->refused;
    const bool quiet = cli->quiet;
    const struct value *logs;

    cli->deadline_ms = clock_boot_ms() + PATIENCE_MS;
    cli->quiet = true;
    int status = cli_read_logs(cli, r->resource, r->node, LINES_SEARCHED, NULL, a, &logs);

    cli->deadline_ms = deadline_ms;
    cli->refused = refused;
    cli->quiet = quiet;
    return status == CLI_DONE ? quote_find_in_log(r, value_text(logs, "text"), a) : NULL;
}

const char *cli_restore_quotes(struct cli *cli, struct arena *a, const char *message)
{
    struct quote_reference r;

    if (!quote_find_reference(message, a, &r))
        return message;
    const char *quote = fetch_quote(cli, a, &r);

    if (quote == NULL)
        return message;
    return arena_printf(a, "%.*s%s%s", (int)(r.begin - message), message,
                        sanitize_for_terminal(a, quote, strlen(quote)),
                        cli_restore_quotes(cli, a, r.end));
}
