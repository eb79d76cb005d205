/* The part of Microsoft's <conio.h> with which programs wait for a key. The keyboard is the
 * standard input. One thread at a time. */
#ifndef HOLDFAST_CONIO_H
#define HOLDFAST_CONIO_H

#include "windows.h"

HOLDFAST_EXPORTS_BEGIN

/* Wait for one byte, without an echo. Enter is '\r', as on Windows. EOF at the end of the input. */
int _getch(void);
/* Return whether _getch() has a byte to read. False at the end of the input, so that a "run until a
 * key is pressed" loop keeps running when the program is started as a service. */
int _kbhit(void);

HOLDFAST_EXPORTS_END

#endif
