/* Disk fencing: the disk accepts no write of an owner after a later owner has begun to use it.
 *
 * Owner N has the fencing token N, which is also its key. There is no clock: an owner may pause
 * before any step, be declared down, and go on without knowing. Each step is one command to the
 * disk, or one entry of the log. tests/model/README.md lists the weakened variants. */

#define OWNERS 3
#define BIT(n) (1 << (n))
#define REGISTERED(n) ((keys & BIT(n)) != 0)

/* The disk. */
byte holder, keys;
bool registrants; /* The holder has multipath, so every registered owner can write. */
byte latest;      /* The oracle: the highest owner that has mounted the disk. */

/* The replicated state. */
byte owner = 1;
bool guarded;  /* The group does not wait if this owner is lost. */
bool reserved; /* A reservation was reported, so each later start must reserve. */

/* A bit for each owner. */
byte must_reserve, reports, stopped, off;

inline preempt(victim) {
    if
    :: REGISTERED(me) && REGISTERED(victim) && victim != me ->
        printf("n%d: preempts %d\n", me, victim);
        keys = keys & ~BIT(victim);
        if
        :: holder == victim -> holder = me; registrants = multipath
        :: else
        fi
    :: else -> printf("n%d: gets a conflict\n", me)
    fi
}

inline mount() {
    printf("n%d: mounts\n", me);
    latest = (me > latest -> me : latest)
}

#ifdef WEAK_DISK_ANY_KEY
#define SUPERSEDED false
#else
#define SUPERSEDED (holder > me)
#endif

proctype node(byte me; bool multipath) provided ((off & BIT(_pid)) == 0)
{
    byte seen;

end_idle:
    owner >= me;
#ifdef WEAK_DISK_MOUNT_FIRST
    atomic { mount() };
#endif
    if
#ifdef WEAK_DISK_FALL_BACK
    :: true ->
#else
    :: !(must_reserve & BIT(me)) ->
#endif
        printf("n%d: cannot reserve, and chooses the guard wait\n", me); goto use
    :: SUPERSEDED -> goto done
    :: !SUPERSEDED -> printf("n%d: may take the disk\n", me)
    fi;
acquire:
    atomic { keys = keys | BIT(me); printf("n%d: registers\n", me) };
    if
    :: SUPERSEDED -> goto withdraw
    :: atomic { !SUPERSEDED -> seen = holder; printf("n%d: reads the holder %d\n", me, seen) }
    fi;
    atomic {
#ifdef WEAK_DISK_BLIND
        seen = holder;
#endif
        if
        :: seen != 0 -> preempt(seen)
        :: seen == 0 && holder == 0 && REGISTERED(me) ->
            holder = me; registrants = multipath; printf("n%d: reserves\n", me)
        :: else
        fi;
        seen = 0
    };
    if
    :: holder == me
    :: SUPERSEDED -> goto withdraw
    :: else -> goto acquire
    fi;
    seen = keys & (BIT(me) - 1); /* Remove former owners. */
    do
    :: atomic { seen & BIT(1) -> preempt(1); seen = seen & ~BIT(1) }
    :: atomic { seen & BIT(2) -> preempt(2); seen = seen & ~BIT(2) }
    :: seen == 0 -> break
    od;
    reports = reports | BIT(me);
use:
    atomic { mount() };
    do
    :: atomic {
            holder == 0 || holder == me || (registrants && REGISTERED(me)) ->
            printf("n%d: WRITES\n", me);
            assert(latest == me)
        }
#ifdef REACH_DISK_REFUSED
    :: atomic { holder == OWNERS && latest == OWNERS && !REGISTERED(me) -> assert(false) }
#endif
#ifdef WEAK_DISK_REGISTER
    :: REGISTERED(me) -> atomic { keys = keys | BIT(me); printf("n%d: registers a path\n", me) }
#endif
    :: printf("n%d: unmounts\n", me); break
    od;
#ifndef WEAK_DISK_RELEASE
    goto done;
#endif
withdraw:
    atomic {
        printf("n%d: unregisters\n", me);
        keys = keys & ~BIT(me);
        holder = (holder == me -> 0 : holder)
    };
done:
    stopped = stopped | BIT(me)
}

#ifdef WEAK_DISK_TRUSTED
#define NEED_NOT_WAIT true
#else
#define NEED_NOT_WAIT guarded
#endif

init
{
    byte n;

    atomic {
        if
        :: reserved = true; guarded = true; must_reserve = BIT(1) /* DiskFencing=reservation */
        :: skip
        fi;
        for (n : 1 .. OWNERS) {
            if
            :: run node(n, false)
            :: run node(n, true); printf("n%d: has multipath\n", n)
            fi
        }
    };
    do
    :: atomic {
            (reports & BIT(owner)) && !guarded ->
            guarded = true; reserved = true; printf("log: n%d has a reservation\n", owner)
        }
    :: atomic { off = off | BIT(owner); printf("log: n%d is powered off\n", owner) }
    :: atomic {
            owner < OWNERS && (NEED_NOT_WAIT || ((stopped | off) & BIT(owner))) ->
            owner++;
            guarded = reserved;
            must_reserve = must_reserve | (reserved -> BIT(owner) : 0);
            printf("log: the group goes to n%d\n", owner)
        }
    od
}
