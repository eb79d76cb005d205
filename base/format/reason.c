#include "base/format/reason.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/format/scan.h"

/* A pattern is a printf format that must match the whole text. %u matches digits, %w a word without
 * spaces, and %s any text. */
struct sentence {
    const char *pattern;
    unsigned subject; /* Which % conversion names the object, counted from 1; 0: none. */
    const char *word; /* The reason's name; NULL: derive it from the error code or the cause. */
};

/* Maps error messages to reasons. The first matching row wins; code 0 matches every code.
 * STORED(0.5.0): logs and snapshots hold the replies of the rules as these sentences. */
static const struct {
    uint32_t code;
    struct sentence sentence;
} errors[] = {
    {ERROR_ACCESS_DENIED, {FORMAT_KEY_REQUIRED "%s", 0, "key-required"}},
    {ERROR_ACCESS_DENIED,
     {"%s lacks the access `operate` for the group %s", 0, "group-not-granted"}},
    {ERROR_CLUSTER_NO_QUORUM, {FORMAT_REFUSED_BY_PEER, 1, "refused-by-peer"}},
    {ERROR_CLUSTER_NODE_NOT_READY, {FORMAT_AWAITS_PEERS ": %s", 0, "awaits-peers"}},
    {ERROR_TIMEOUT, {FORMAT_LOG_STALLED ": %s", 0, "log-stalled"}},
    {ERROR_NOT_FOUND, {FORMAT_BEFORE_HISTORY, 1, "before-history"}},
    {ERROR_NOT_FOUND, {FORMAT_UNKNOWN_FENCE_AGENT "%s", 1, "unknown-fence-agent"}},
    {ERROR_NOT_FOUND, {FORMAT_LOCK_RELEASED, 2, "lock-released"}},
    {ERROR_NOT_FOUND, {"fence device %s", 1, "unknown-fence-device"}},
    {ERROR_INVALID_PARAMETER, {FORMAT_UNKNOWN_PROPERTY, 2, "unknown-property"}},
    {ERROR_INVALID_PARAMETER, {"%s cannot be set here", 1, "unknown-property"}},
    {ERROR_INVALID_PARAMETER, {"call %s of a client that is at %s already", 0, "earlier-call"}},
    /* Match this before the next pattern: an object's name may itself contain " runs on ". */
    {ERROR_INVALID_STATE, {"%s is pending", 0, NULL}},
    {ERROR_INVALID_STATE, {"%s runs on %s", 1, "runs-on-node"}},
    {ERROR_INVALID_STATE, {"%s would have to stop, because %s", 0, "group-dependency"}},
    {ERROR_INVALID_STATE, {"%s depends on %s", 0, "group-dependency"}},
    {ERROR_INVALID_STATE, {"%s stops because of a group %s", 0, "group-dependency"}},
    {0, {"%s needs %s, which is not Online%s", 0, "group-dependency"}},
    {ERROR_NODE_CANT_HOST_RESOURCE, {"%s must run on the same node as %s", 0, "group-dependency"}},
    {ERROR_DEPENDENT_RESOURCE_EXISTS, {"the group %s depends on %s", 0, "group-dependency"}},
    {ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
     {"the resources of %s have no possible owner in common", 1, "no-common-owner"}},
    {ERROR_NODE_CANT_HOST_RESOURCE,
     {"none of the alternatives that %s depends on can %s", 1, "no-alternative"}},
    {ERROR_HOST_NODE_NOT_RESOURCE_OWNER, {"%s has data in %s", 1, "data-elsewhere"}},
    {ERROR_NODE_CANT_HOST_RESOURCE, {"%s lacks a mount with the data of %s", 1, "storage-missing"}},
    {ERROR_HOST_NODE_NOT_AVAILABLE, {"%sno other node can take %s", 2, "no-other-node"}},
    {ERROR_CLUSTER_NODE_DOWN, {"%sno other node can take what %s has", 2, "no-drain-target"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE, {"%s runs on %s: drain it first", 2, "owns-groups"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE,
     {"%s may still run on %s, and this could make it run twice: wait, %s", 1, "awaits-fencing"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE,
     {"%s may still be ending %s: wait, or say with `fence confirm` %s", 1, "awaits-fencing"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE, {"%s owns %s", 1, "owns-groups"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE,
     {"%s could not be fenced: switch it off, and say so with %s", 1, "awaits-fencing"}},
    {ERROR_CANT_EVICT_ACTIVE_NODE, {"%s is being fenced", 1, "awaits-fencing"}},
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, {FORMAT_UNKNOWN_TYPE, 1, NULL}},
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, {FORMAT_TYPE_ON_NO_NODE, 1, NULL}},
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, {"%s" FORMAT_BAD_AGENT_NAME "%s", 2, NULL}},
    {ERROR_CLUSTER_NODE_NOT_FOUND, {FORMAT_UNKNOWN_NODE, 0, NULL}},
    {ERROR_CLUSTER_NODE_NOT_FOUND, {"%s is no possible owner of %s", 1, NULL}},
    {ERROR_OBJECT_ALREADY_EXISTS, {"%s may own %s already", 1, NULL}},
    /* All other messages with these error codes consist only of an object's name. */
    {ERROR_CLUSTER_NODE_NOT_FOUND, {"%s", 1, NULL}},
    {ERROR_OBJECT_ALREADY_EXISTS, {"%s", 1, NULL}},
    {ERROR_GROUP_NOT_FOUND, {"%s", 1, NULL}},
    {ERROR_RESOURCE_NOT_FOUND, {"%s", 1, NULL}},
    {ERROR_CLUSTER_NETWORK_NOT_FOUND, {"%s", 1, NULL}},
    {ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, {"%s", 1, NULL}},
    {0, {FORMAT_STEP_REFUSED "%s", 1, "step-refused"}},
    {0, {"%w", 1, NULL}},
};

/* Each row parses the events of one cause or object kind.
 * STORED(0.5.0): the history in a data directory holds the texts of events in this wording. */
static const struct {
    const char *scope;
    struct sentence sentence;
} events[] = {
    {"renamed", {"name was %s", 1, NULL}},
    {"configured", {"%s...", 0, "many-settings"}},
    {"keys-changed", {"%s has %s", 1, NULL}},
    {"invited", {"%s, to operate %s, for %s", 1, "limited-operator-invited"}},
    {"invited", {"%s, to operate, for %s", 1, "operator-invited"}},
    {"invited", {"%s, as a node, for %s", 1, "node-invited"}},
    {"invited", {"%s, to read, for %s", 1, "reader-invited"}},
    {"invited", {"%s, with full access, for %s", 1, "administrator-invited"}},
    {"invitation-revoked", {"for %s: %s", 1, "invitation-voided"}},
    {"invitation-revoked", {"for %s", 1, NULL}},
    {"access-changed", {"the cluster is secured", 0, "cluster-secured"}},
    {"access-changed", {"the cluster is open", 0, "cluster-opened"}},
    {"access-changed", {"%s is removed", 1, "access-removed"}},
    {"access-changed", {"%s has logged in with %s, and %s", 1, "logged-in"}},
    {"access-changed", {"%s is created, and %s", 1, "token-created"}},
    {"group", {"owner was %s", 1, "owner-changed"}},
    {"node", {"not heard of for %u ms", 0, NULL}},
    {"node", {"for %u ms", 0, NULL}},
    /* Detect a stop timeout by the event's text: the state is Offline, as after a clean stop. */
    {"stop", {"%sStopTimeout%s", 0, "stop-timed-out"}},
};

struct match {
    const char *subject, *rest;
    size_t subject_len;
    uint64_t number;
};

/* Find the end of what conversion `kind` matches at `text`; NULL if it does not match. `next` is
 * the pattern after the conversion. */
static const char *skip_placeholder_match(char kind, const char *text, const char *next)
{
    size_t len = strlen(text), literal = strcspn(next, "%");

    if (kind != 's') {
        len = kind == 'u' ? strspn(text, "0123456789") : strcspn(text, " ");
        return len > 0 ? text + len : NULL;
    }
    if (next[literal] == '\0')
        return len >= literal ? text + len - literal : NULL;
    return memmem(text, len, next, literal);
}

static bool text_matches_pattern(const struct sentence *s, const char *text, struct match *ret)
{
    struct match m = {.subject = "", .rest = ""};
    unsigned conversions = 0;

    for (const char *at = s->pattern; *at != '\0'; at++) {
        if (*at != '%') {
            if (*at != *text++)
                return false;
            continue;
        }
        at += strcspn(at, "suw");
        const char *end = skip_placeholder_match(*at, text, at + 1);
        if (end == NULL)
            return false;
        if (++conversions == s->subject) {
            m.subject = text;
            m.subject_len = (size_t)(end - text);
        }
        if (*at == 'u')
            m.number = strtoull(text, NULL, 10);
        m.rest = text;
        text = end;
    }
    if (*text != '\0')
        return false;
    *ret = m;
    return true;
}

/* Fill in `r` if `text` matches the pattern of `s`. An overlong object name is left out. */
static bool fill_reason_if_matching(struct reason *r, const struct sentence *s, const char *text)
{
    struct match m;

    if (!text_matches_pattern(s, text, &m))
        return false;
    if (s->word != NULL)
        snprintf(r->word, sizeof r->word, "%s", s->word);
    if (m.subject_len < sizeof r->subject)
        memcpy(r->subject, m.subject, m.subject_len);
    r->number = m.number;
    r->rest = m.rest;
    return true;
}

bool error_refuses_an_operator(uint32_t code, const char *message)
{
    static const struct sentence too_little = {"%s may operate%s", 0, NULL};
    const struct reason r = reason_of_error(code, message);
    struct match unread;

    return reason_is(&r, "group-not-granted") ||
           (code == ERROR_ACCESS_DENIED && text_matches_pattern(&too_little, message, &unread));
}

bool reason_is(const struct reason *r, const char *word)
{
    return strcmp(r->word, word) == 0;
}

const char *strip_error_code_text(uint32_t code, const char *message)
{
    return scan_text(&message, error_text(code)) ? message + strspn(message, ": ") : message;
}

static struct reason reason_from_error_code(uint32_t code)
{
    const char *name = error_name(code);
    struct reason r = {0};

    (void)scan_text(&name, "ERROR_");
    /* Setting bit 0x20 makes a letter lower case in every locale, and keeps a digit. */
    for (size_t i = 0; name[i] != '\0' && i + 1 < sizeof r.word; i++)
        r.word[i] = (char)(name[i] == '_' ? '-' : name[i] | 0x20);
    return r;
}

struct reason reason_of_error(uint32_t code, const char *message)
{
    struct reason r = reason_from_error_code(code);

    if (message == NULL)
        return r;
    /* A failed read call has the message "ERROR TEXT" or "ERROR TEXT: NAME". */
    const char *rest = message;
    bool found =
        scan_text(&rest, error_text(code)) &&
        (rest[0] == '\0' || fill_reason_if_matching(&r, &(struct sentence){": %s", 1, NULL}, rest));
    for (size_t i = 0; !found && i < sizeof errors / sizeof errors[0]; i++)
        found = (errors[i].code == code || errors[i].code == 0) &&
                fill_reason_if_matching(&r, &errors[i].sentence, message);
    return r;
}

struct reason reason_read(const struct value *answer, uint32_t code, const char *message)
{
    const char *word, *subject = "";
    struct reason r = {0};

    if (!value_get_str(answer, "reason", sizeof r.word - 1, &word))
        return reason_of_error(code, message);
    value_get_str(answer, "subject", NAME_BYTES_MAX, &subject);
    snprintf(r.word, sizeof r.word, "%s", word);
    snprintf(r.subject, sizeof r.subject, "%s", subject);
    return r;
}

void reason_write(const struct reason *r, struct sink *s)
{
    sink_kv_str(s, "reason", r->word);
    sink_kv_str(s, "subject", r->subject[0] != '\0' ? r->subject : NULL);
}

struct reason reason_of_event(const char *cause, const char *topic, const char *text)
{
    struct reason r = {.rest = ""};

    snprintf(r.word, sizeof r.word, "%s", cause);
    for (size_t i = 0; text != NULL && i < sizeof events / sizeof events[0]; i++)
        if ((strcmp(events[i].scope, cause) == 0 || strcmp(events[i].scope, topic) == 0) &&
            fill_reason_if_matching(&r, &events[i].sentence, text))
            break;
    return r;
}

const char *extract_startup_problem(const char *line, struct arena *a)
{
    static const struct sentence waits = {"%s join: " FORMAT_JOIN_WAITS "%s", 2, NULL},
                                 error = {"%s ERROR %s: %s", 3, NULL};
    struct match m;

    if (!text_matches_pattern(&waits, line, &m) && !text_matches_pattern(&error, line, &m))
        return NULL;
    return arena_strndup(a, m.subject, m.subject_len);
}
