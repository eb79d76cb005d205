/* Notifies a driver that the stop in progress has been cancelled. */
#include <sys/socket.h>

#include "resources/driver/driver.h"
#include "resources/guardian/guardian.h"

/* The monitor sends nothing else during a call. The word stays in the link until the call is over.
 */
bool driver_stop_is_withdrawn(void)
{
    struct driver_call word = {0};

    return recv(GUARDIAN_DRIVER_LINK, &word, sizeof word, MSG_DONTWAIT | MSG_PEEK) > 0 &&
           word.verb == DRIVER_WITHDRAW;
}
