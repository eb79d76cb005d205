#include "windows.h" /* An alias of windows.h, for Windows programs that include this header. */
