/* Simulated nodes have no libvirt (node/checks/guest_tasks.h). */
#include "node/checks/guest_tasks.h"
#include "resources/os/foreign_text.h"

struct guest_tasks *guest_tasks_open(const struct standby_config *config)
{
    (void)config;
    return NULL;
}

void guest_tasks_close(struct guest_tasks *t)
{
    (void)t;
}

void guest_tasks_free(struct guest_tasks *t)
{
    (void)t;
}

bool guest_task_start(struct guest_tasks *t, const struct guest_question *question,
                      guest_task_done done, void *data)
{
    (void)t;
    (void)question;
    (void)done;
    (void)data;
    return false;
}

/* No driver prints anything here. */
void foreign_text_sanitize(char *text, size_t size)
{
    (void)text;
    (void)size;
}
