/* Two nodes that arbitrate for the disk of their witness: node/quorum/witness/disk/arbitration.h.
 *
 * There is no clock. Any process can pause before any step, and every timeout can expire at any
 * moment. A holder may leave any challenger's key alone, so it may also yield to a higher rank,
 * whatever the two nodes believe about their networks.
 * tests/model/README.md lists the properties and the weakened variants. */

#define KEYS 5   /* Attempts to take the disk, of both nodes together. */
#define WRITES 3 /* Votes and log entries. */
#define NOBODY 2
#define HOLDER_KEY (holder == NOBODY -> 0 : key[holder])
/* "Registrants only" allows all that "write exclusive" does. */
#define MAY_WRITE(n) (holder == NOBODY || key[n] != 0)

/* The disk. */
byte key[2];
byte holder = NOBODY;
byte stored; /* The number of writes. */

/* The nodes. */
byte cached[2]; /* What the page cache has of `stored`. */
bool mounted[2];
byte keys_used;
bool has_written[2];
bool beaten[KEYS + 1]; /* The host has removed this key. */

/* One copy of the witness. It acts for as long as it is mounted, whatever its arbiter knows. */
proctype witness(byte n)
{
end:
    do
    :: atomic { mounted[n] && stored < WRITES && MAY_WRITE(n) ->
        printf("n%d: the witness stores and acknowledges\n", n + 1);
        assert(cached[n] == stored);
        stored++;
        cached[n] = stored;
        has_written[n] = true;
#ifdef REACH_WITNESS_MOVED
        assert(!(has_written[1 - n] && mounted[1 - n]))
#endif
    }
#ifdef WEAK_WITNESS_HEARTBEAT
    :: atomic { mounted[n] ->
        printf("n%d: the witness confirms a read or a lease without writing\n", n + 1);
        assert(cached[n] == stored) }
#endif
#ifdef WEAK_WITNESS_FORGETS
    :: atomic { holder != NOBODY ->
        printf("n%d: the target restarts, and forgets\n", n + 1);
        holder = NOBODY; key[0] = 0; key[1] = 0 }
#endif
    od
}

proctype arbiter(byte n)
{
    byte own, seen;

idle:
#ifndef WEAK_WITNESS_MOUNTED
    atomic { mounted[n] = false; printf("n%d: has no mount\n", n + 1) }
#endif
end:
    atomic { keys_used < KEYS ->
        keys_used++; own = keys_used; key[n] = own;
        printf("n%d: registers key %d\n", n + 1, own) }
    atomic { seen = HOLDER_KEY; printf("n%d: reads holder %d\n", n + 1, seen) }
#ifdef WEAK_WITNESS_READ_FIRST
    cached[n] = stored;
#endif
    if
    :: atomic { seen == 0 && holder == NOBODY && key[n] == own ->
        holder = n; printf("n%d: reserves\n", n + 1) }
    :: seen != 0 && seen != own ->
#ifdef WEAK_WITNESS_INSISTS
        atomic { key[n] = own; printf("n%d: registers again\n", n + 1) }
#endif
        atomic {
            if
            :: key[n] == own && key[1 - n] == seen ->
                printf("n%d: preempts key %d\n", n + 1, seen);
                assert(!beaten[own]);
                key[1 - n] = 0;
                holder = (holder == 1 - n -> n : holder)
            :: else
            fi }
    :: seen != 0 && seen != own -> /* Quorum is back: withdraw. */
        atomic { assert(holder != n); key[n] = 0; goto idle }
    :: skip
    fi;
    if
    :: HOLDER_KEY == own
    :: goto idle /* Also a crash. */
    fi;
    atomic {
#if !defined(WEAK_WITNESS_CACHE) && !defined(WEAK_WITNESS_READ_FIRST)
        cached[n] = stored;
#endif
        mounted[n] = true; printf("n%d: mounts\n", n + 1) }
    do
    :: seen = key[1 - n];
        atomic {
            if
            :: seen != 0 && key[n] == own && key[1 - n] == seen ->
                printf("n%d: removes key %d\n", n + 1, seen);
                assert(holder != 1 - n); /* Defending never takes the disk back. */
                beaten[seen] = true;
                key[1 - n] = 0
            :: else
            fi }
    :: break /* It has lost the disk, hands the witness over, or crashes. */
    od;
#ifdef WEAK_WITNESS_RELEASE
    atomic { mounted[n] = false; holder = (holder == n -> NOBODY : holder);
        printf("n%d: unmounts and releases\n", n + 1) }
#endif
    goto idle
}

init { atomic { run arbiter(0); run arbiter(1); run witness(0); run witness(1) } }
