#include "resources/types/systemd/timer_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/timer_unit.h"
#include "net/message.h"
#include "resources/driver/daemon_call.h"

enum { CALL_MS = 2000 };

/* Send an API request to this node's daemon, and release `params`. Returns NULL on failure. */
static const struct value *call_daemon_api(struct driver *d, struct stored_record *s,
                                           const char *method, struct message *params)
{
    const char *socket = getenv(DAEMON_SOCKET_VARIABLE);
    const struct daemon_request request = {.socket = socket != NULL ? socket : "",
                                           .method = method,
                                           .params = message_bytes(params),
                                           .limit_ms = CALL_MS};
    struct daemon_answer answer = daemon_call(&request, &d->call);

    message_release(params);
    snprintf(s->error, sizeof s->error, "%s", answer.message);
    return answer.result;
}

static void parse_run_record(struct stored_record *s, const char *text, const char *writer)
{
    snprintf(s->text, sizeof s->text, "%s", text);
    snprintf(s->writer, sizeof s->writer, "%s", writer);
    s->record = (struct run_record){.until_us = last_run_number(text, "until="),
                                    .last_us = last_run_number(text, " last="),
                                    .running_us = last_run_number(text, " running="),
                                    .run = last_run_number(text, " run=")};
    snprintf(s->record.trouble, sizeof s->record.trouble, "%s", last_run_failure(text));
}

bool run_record_read(struct driver *d, struct stored_record *s)
{
    const char *request = arena_printf(&d->call, RUN_REQUEST_ATTRIBUTE "%" PRIu64, d->id);
    struct message params;

    snprintf(s->name, sizeof s->name, LAST_RUN_ATTRIBUTE "%" PRIu64, d->id);
    message_begin_map(&params);
    const struct value *view = call_daemon_api(d, s, "attribute.view", &params);
    const struct value *all = value_get_array(value_get(view, "list"), "attributes");

    if (all == NULL)
        return false;
    s->incarnation = value_number(view, "incarnation");
    s->is_requested = false;
    if (value_number(view, "index") < s->index)
        return true; /* Our last write is committed, but not yet applied on this node. */
    parse_run_record(s, "", "");
    VALUE_EACH (a, all) {
        if (value_text(a, "node")[0] != '\0')
            continue;
        if (strcmp(value_text(a, "name"), s->name) == 0)
            parse_run_record(s, value_text(a, "value"), value_text(a, "writer"));
        if (strcmp(value_text(a, "name"), request) == 0)
            s->is_requested = strcmp(value_text(a, "value"), RUN_WAITING) == 0;
    }
    return true;
}

bool run_record_write(struct driver *d, struct stored_record *s, const struct run_record *r)
{
    const char *text = arena_printf(
        &d->call, "until=%" PRIu64 " last=%" PRIu64 " running=%" PRIu64 " run=%" PRIu64 "%s%s",
        r->until_us, r->last_us, r->running_us, r->run, r->trouble[0] != '\0' ? "; " : "",
        r->trouble);
    struct message params;
    struct sink *out = message_begin_map(&params);

    sink_kv_str(out, "name", s->name);
    sink_kv_str(out, "value", text);
    sink_kv_str(out, "if_value", s->text);
    sink_kv_str(out, "writer", d->node);
    sink_kv_uint(out, "incarnation", s->incarnation);
    sink_kv_uint(out, "timeout_ms", CALL_MS);
    const struct value *result = call_daemon_api(d, s, "attribute.set", &params);

    if (result == NULL)
        return false;
    s->index = value_number(result, "index");
    s->is_requested = false; /* The write may have served the request. The next read shows it. */
    parse_run_record(s, text, d->node);
    return true;
}
