/* The header that Visual Studio generates for a console program, for a source that comes without
 * it. A program's own wins: beside the source, or in any directory that is searched after this
 * one. Sources for Microsoft's C++ use `true` and `false`, also where they are otherwise C. */
#pragma GCC system_header /* #include_next is an extension. */
#if __has_include_next(<stdafx.h>)
#include_next <stdafx.h>
#else
#include <stdbool.h>
#include <stdio.h>
#include <tchar.h>
#endif
