/* Where `holdfast cluster roll` keeps its progress in the registry. The daemon shows it. */
#ifndef HOLDFAST_API_ROLL_H
#define HOLDFAST_API_ROLL_H

#define ROLL_KEY "Holdfast"
#define ROLL_RECORD "Roll" /* JSON, as a string of the registry. */
/* The process that runs the roll rewrites this value, which updates the time of the key. That
 * distinguishes a long step from a process that was killed. It allows nobody to take the roll
 * over. */
#define ROLL_HEARTBEAT "RollHeartbeat"

enum {
    ROLL_HEARTBEAT_MS = 5000,
    ROLL_SILENCE_MS = 30000, /* Allows for two calls that time out during an election. */
    ROLL_STEP_MS = 3600000,  /* The time limit of a step, without --timeout. */
};

#endif
