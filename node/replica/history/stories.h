/* The history of the cluster, as this node has seen it: event summaries ("stories"), and an archive
 * of the events themselves. docs/api/calls.md.
 *
 * The replicated state keeps only EVENTS_MAX events, and one failover may make many thousands. A
 * story log gets every command as it is applied, and lives in memory beside the state.
 *
 * Pure: no I/O and no clock, so the story logs of nodes that have applied the same commands are
 * equal. No decision may depend on a story log. One thread. */
#ifndef HOLDFAST_NODE_REPLICA_HISTORY_STORIES_H
#define HOLDFAST_NODE_REPLICA_HISTORY_STORIES_H

#include "node/replica/history/event_archive.h"
#include "node/replica/history/story.h"

/* Beyond either limit the oldest event summaries are dropped. GROUPS_MAX groups take ~1 MiB. */
enum { STORIES_MAX = 500, STORIES_BYTES_MAX = 8 << 20 };

struct story_log;

struct story_log *story_log_new(void);
void story_log_free(struct story_log *stories); /* NULL is fine. */

/* Called when a group runs again after the downtime `away_ms`. `kind` says what had stopped it. */
typedef void (*story_log_return)(enum story_kind kind, uint64_t away_ms, void *data);
void story_log_set_downtime_callback(struct story_log *stories, story_log_return on_return,
                                     void *data);

void story_log_on_command(struct story_log *stories, const struct cluster *c,
                          const struct command *cmd);
/* Summarize the new events of the state `c`, which was read from a snapshot. If events are missing,
 * add a summary of that gap, and mark the summaries that it cuts short as incomplete. */
void story_log_on_snapshot(struct story_log *stories, const struct cluster *c);

/* Get the newest event summary, or NULL; `older` leads to the others, by falling id. The summaries
 * are valid until the next command or snapshot. */
const struct story *story_log_newest(const struct story_log *stories);
/* List the event summaries whose position is below `before`, newest first. Returns their number. */
unsigned story_log_list(const struct story_log *stories, uint64_t before,
                        const struct story *ret[STORIES_MAX]);
const struct archive *story_log_archive(const struct story_log *stories);
size_t story_log_bytes(const struct story_log *stories);

#endif
