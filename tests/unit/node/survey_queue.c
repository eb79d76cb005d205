/* The queue of the processes that describe and compare files. */
#include "node/checks/files/survey_queue.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "tests/unit/node/world.h"

TestSuite(survey_queue, .timeout = 90);

static bool write_job(struct survey_job *job, struct sink *s, void *data)
{
    (void)data;
    sink_uint(s, job->id);
    return true;
}

static void count_failure(struct survey_job *job, const struct value *result, void *data)
{
    (void)job;
    *(unsigned *)data += result == NULL;
}

/* The loop does not run, so the queue never learns that its process has exited. */
Test(survey_queue, all_jobs_fail_behind_a_process_that_cannot_be_killed)
{
    static const struct survey_plan plan = {"compare-files", write_job, count_failure};
    struct survey_job running = {0}, waiting = {0};
    unsigned failures = 0;
    struct world w;

    signal(SIGPIPE, SIG_IGN);
    world_setup(&w);
    world_start(&w);
    struct config file = w.config;
    const struct standby_config config = {.loop = &w.loop, .file = &file, .replica = w.replica};

    file.monitor = (char[]){"/bin/true"};
    struct survey_queue *q = survey_queue_new(&config, &plan, &failures);

    survey_queue_add(q, &running, 1, true);
    survey_queue_run(q);
    survey_queue_add(q, &waiting, 2, false);
    survey_queue_run(q);
    cr_expect_eq(failures, 0);
    w.loop.time += 60000;
    survey_queue_run(q);
    w.loop.time -= 60000;
    cr_expect_eq(failures, 2);
    survey_queue_close(q);
    world_teardown(&w);
    survey_queue_free(q);
}
