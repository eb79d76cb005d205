/* A substitute for the stdafx.h that Visual Studio generates for a console program. A program's own
 * stdafx.h takes precedence: beside the source, or in any later include directory. Sources for
 * Microsoft's C++ use `true` and `false`, also where they are otherwise C. */
#ifdef __GNUC__
#pragma GCC system_header /* #include_next is an extension. */
#if __has_include_next(<stdafx.h>)
#define HOLDFAST_HAS_OWN_STDAFX
#include_next <stdafx.h>
#endif
#endif
#ifndef HOLDFAST_HAS_OWN_STDAFX
#include <stdbool.h>
#include <stdio.h>
#include <tchar.h>
#endif
