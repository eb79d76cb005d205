#include "clients/clusapi/notify/stream.h"

#include <pthread.h>

#include "base/clock.h"
#include "base/memory.h"
#include "clients/clusapi/answer.h"
#include "clients/clusapi/connection.h"
#include "clients/clusapi/session.h"

enum {
    SILENCE_MS = 1000,
    CHECK_MS = 2000,   /* Longer than a leader election, which must not cause a reconnect. */
    ATTEMPT_MS = 4000, /* The timeout of one reconnection attempt. */
    PAUSE_MS = 200,    /* The pause after a failed connection attempt. */
};

struct stream {
    struct connection connection;
    unsigned timeout_total_ms;
    uint64_t epoch, position, registry_position;
    uint64_t broken_ms; /* When the connection was lost; 0: connected, or already reported. */
    /* Which notices stream_next() must return before any event, in this order. */
    bool reconnect_due, gap_due, registry_gap_due;
    pthread_mutex_t mutex; /* Protects the members below. */
    struct client *client; /* The connection that is subscribed to events; NULL if none is. */
    bool stopped;
};

uint64_t newest_event_number_in_reply(const struct value *answer)
{
    return array_length(answer) > 0 ? value_number(&answer->items[0], "number") : 0;
}

/* Make an API call on the connected node only, without failing over. */
static uint32_t call_current_node(struct stream *s, const struct call *call, struct arena *a,
                                  const struct value **ret)
{
    return call_read_at(s->connection.client, call, CHECK_MS, a, ret, NULL);
}

/* Set or clear s->client. Returns false if the stream was stopped. */
static bool set_current_client(struct stream *s, struct client *client)
{
    pthread_mutex_lock(&s->mutex);
    s->client = client;
    bool goes_on = !s->stopped;
    pthread_mutex_unlock(&s->mutex);
    return goes_on;
}

/* Subscribe to events at a node that has quorum, and is not behind the stream's position. */
static uint32_t follow_events(struct stream *s, unsigned timeout_ms, struct arena *a,
                              const struct value **ret)
{
    uint32_t code = connection_call(&s->connection, &STREAM_NEWEST_CALL, timeout_ms, a, ret);

    if (code != ERROR_SUCCESS)
        return code;
    if (array_length(*ret) > 0 && newest_event_number_in_reply(*ret) == 0)
        return RPC_S_PROCNUM_OUT_OF_RANGE;
    const struct value *fields =
        TREE_OF(TREE_PAIR("registry", tree_bool(true)),
                TREE_PAIR("after", s->epoch != 0 ? tree_uint(s->position) : TREE_NIL));
    return call_current_node(s, &(struct call){.method = "events.follow", .fields = fields}, a,
                             ret);
}

uint32_t stream_open(struct session *session, struct stream **ret)
{
    struct stream *s = xcalloc(1, sizeof *s);
    const struct value *answer = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    pthread_mutex_init(&s->mutex, NULL);
    s->timeout_total_ms = session_lend(session, &s->connection);
    uint32_t code = follow_events(s, s->timeout_total_ms, &a, &answer);
    if (code == ERROR_SUCCESS) {
        s->epoch = value_number(answer, "epoch");
        s->position = value_number(answer, "number");
        s->registry_position = value_number(answer, "registry_number");
        s->client = s->connection.client;
        *ret = s;
    } else {
        stream_free(s);
    }
    return code;
}

void stream_free(struct stream *s)
{
    if (s == NULL)
        return;
    connection_release(&s->connection);
    pthread_mutex_destroy(&s->mutex);
    free(s);
}

void stream_stop(struct stream *s)
{
    pthread_mutex_lock(&s->mutex);
    s->stopped = true;
    if (s->client != NULL)
        client_interrupt(s->client);
    pthread_mutex_unlock(&s->mutex);
}

uint64_t stream_position(const struct stream *s)
{
    return s->position;
}

void stream_skip_events_up_to(struct stream *s, uint64_t number)
{
    if (number > s->position)
        s->position = number;
}

/* ------------------------------------------------------------ reconnecting */

static void disconnect_node(struct stream *s)
{
    set_current_client(s, NULL);
    connection_leave(&s->connection);
    s->broken_ms = clock_boot_ms();
}

static bool reconnect_event_stream(struct stream *s, struct arena *a)
{
    const struct value *answer = NULL;
    uint32_t code = follow_events(s, ATTEMPT_MS, a, &answer);

    /* After a quorum recovery, event numbers may have gone back: restart from the newest event. */
    if (code == ERROR_SUCCESS && (value_number(answer, "epoch") != s->epoch ||
                                  value_number(answer, "number") < s->position)) {
        s->epoch = value_number(answer, "epoch");
        s->position = value_number(answer, "number");
        s->gap_due = s->registry_gap_due = true;
        code = ERROR_RETRY;
    }
    if (code != ERROR_SUCCESS) {
        connection_leave(&s->connection);
        Sleep(PAUSE_MS);
        return false;
    }
    s->reconnect_due = true;
    s->registry_gap_due |= value_number(answer, "registry_number") != s->registry_position;
    s->registry_position = value_number(answer, "registry_number");
    return true;
}

static bool node_has_quorum(struct stream *s, struct arena *a)
{
    return call_current_node(s, &STREAM_NEWEST_CALL, a, NULL) == ERROR_SUCCESS;
}

/* ---------------------------------------------------------------- receiving */

/* Wait for the node's next event or registry change. Returns false if nothing usable arrived. */
static bool receive_stream_item(struct stream *s, struct arena *a, enum stream_item *ret_item,
                                const struct value **ret)
{
    const char *method = "";
    uint32_t code = client_wait_notification(s->client, SILENCE_MS, a, &method, ret);

    if (code != ERROR_SUCCESS) {
        if (code != ERROR_TIMEOUT || !node_has_quorum(s, a))
            disconnect_node(s);
        return false;
    }
    uint64_t number = value_number(*ret, "number");
    if (strcmp(method, "event") == 0 && number > s->position) {
        /* After a gap, drop this event too: the caller reloads the whole state. */
        *ret_item = number == s->position + 1 ? STREAM_EVENT : STREAM_GAP;
        s->position = number;
        return true;
    }
    if (strcmp(method, "registry") == 0 && number != s->registry_position) {
        *ret = value_get_array(*ret, "changes");
        *ret_item = *ret != NULL && number == s->registry_position + 1 ? STREAM_REGISTRY
                                                                       : STREAM_REGISTRY_GAP;
        s->registry_position = number;
        return true;
    }
    return false;
}

static bool test_and_clear(bool *flag)
{
    bool was_set = *flag;

    *flag = false;
    return was_set;
}

enum stream_item stream_next(struct stream *s, struct arena *a, const struct value **ret)
{
    enum stream_item item = STREAM_STOPPED;

    for (struct client *client = s->client; set_current_client(s, client); arena_release(a)) {
        if (client == NULL && reconnect_event_stream(s, a)) {
            client = s->connection.client;
        } else if (client == NULL) {
            if (s->broken_ms != 0 && clock_boot_ms() - s->broken_ms >= s->timeout_total_ms) {
                s->broken_ms = 0;
                return STREAM_UNAVAILABLE;
            }
        } else if (test_and_clear(&s->reconnect_due)) {
            return STREAM_RECONNECTED;
        } else if (test_and_clear(&s->gap_due)) {
            return STREAM_GAP;
        } else if (test_and_clear(&s->registry_gap_due)) {
            return STREAM_REGISTRY_GAP;
        } else if (receive_stream_item(s, a, &item, ret)) {
            return item;
        } else {
            client = s->client;
        }
    }
    return STREAM_STOPPED;
}
