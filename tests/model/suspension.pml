/* The race between freezing and thawing one service (resources/guardian/child_suspension.c).
 * Monitor and guardian can pause between any two steps, and the lease can expire at any time. */
mtype = { SUSPEND, RESUME, KILL, FROZEN, RESUMED, RUNNING, RESUMING };
chan orders = [4] of { mtype, byte };
chan news = [4] of { mtype, byte };

bool valid = true; /* The lease in shared memory. */
bool reborn;       /* It is that of a later incarnation: another node may have run the service. */
bool frozen, killed;
bool thawing;         /* The guardian is between its check and its thaw. */
mtype phase = RUNNING; /* In the monitor. */
byte sent, obeyed, renewals;

inline order(what)
{
    sent++;
    orders ! what, sent
}

inline suspend()
{
    phase = FROZEN;
    order(SUSPEND)
}

active proctype clock()
{
end:
    do
    :: atomic { valid -> valid = false; printf("n1: the lease expires\n") }
    od
}

active proctype monitor()
{
    mtype what;
    byte number;
end:
    do
    :: !valid && phase != FROZEN && !killed -> suspend()
    /* Also without the step above: the lease may expire just after the monitor's check. */
    :: atomic { !valid && renewals < 3 -> renewals++; valid = true; printf("n1: renews\n") }
    /* The guardian is assumed to get the CPU before the node is declared down. */
    :: atomic { !valid && frozen && !thawing && !reborn -> reborn = true; valid = true;
                printf("n1: is declared down, and joins again\n") }
       order(KILL);
       break
    :: valid && phase == FROZEN && sent < 8 ->
       phase = RESUMING;
#ifdef WEAK_SUSPENSION_TWO_HANDS
       atomic { frozen = false; printf("n1: the monitor thaws\n") }
#endif
       order(RESUME)
    :: news ? what, number ->
#ifdef WEAK_SUSPENSION_OLD_NEWS
       number = sent;
#endif
       if
       :: number == sent && what == FROZEN && phase != FROZEN -> suspend()
       :: number == sent && what == RESUMED && phase == RESUMING ->
          assert(obeyed == sent); /* Or a health check would meet a freeze that is not reported. */
          phase = RUNNING
#ifdef REACH_SUSPENSION_TWICE
          ; assert(sent < 4)
#endif
       :: else
       fi
    od
}

#if defined(WEAK_SUSPENSION_OLD_ORDER)
#define MAY_THAW (!reborn)
#elif defined(WEAK_SUSPENSION_ANY_LEASE)
#define MAY_THAW valid
#else
#define MAY_THAW (valid && !reborn)
#endif

inline report(what)
{
    if
    :: nfull(news) -> news ! what, obeyed
    :: full(news)
    fi
}

inline freeze()
{
    atomic { suspended = true; frozen = true; printf("n1: the guardian freezes\n") }
    report(FROZEN)
}

active proctype guardian()
{
    bool suspended;
    mtype what;
end:
    do
    :: !valid && !suspended -> freeze()
    :: atomic { suspended && !valid -> assert(frozen) } /* It sleeps without a lease. */
    :: orders ? what, obeyed ->
       if
       :: what == KILL -> killed = true; break
       :: what == SUSPEND && !suspended -> freeze()
       :: what == RESUME ->
          if
          :: atomic { MAY_THAW -> printf("n1: the guardian thaws\n"); assert(valid); thawing = true }
             atomic { assert(!reborn); frozen = false; suspended = false; thawing = false }
             report(RESUMED)
          :: else -> report(FROZEN)
          fi
       :: else
       fi
    od
}
