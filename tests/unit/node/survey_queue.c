/* The queue of the processes that describe and compare files. */
#include "node/checks/files/survey_queue.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "tests/unit/node/world.h"

TestSuite(survey_queue, .timeout = 90);

static unsigned failures;

static bool write_job(struct survey_job *job, struct sink *s)
{
    sink_uint(s, job->job->resource);
    return true;
}

static void count_failure(struct survey_job *job, const struct value *result)
{
    (void)job;
    failures += result == NULL;
}

/* The loop does not run, so the queue never learns that its process has exited. */
Test(survey_queue, all_jobs_fail_behind_a_process_that_cannot_be_killed)
{
    static const struct survey_plan plan = {CHECK_FILES, "compare-files", write_job, count_failure};
    static struct check_job first = {.resource = 1}, second = {.resource = 2};
    struct survey_job running = {.job = &first}, waiting = {.job = &second};
    struct world w;

    signal(SIGPIPE, SIG_IGN);
    world_setup(&w);
    world_start(&w);
    struct config file = w.config;
    const struct standby_config config = {.loop = &w.loop, .file = &file, .replica = w.replica};

    file.monitor = (char[]){"/bin/true"};
    struct survey_queue *q = survey_queue_new(&config, &plan);

    survey_queue_add(q, &running, true);
    survey_queue_run(q);
    survey_queue_add(q, &waiting, false);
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
