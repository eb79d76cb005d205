/* Notifies a driver that the stop in progress has been cancelled. */
#include <sys/socket.h>

#include "resources/driver/driver.h"
#include "resources/guardian/guardian.h"

/* The monitor sends nothing else during a call. The message stays in the socket until the call is
 * over. */
bool driver_stop_is_withdrawn(void)
{
    struct driver_call message = {0};

    return recv(GUARDIAN_DRIVER_LINK, &message, sizeof message, MSG_DONTWAIT | MSG_PEEK) > 0 &&
           message.verb == DRIVER_WITHDRAW;
}
