/* The history of the cluster, as this node has seen it: the events folded into stories, and
 * an archive of the events themselves. docs/api/overview.md.
 *
 * The replicated state keeps only EVENTS_MAX events, and one failover may make many thousands. A
 * chronicle is fed with every command as it is applied, and lives in memory beside the state.
 *
 * Pure: no I/O and no clock, so the chronicles of nodes that have applied the same commands are
 * equal. No decision may rest on a chronicle. One thread. */
#ifndef HOLDFAST_NODE_STORIES_STORIES_H
#define HOLDFAST_NODE_STORIES_STORIES_H

#include "node/stories/event_archive.h"
#include "node/stories/story.h"

/* The oldest stories go when either limit is passed. A story with GROUPS_MAX effects takes about
 * 1 MiB. */
enum { STORIES_MAX = 500, STORIES_BYTES_MAX = 8 << 20 };

struct chronicle;

struct chronicle *chronicle_new(void);
void chronicle_free(struct chronicle *ch); /* NULL is fine. */

/* Is told when a group runs again after `away_ms`. `kind` is that of the story by which it left. */
typedef void (*chronicle_return)(enum story_kind kind, uint64_t away_ms, void *data);
/* Tell `told` of each return from now on; NULL: nobody. */
void chronicle_watch_returns(struct chronicle *ch, chronicle_return told, void *data);

/* Take the events of `cmd`, which has just been applied to `c`. */
void chronicle_on_command(struct chronicle *ch, const struct cluster *c, const struct command *cmd);
/* Go on with `c`, which was read from a snapshot: take those of its kept events that are new. If
 * some are missing, a story says so, and the stories that they cut short are incomplete. */
void chronicle_on_snapshot(struct chronicle *ch, const struct cluster *c);

/* Get the newest story, or NULL; `older` leads to the others, by falling id. Stories are valid
 * until the chronicle is fed again. */
const struct story *chronicle_newest(const struct chronicle *ch);
/* Get the stories whose position is below `before`, by falling position. Returns their number. */
unsigned chronicle_list(const struct chronicle *ch, uint64_t before,
                        const struct story *ret[STORIES_MAX]);
const struct archive *chronicle_archive(const struct chronicle *ch);
/* Get the memory that the stories take. */
size_t chronicle_bytes(const struct chronicle *ch);

#endif
