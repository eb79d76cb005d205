/* The history of the cluster, as this node has seen it: the events folded into stories, and
 * an archive of the events themselves. docs/api/overview.md.
 *
 * The replicated state keeps only EVENTS_MAX events, and one failover may make many thousands. A
 * story log is fed with every command as it is applied, and lives in memory beside the state.
 *
 * Pure: no I/O and no clock, so the story logs of nodes that have applied the same commands are
 * equal. No decision may depend on a story log. One thread. */
#ifndef HOLDFAST_NODE_STORIES_STORIES_H
#define HOLDFAST_NODE_STORIES_STORIES_H

#include "node/stories/event_archive.h"
#include "node/stories/story.h"

/* Beyond either limit the oldest stories are dropped. GROUPS_MAX effects take about 1 MiB. */
enum { STORIES_MAX = 500, STORIES_BYTES_MAX = 8 << 20 };

struct story_log;

struct story_log *story_log_new(void);
void story_log_free(struct story_log *stories); /* NULL is fine. */

/* Called when a group runs again after `away_ms`. `kind` is that of the story by which it left. */
typedef void (*story_log_return)(enum story_kind kind, uint64_t away_ms, void *data);
/* Call `on_return` for each return from now on; NULL: no callback. */
void story_log_watch_returns(struct story_log *stories, story_log_return on_return, void *data);

/* Fold the events of `cmd`, which has just been applied to `c`. */
void story_log_on_command(struct story_log *stories, const struct cluster *c,
                          const struct command *cmd);
/* Continue with `c`, which was read from a snapshot: fold those of its kept events that are new. If
 * some are missing, a story says so, and the stories that they cut short are incomplete. */
void story_log_on_snapshot(struct story_log *stories, const struct cluster *c);

/* Get the newest story, or NULL; `older` leads to the others, by falling id. Stories are valid
 * until the story log is fed again. */
const struct story *story_log_newest(const struct story_log *stories);
/* Get the stories whose position is below `before`, by falling position. Returns their number. */
unsigned story_log_list(const struct story_log *stories, uint64_t before,
                        const struct story *ret[STORIES_MAX]);
const struct archive *story_log_archive(const struct story_log *stories);
/* Get the memory that the stories take. */
size_t story_log_bytes(const struct story_log *stories);

#endif
