/* The part of Microsoft's <conio.h> with which programs wait for a key. The keyboard is the
 * standard input. One thread at a time. */
#ifndef HOLDFAST_CONIO_H
#define HOLDFAST_CONIO_H

#include "windows.h"

HOLDFAST_EXPORTS_BEGIN

/* Wait for one byte, without an echo. Enter is '\r', as on Windows. EOF at the end of the input. */
int _getch(void);
/* Return whether _getch() has a byte. It is never true at the end of the input, so a loop that runs
 * until a key is pressed goes on in a service. */
int _kbhit(void);

HOLDFAST_EXPORTS_END

#endif
