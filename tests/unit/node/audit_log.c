/* The journal: each entry is a line or part of a count, and a flood makes few lines. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log/log.h"
#include "node/calls/server/audit_log.h"

struct scene {
    uv_loop_t loop;
    struct audit_log *journal;
    char path[40];
    char text[1 << 17];
};

static struct scene *scene_open(void)
{
    struct scene *s = calloc(1, sizeof *s);

    strcpy(s->path, "/tmp/holdfast-journal-XXXXXX");
    close(mkstemp(s->path));
    cr_assert_eq(log_open(s->path, "n1", LOG_INFO_), 0);
    uv_loop_init(&s->loop);
    s->journal = audit_log_open(&s->loop);
    return s;
}

static const char *written(struct scene *s)
{
    FILE *f = fopen(s->path, "r");

    s->text[fread(s->text, 1, sizeof s->text - 1, f)] = '\0';
    fclose(f);
    return s->text;
}

/* Close the journal, and read the log for the last time. The caller frees `s`. */
static const char *scene_close(struct scene *s)
{
    audit_log_close(s->journal);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    audit_log_free(s->journal);
    cr_expect_eq(uv_loop_close(&s->loop), 0);
    log_close();
    written(s);
    unlink(s->path);
    return s->text;
}

static void refuse(struct scene *s, const char *from, const char *what)
{
    audit_log_add(s->journal,
                  &(struct audit_log_entry){AUDIT_LOG_REFUSAL, "ops", from, what, "no"});
}

static unsigned count_of(const char *text, const char *part)
{
    unsigned count = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        count++;
    return count;
}

Test(audit_log, repeats_from_one_host_are_counted_without_a_further_entry)
{
    struct scene *s = scene_open();

    refuse(s, "10.0.0.7:1", "group.move");
    refuse(s, "10.0.0.7:2", "group.move");
    refuse(s, "10.0.0.7:3", "group.move");
    cr_expect_eq(count_of(written(s), "\n"), 1);
    cr_expect(strstr(s->text, "access: refused: ops from 10.0.0.7:1: group.move: no\n"));
    uv_run(&s->loop, UV_RUN_DEFAULT); /* Ends once no count waits. */
    cr_expect(strstr(written(s), "refused 2 more times: ops from 10.0.0.7: group.move\n"));
    cr_expect_eq(count_of(scene_close(s), "\n"), 2);
    free(s);
}

Test(audit_log, a_flood_of_refusals_is_counted_and_hides_no_login)
{
    enum { FLOOD = 20000 };
    struct scene *s = scene_open();
    char text[80];

    for (unsigned i = 0; i < FLOOD; i++) {
        snprintf(text, sizeof text, "method%u", i);
        refuse(s, "10.0.0.7:1", text);
    }
    audit_log_add(s->journal,
                  &(struct audit_log_entry){AUDIT_LOG_LOGIN, "uid:7", NULL, "read", "yes"});
    cr_expect_eq(count_of(scene_close(s), "refused: "), AUDIT_LOG_LINES_AT_ONCE);
    snprintf(text, sizeof text, "refused %u more times: too many", FLOOD - AUDIT_LOG_LINES_AT_ONCE);
    cr_expect(strstr(s->text, text));
    cr_expect(strstr(s->text, "logged in: uid:7 from the Unix socket: read: yes\n"));
    free(s);
}

Test(audit_log, a_strangers_text_is_cut_and_cleaned)
{
    struct scene *s = scene_open();
    char what[5000] = "a\n\x1b[2J\xc2\x9b";

    memset(what + strlen(what), 'x', 4000);
    refuse(s, "10.0.0.7:1", what);
    cr_expect(strstr(scene_close(s), ": a??[2J??xxx"), "%s", s->text);
    cr_expect_lt(strlen(s->text), 200);
    free(s);
}
