/* Direct lease renewal (node/quorum/lease/direct.h): one incarnation, three voters, and a leader.
 *
 * The model has no clock. It follows one request, sent at any moment s, and ends when the lease of
 * that request would. A time that was noted at or after s is "fresh": a wait of 1.01 L from it
 * cannot finish within the model. A wait from any earlier time may finish at once. So the protocol
 * is safe if the request is never granted in a run that declares the node down, in either order.
 *
 * A lease is plain or joint, and further grants only delay node-down. So the two kinds are searched
 * apart: with JOINTLY, all grants are joint.
 *
 * A sent message stays in the network, and arrives late, often or never. */

#if defined(SHRINK)
#define VOTERS(k) (7 >> (k))
#elif defined(GROW)
#define VOTERS(k) (7 >> (2 - (k)))
#elif defined(FORK) /* Configurations 1 and 2 both follow 0, and 2 is never committed. */
#define VOTERS(k) (3 - (k))
#else
#define FIXED
#define VOTERS(k) 7
#endif
#define ENTRIES 4
#ifdef FORK
#define FORMER(k) 0
#define CONFIGS 1
#else
#define FORMER(k) ((k) - ((k) > 0))
#define CONFIGS 2
#endif

#define HAS(set, v) (((set) >> (v)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define MAJORITY(set, k) (2 * COUNT((set) & VOTERS(k)) > COUNT(VOTERS(k)))

/* The state after each committed entry. */
byte last;
bool direct[ENTRIES + 1];
byte suspicion[ENTRIES + 1]; /* Index of the node-suspect in force. */
byte config[ENTRIES + 1];
bool down;

bool asked;       /* s has passed. */
byte grants[3];   /* By configuration: the nodes that have granted since s. */

byte applied[3];
byte newest[3];   /* The newest configuration in each voter's log. */
byte fresh;       /* Voters whose last grant, or start, is fresh. */
byte starting;    /* Voters that have not passed a barrier. */
byte silent[ENTRIES + 1]; /* By suspicion: the voters that have reported a time that is not fresh. */
byte config_at_s; /* Later configurations were first seen committed at a fresh time. */

#define GIVEN(k) (grants[FORMER(k)] | grants[k])
#define JOINT(k) \
    ((MAJORITY(GIVEN(k), FORMER(k)) || !KEPT(JOINT_OLD)) && (MAJORITY(GIVEN(k), k) || !KEPT(JOINT_NEW)))
#ifdef JOINTLY
#define LEASED (JOINT(1) || JOINT(2))
#else
#define LEASED (MAJORITY(grants[0], 0) || MAJORITY(grants[1], 1) || MAJORITY(grants[2], 2))
#endif
#define HOLDS(v, k) (newest[v] >= (k) && newest[v] <= CONFIGS)
#define STORED(k) (HOLDS(0, k) | HOLDS(1, k) << 1 | HOLDS(2, k) << 2)

/* The safeguards: each is 1, except in the variant that removes it. */
#define KEPT(name) (!WEAK_DIRECT_##name)
#ifndef WEAK_DIRECT_OPT_IN
#define WEAK_DIRECT_OPT_IN 0
#endif
#ifndef WEAK_DIRECT_UNSUSPECTED
#define WEAK_DIRECT_UNSUSPECTED 0
#endif
#ifndef WEAK_DIRECT_SUSPECTED
#define WEAK_DIRECT_SUSPECTED 0
#endif
#ifndef WEAK_DIRECT_LATE_ANSWER
#define WEAK_DIRECT_LATE_ANSWER 0
#endif
#ifndef WEAK_DIRECT_BARRIER
#define WEAK_DIRECT_BARRIER 0
#endif
#ifndef WEAK_DIRECT_START
#define WEAK_DIRECT_START 0
#endif
#ifndef WEAK_DIRECT_EARLY_REPORT
#define WEAK_DIRECT_EARLY_REPORT 0
#endif
#ifndef WEAK_DIRECT_STALE_REPORT
#define WEAK_DIRECT_STALE_REPORT 0
#endif
#ifndef WEAK_DIRECT_CLEARED
#define WEAK_DIRECT_CLEARED 0
#endif
#ifndef WEAK_DIRECT_MINORITY
#define WEAK_DIRECT_MINORITY 0
#endif
#ifndef WEAK_DIRECT_NEWER_CONFIG
#define WEAK_DIRECT_NEWER_CONFIG 0
#endif
#ifndef WEAK_DIRECT_UNAPPLIED_CONFIG
#define WEAK_DIRECT_UNAPPLIED_CONFIG 0
#endif
#ifndef WEAK_DIRECT_OLD_CONFIG
#define WEAK_DIRECT_OLD_CONFIG 0
#endif
#ifndef WEAK_DIRECT_JOINT_OLD
#define WEAK_DIRECT_JOINT_OLD 0
#endif
#ifndef WEAK_DIRECT_JOINT_NEW
#define WEAK_DIRECT_JOINT_NEW 0
#endif
#ifndef WEAK_DIRECT_WITNESS
#define WEAK_DIRECT_WITNESS 0
#endif

inline append() {
    last++;
    direct[last] = direct[last - 1];
    suspicion[last] = suspicion[last - 1];
    config[last] = config[last - 1]
}

#define NAMED (KEPT(UNAPPLIED_CONFIG) -> config[applied[v]] : newest[v])
#define REPORTED (KEPT(EARLY_REPORT) -> suspicion[applied[v]] : suspicion[last])

proctype voter(byte v) {
end:
    do
    :: d_step {
        applied[v] < last && (config[applied[v] + 1] == 0 || HOLDS(v, config[applied[v] + 1])) ->
        applied[v]++
    }
#ifdef JOINTLY
    :: d_step {
        asked && !suspicion[applied[v]] && config[applied[v]] >= FORMER(newest[v]) ->
        grants[newest[v]] = grants[newest[v]] | 1 << v;
        fresh = fresh | 1 << v;
        printf("n%d: grants jointly, with configuration %d in its log\n", v, newest[v])
    }
#else
    :: d_step {
        (asked || !KEPT(LATE_ANSWER)) && (!HAS(starting, v) || !KEPT(BARRIER)) &&
        (direct[applied[v]] || !KEPT(OPT_IN)) && (!suspicion[applied[v]] || !KEPT(SUSPECTED)) &&
        (newest[v] == NAMED || !KEPT(NEWER_CONFIG)) && HAS(VOTERS(NAMED), v) ->
        grants[NAMED] = grants[NAMED] | 1 << v;
        fresh = fresh | asked << v;
        printf("n%d: grants in configuration %d\n", v, NAMED)
    }
#endif
    :: d_step {
        REPORTED && !HAS(fresh, v) ->
        silent[REPORTED] = silent[REPORTED] | 1 << v;
        printf("n%d: reports for suspicion %d\n", v, REPORTED)
    }
#ifdef FIXED
    :: d_step {
        v == 0 ->
        applied[v] = 0;
        starting = 1;
        fresh = fresh & 6 | (asked && KEPT(START));
        printf("n%d: restarts\n", v)
    }
    :: d_step { HAS(starting, v) -> applied[v] = last; starting = 0 }
    :: d_step {
        v == 0 && asked && direct[last] && !KEPT(WITNESS) ->
        grants[0] = grants[0] | 1;
        printf("n%d: its former process grants\n", v)
    }
#else
    :: d_step { newest[v] < CONFIGS && newest[v] <= config[last] -> newest[v]++ }
    /* Truncated by another leader. */
    :: d_step { newest[v] > config[last] -> newest[v] = FORMER(newest[v]) }
#ifdef FORK
    :: d_step { newest[v] == 0 -> newest[v] = 2 }
#endif
#endif
    od
}

/* A leader, perhaps deposed long ago, has applied `at` entries and proposes node-down. What it
 * relies on stays true, so the proposal and its late commit are one step. */
#define REPORTS(at) \
    (KEPT(STALE_REPORT) -> silent[suspicion[at]] : silent[1] | silent[2] | silent[3] | silent[4])
#define PROPOSES(at) \
    (!direct[at] || \
     (suspicion[at] && (KEPT(MINORITY) -> MAJORITY(REPORTS(at), config[at]) : REPORTS(at)) && \
      (!asked || config[at] <= config_at_s + 1 || !KEPT(OLD_CONFIG))))
#define ACCEPTED(at) \
    (suspicion[at] -> suspicion[at] == suspicion[last] || !KEPT(CLEARED) \
                    : !direct[last] || !KEPT(UNSUSPECTED))
#define DOWN(at) (at <= last && PROPOSES(at) && ACCEPTED(at))
#define OPEN (!down && last < ENTRIES)

init {
    atomic {
#ifndef FIXED
        direct[0] = true;
#endif
        run voter(0); run voter(1);
#ifndef FORK
        run voter(2)
#endif
    }
end:
    do
    :: d_step { !asked -> asked = true; config_at_s = config[last]; printf("n9: asks\n") }
    :: d_step { OPEN && !direct[last] -> append(); direct[last] = true; printf("log: opts in\n") }
    :: d_step {
        OPEN && direct[last] && !suspicion[last] ->
        append(); suspicion[last] = last; printf("log: suspicion %d\n", last)
    }
    :: d_step {
        OPEN && suspicion[last] -> append(); suspicion[last] = 0; printf("log: a renewal clears it\n")
    }
#ifndef FIXED
    :: d_step {
        last < ENTRIES && config[last] < CONFIGS &&
        MAJORITY(STORED(config[last] + 1), config[last] + 1) ->
        append(); config[last]++; printf("log: configuration %d\n", config[last])
    }
#endif
    :: d_step {
        !down && (DOWN(0) || DOWN(1) || DOWN(2) || DOWN(3) || DOWN(4)) ->
        down = true; printf("log: is down\n")
    }
#if defined(REACH_DIRECT_RESUMED)
    :: assert(!(LEASED && MAJORITY(silent[2], 0)))
#elif defined(REACH_DIRECT_UNCOMMITTED)
    :: assert(!(JOINT(1) && !grants[0] && config[last] == 0))
#elif defined(REACH_DIRECT_CHANGED)
    :: assert(!(down && asked && config_at_s == 0 && !suspicion[1] && config[1] == 1 && fresh))
#else
    :: assert(!(down && LEASED))
#endif
    od
}
