#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "clients/cli/cli.h"
#include "net/msgpack.h"
#include "tests/unit/cli/fake.h"

#define EVENT(index, name)                                                                  \
    "{\"index\":" index ",\"stamp_ms\":1700000000123,\"object\":\"group\",\"name\":\"" name \
    "\",\"node\":\"n1\",\"from\":\"Online\",\"to\":\"Failed\",\"cause\":\"failed\","        \
    "\"cause_text\":\"it failed\",\"code\":1117,\"text\":\"disk is gone\"}"

Test(events, are_one_line_each)
{
    struct fake *f = fake_start(NULL, NULL);
    struct run r = RUN(f, "events", "--limit", "5", "--since", "7");
    const struct bytes *params = fake_seen(f, "events.list", 0);

    cr_expect_eq(r.status, CLI_DONE, "%s", r.err);
    cr_expect(strstr(r.out, ".123  group DemoGroup  Online -> Pending on n1  "
                            "a client asked for offline\n"),
              "%s", r.out);
    cr_expect_not_null(memmem(params->data, params->len, "\xa5limit\5", 7));
    cr_expect_not_null(memmem(params->data, params->len, "\xa5since\7", 7));
    run_release(&r);
    fake_stop(f);
}

static void of_two_times(const struct fake_request *request, struct fake_answer *answer, void *data)
{
    (void)request;
    (void)data;
    answer->json =
        "[{\"index\":7,\"stamp_ms\":1700000000000,\"object\":\"group\",\"name\":\"early\"},"
        "{\"index\":8,\"stamp_ms\":1700000060000,\"object\":\"group\",\"name\":\"late\"}]";
}

Test(events, may_begin_at_a_time)
{
    struct fake *f = fake_start(of_two_times, NULL);
    struct run r = RUN(f, "events", "--since", "2023-11-14T22:13:30Z");

    cr_expect_eq(r.status, CLI_DONE, "%s", r.err);
    cr_expect(strstr(r.out, "group late"), "%s", r.out);
    cr_expect_null(strstr(r.out, "early"), "%s", r.out);
    run_release(&r);
    r = RUN(f, "events", "--since", "-5m", "--json");
    cr_expect_str_eq(r.out, "[]\n");
    run_release(&r);
    fake_stop(f);
}

/* Events 1 to 300 of a group whose operation 1 ended with event 2. As a node does, gives the newest
 * 100 if there is no `limit`. */
static void of_many(const struct fake_request *request, struct fake_answer *answer, void *data)
{
    uint32_t limit = 100;
    uint64_t since = 0;
    json_t *list = json_array();

    if (strcmp(request->method, "operation.get") == 0) {
        json_decref(list);
        answer->code = ERROR_NOT_FOUND;
        return;
    }
    value_get_u32(request->params, "limit", &limit);
    value_get_uint(request->params, "since", &since);
    for (uint64_t i = 300 - since > limit ? 301 - limit : since + 1; i <= 300; i++)
        json_array_append_new(
            list, json_pack("{sI ss sI ss ss ss ss}", "index", (json_int_t)i, "object", "group",
                            "id", (json_int_t)(i < 3 ? 7 : 8), "name", i < 3 ? "web" : "other",
                            "command", "group-online", "from", i == 2 ? "Pending" : "Offline", "to",
                            i == 1 ? "Pending" : "Online"));
    free(*(char **)data);
    *(char **)data = json_dumps(list, 0);
    json_decref(list);
    answer->json = *(char **)data;
}

Test(events, of_one_index_on_come_all_that_are_kept)
{
    char *list = NULL;
    struct fake *f = fake_start(of_many, &list);
    struct run r = RUN(f, "events", "--since", "1", "--json");
    json_t *j = json_loads(r.out, 0, NULL);

    cr_expect_eq(json_array_size(j), 299u, "%s", r.err);
    json_decref(j);
    run_release(&r);
    r = RUN(f, "operation", "show", "1");
    cr_expect_eq(r.status, CLI_DONE, "%s", r.err);
    cr_expect(strstr(r.out, "operation 1 has finished: group web: Online"), "%s", r.out);
    run_release(&r);
    free(list);
    fake_stop(f);
}

/* A list with one event, then a stream that breaks once in the middle and, the
 * second time, for good. */
static void stream(const struct fake_request *request, struct fake_answer *answer, void *data)
{
    (void)data;
    if (strcmp(request->method, "events.list") == 0) {
        answer->json = "[" EVENT("42", "old") "]";
        return;
    }
    answer->hang_up = request->seen >= 2;
    answer->hang_up_after = true;
    answer->notify[0] = EVENT("42", "old");
    answer->notify[1] = EVENT("43", "first");
    answer->notify[2] = EVENT("43", "second");
    answer->notify[3] = request->seen > 0 ? EVENT("44", "third") : NULL;
}

static unsigned count(const char *text, const char *part)
{
    unsigned n = 0;

    while ((text = strstr(text, part)) != NULL) {
        text += strlen(part);
        n++;
    }
    return n;
}

Test(events, following_shows_each_event_once_and_comes_back)
{
    struct fake *f = fake_start(stream, NULL);
    struct run r = RUN(f, "events", "--follow", "--timeout", "3");

    cr_expect_eq(r.status, CLI_NO_CLUSTER, "%d %s", r.status, r.err);
    cr_expect_eq(count(r.out, "group old  "), 1, "%s", r.out);
    cr_expect_eq(count(r.out, "group first  "), 1, "%s", r.out);
    cr_expect_eq(count(r.out, "group second  "), 1, "of the same index: %s", r.out);
    cr_expect_eq(count(r.out, "group third  "), 1, "%s", r.out);
    cr_expect(strstr(r.out, "Online -> Failed on n1  it failed  disk is gone (1117 "
                            "ERROR_IO_DEVICE)\n"),
              "%s", r.out);
    run_release(&r);
    fake_stop(f);
}

Test(events, followed_as_json_are_a_document_a_line)
{
    struct fake *f = fake_start(stream, NULL);
    struct run r = RUN(f, "events", "--follow", "--json", "--timeout", "3");
    unsigned lines = 0;

    for (char *line = strtok(r.out, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        json_t *j = json_loads(line, 0, NULL);
        cr_expect_not_null(j, "%s", line);
        json_decref(j);
        lines++;
    }
    cr_expect_eq(lines, 4);
    run_release(&r);
    fake_stop(f);
}

static void not_ready_at_first(const struct fake_request *request, struct fake_answer *answer,
                               void *data)
{
    cluster_answers(request, answer, data);
    if (strcmp(request->method, "events.follow") == 0)
        answer->code = request->seen == 0 ? ERROR_NOT_READY : ERROR_ACCESS_DENIED;
}

Test(events, following_waits_for_a_node_that_has_not_caught_up)
{
    struct fake *f = fake_start(not_ready_at_first, NULL);
    struct run r = RUN(f, "events", "--follow");

    cr_expect(strstr(r.err, "ERROR_ACCESS_DENIED") && !strstr(r.err, "NOT_READY"), "%s", r.err);
    run_release(&r);
    fake_stop(f);
}
