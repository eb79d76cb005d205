/* No holdfast-web reads the mark of a simulated daemon. */
#include "base/os/stop_marker.h"

void stop_marker_set(const char *socket, enum stop_marker mark)
{
    (void)socket;
    (void)mark;
}
