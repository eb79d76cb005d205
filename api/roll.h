/* The registry key in which `holdfast cluster roll` stores its progress, for the daemon to show. */
#ifndef HOLDFAST_API_ROLL_H
#define HOLDFAST_API_ROLL_H

#define ROLL_KEY "Holdfast"
#define ROLL_RECORD "Roll" /* The registry value with the rolling restart's progress, as JSON. */
/* The process that runs a rolling restart rewrites this registry value, which updates the key's
 * write time. That lets readers tell a long step from a killed process. A missing heartbeat does
 * not allow another process to take over. */
#define ROLL_HEARTBEAT "RollHeartbeat"

enum {
    ROLL_HEARTBEAT_MS = 5000,
    ROLL_SILENCE_MS = 30000, /* Heartbeat timeout; allows two calls to time out in an election. */
    ROLL_STEP_MS = 3600000,  /* The time limit of a step, without --timeout. */
};

#endif
