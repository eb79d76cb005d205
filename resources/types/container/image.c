#include "resources/types/container/image.h"

#include "base/clock.h"
#include "base/error.h"
#include "resources/driver/secrets.h"
#include "resources/driver/standby_question.h"
#include "resources/types/container/engine.h"

enum pull_policy { PULL_NEVER, PULL_MISSING, PULL_ALWAYS };
enum { PROGRESS_EVERY_MS = 1000 };

struct pull {
    struct driver *driver;
    const char *image;
    uint32_t limit_ms;
    uint64_t reported_ms;
    const char *error; /* The pull's error message; NULL: no error so far. */
};

/* Encode in URL-safe base64, which the engines require for a registry login. */
static const char *encode_base64_url(const char *text, struct arena *a)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    size_t len = strlen(text);
    char *encoded = arena_alloc(a, (len + 2) / 3 * 4 + 1), *to = encoded;

    for (size_t at = 0; at < len; at += 3) {
        uint32_t bits = 0;

        for (size_t i = 0; i < 3; i++)
            bits = bits << 8 | (at + i < len ? (uint8_t)text[at + i] : 0U);
        for (size_t i = 0; i < 4; i++)
            *to++ = (char)(at + i <= len ? digits[bits >> (18 - 6 * i) & 63] : '=');
    }
    return encoded;
}

/* Get the header line for RegistryLogin; NULL if that is not set. */
static const char *build_registry_auth_header(struct driver *d)
{
    const char *login = driver_secret(d, "RegistryLogin"), *header;
    size_t len = login != NULL ? strcspn(login, ":") : 0;
    json_t *both;
    char *text;

    if (login == NULL)
        return NULL;
    both = json_pack("{ss% ss}", "username", login, len, "password",
                     login[len] == ':' ? login + len + 1 : "");
    text = json_dumps(both, JSON_COMPACT);
    header = arena_printf(&d->call, "X-Registry-Auth: %s",
                          encode_base64_url(text != NULL ? text : "{}", &d->call));
    free(text);
    json_decref(both);
    return header;
}

static void report_pull_progress(struct pull *p)
{
    p->reported_ms = clock_boot_ms();
    driver_progress(p->limit_ms, "the image %s from its registry", p->image);
}

/* The engine streams pull progress as JSON lines, and reports a failure there despite HTTP 200. */
static void on_pull_progress(struct bytes *arrived, void *data)
{
    struct pull *p = data;
    const uint8_t *end;

    while ((end = memchr(arrived->data, '\n', arrived->len)) != NULL) {
        size_t len = (size_t)(end - arrived->data) + 1;
        json_t *report = json_loadb((const char *)arrived->data, len, 0, NULL);
        const char *error = json_text(json_object_get(report, "error"));

        if (error[0] == '\0')
            error = json_text(json_nested(report, "errorDetail", "message"));
        if (error[0] != '\0')
            p->error = arena_printf(&p->driver->call, "%s", error);
        json_decref(report);
        bytes_consume(arrived, len);
    }
    if (clock_boot_ms() - p->reported_ms >= PROGRESS_EVERY_MS)
        report_pull_progress(p);
}

/* Pull the image. Returns NULL, or an error message. */
static const char *pull_image(struct driver *d, const char *image)
{
    struct pull p = {.driver = d, .image = image, .limit_ms = driver_number(d, "PullTimeout")};
    const char *last = strrchr(image, '/');
    /* Without a tag, Docker would fetch all tags. */
    const char *tag = strchr(last != NULL ? last : image, ':') == NULL ? "&tag=latest" : "";
    const struct engine_request request = {
        .method = "POST",
        .path = arena_printf(&d->call, "/images/create?fromImage=%s%s",
                             engine_url_escape(image, &d->call), tag),
        .header = build_registry_auth_header(d),
        .limit_ms = p.limit_ms,
        .receive = on_pull_progress,
        .data = &p,
    };
    struct engine_answer answer;

    driver_log("pulling %s", image);
    report_pull_progress(&p);
    answer = engine_call_api(d, &request);
    if (answer.timed_out)
        return "PullTimeout expired";
    return answer.ok ? p.error : answer.text;
}

enum driver_outcome image_ensure_present(struct driver *d)
{
    const char *image = driver_text(d, "Image"), *error;
    uint32_t policy = driver_number(d, "Pull");
    const struct engine_request inspection = {
        .method = "GET",
        .path = arena_printf(&d->call, "/images/%s/json", engine_url_escape(image, &d->call)),
        .limit_ms = driver_number(d, "StartTimeout"),
    };
    struct engine_answer found;

    driver_progress(inspection.limit_ms, "the container engine to look for the image");
    found = engine_call_api(d, &inspection);
    if (!found.ok && found.status != HTTP_NOT_FOUND)
        return fail_with_reply(&found, "look for the image");
    if (found.ok && policy != PULL_ALWAYS)
        return DRIVER_DONE;
    if (policy == PULL_NEVER)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND,
                                 "the image %s is not on this node; load it, or set Pull=missing",
                                 image);
    if (d->question != NULL) /* Only checking whether a start would work: do not pull. */
        return found.ok ? DRIVER_DONE
                        : driver_fail(ERROR_NOT_FOUND,
                                      STANDBY_PULLS "the image %s is not on this node", image);
    error = pull_image(d, image);
    if (error != NULL && !found.ok)
        return driver_fail(ERROR_NOT_FOUND, "cannot pull the image %s: %s", image, error);
    if (error != NULL)
        driver_log("cannot pull %s, so this node's copy is used: %s", image, error);
    return DRIVER_DONE;
}

enum driver_outcome image_check_available(struct driver *d)
{
    bool matters = driver_number(d, "Pull") == PULL_NEVER || start_check_is_thorough(d->question);

    return matters ? image_ensure_present(d) : DRIVER_DONE;
}
