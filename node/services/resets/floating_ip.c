/* Decides which connections of a floating IP are stale, and when they get tickle ACKs. Pure. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/memory.h"
#include "node/services/resets/private.h"

/* Tickle ACKs are repeated to outlast lost packets, a late ARP update and a client's rate limit. A
 * round counts only if the interface has received packets since the previous round, because
 * otherwise the switch port may be dead. */
enum { ROUNDS = 7, FIRST_PAUSE_MS = 250, DOUBLINGS_MAX = 5 };
enum { SILENCE_MS = 2500 }; /* Some network drivers update their counters only every 2 s. */

struct floating_ip *floating_ip_find(const struct resets *s, uint64_t resource)
{
    struct floating_ip *ip;

    HASH_FIND(hh, s->ips, &resource, sizeof resource, ip);
    return ip;
}

struct floating_ip *floating_ip_add(struct resets *s, uint64_t resource,
                                    const struct in6_addr *address)
{
    struct floating_ip *ip = xcalloc(1, sizeof *ip);

    ip->resets = s;
    ip->resource = resource;
    ip->address = *address;
    ip->list = list_empty();
    ip->stale = list_empty();
    ip->owes_sample = true; /* The IP may have moved away while the daemon was down. */
    HASH_ADD(hh, s->ips, resource, sizeof ip->resource, ip);
    return ip;
}

void floating_ip_remove(struct floating_ip *ip)
{
    ip->resets->is_unstored |= ip->list->count > 0;
    HASH_DEL(ip->resets->ips, ip);
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++)
        list_replace(&h->has, NULL);
    list_replace(&ip->list, NULL);
    list_replace(&ip->stale, NULL);
    bytes_release(&ip->incoming);
    free(ip);
}

void floating_ip_set_connections(struct floating_ip *ip, struct list *list)
{
    ip->resets->is_unstored |= list->digest != ip->list->digest;
    list_replace(&ip->list, list);
}

static void restart_tickle_rounds(struct floating_ip *ip)
{
    ip->round = 0;
    ip->rounds_left = ROUNDS;
    ip->round_ms = 0;
    ip->has_received = false;
}

void floating_ip_set_location(struct floating_ip *ip, bool is_here, uint64_t run)
{
    if (is_here == ip->is_here && run == ip->run)
        return;
    ip->is_here = is_here;
    ip->run = run;
    ip->owes_sample = true;
    ip->was_present = false;
    list_replace(&ip->stale, list_ref(ip->list));
    restart_tickle_rounds(ip);
    for (struct holder *h = ip->holders; h < ip->holders + NODES_MAX; h++) {
        h->due_ms = 0;
        if (h->target == NULL)
            list_replace(&h->has, NULL);
    }
}

bool floating_ip_merge_connections(struct floating_ip *ip, const struct list *other)
{
    struct list *news = list_combine(other, LIST_MINUS, ip->list, CONNECTIONS_MAX);
    bool has_news = news->count > 0;

    if (has_news) {
        list_replace(&ip->stale, list_combine(ip->stale, LIST_UNION, news, CONNECTIONS_MAX));
        floating_ip_set_connections(ip, list_combine(ip->list, LIST_UNION, news, LISTED_MAX));
        restart_tickle_rounds(ip);
    }
    list_replace(&news, NULL);
    return has_news;
}

uint64_t floating_ip_next_tickle_ms(const struct floating_ip *ip)
{
    return ip->was_present && ip->stale->count > 0 ? ip->round_ms : UINT64_MAX;
}

void floating_ip_begin_tcp_scan(struct floating_ip *ip, uint64_t now_ms)
{
    bool is_due = ip->run != 0 && ip->stale->count > 0 && now_ms >= ip->round_ms;

    ip->sample = (struct sample){.address = ip->address,
                                 .to_tickle = is_due ? list_ref(ip->stale) : NULL,
                                 .round = ip->round,
                                 .resets_unused = ip->awaits_dependents};
    ip->sampled_run = ip->run;
    ip->is_sampled = true;
    ip->owes_sample = false;
}

static void finish_tickle_round(struct floating_ip *ip, uint64_t now_ms)
{
    if (ip->has_received && --ip->rounds_left == 0) {
        list_replace(&ip->stale, list_empty());
        restart_tickle_rounds(ip);
        return;
    }
    ip->has_received = false;
    ip->round_ms = now_ms + ((uint64_t)FIRST_PAUSE_MS << MIN(ip->round, DOUBLINGS_MAX));
    ip->round++;
}

/* A stale connection stays stale while closing: the kernel may silently give up on its FIN. */
void floating_ip_finish_tcp_scan(struct floating_ip *ip, uint64_t now_ms)
{
    struct sample *s = &ip->sample;
    bool is_present = s->interface != 0 && ip->run != 0 && ip->run == ip->sampled_run;
    bool has_stayed = is_present && ip->was_present;
    /* Forget closed connections only if the IP received traffic at the previous scan, too.
     * Otherwise a client may have missed the close. */
    bool was_silent = ip->is_silent;

    if (has_stayed && (!s->has_counter || s->packets != ip->packets)) {
        ip->has_received = true;
        ip->received_ms = now_ms;
    }
    ip->is_silent = !has_stayed || now_ms - ip->received_ms >= SILENCE_MS;
    bool may_forget = !was_silent && !ip->is_silent && !s->has_failed;
    struct list *stale =
        list_combine(may_forget ? ip->stale : ip->list, LIST_MINUS, s->open, CONNECTIONS_MAX);

    if (stale->count > ip->stale->count)
        ip->rounds_left = ROUNDS;
    list_replace(&ip->stale, stale);
    if (!is_present || stale->count == 0)
        restart_tickle_rounds(ip);
    else if (s->to_tickle != NULL && s->round == ip->round)
        finish_tickle_round(ip, now_ms);
    ip->was_present = is_present;
    ip->packets = s->packets;

    list_replace(&s->open, list_combine(s->open, LIST_UNION, s->closing, CONNECTIONS_MAX));
    floating_ip_set_connections(ip, list_combine(ip->stale, LIST_UNION, s->open, LISTED_MAX));
    list_replace(&s->open, NULL);
    list_replace(&s->closing, NULL);
    list_replace(&s->to_tickle, NULL);
    ip->is_sampled = false;
}
