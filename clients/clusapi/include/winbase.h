#include "windows.h" /* Programs for Windows include it by this name, too. */
