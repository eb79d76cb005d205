/* A substitute for the stdafx.h that Visual Studio generates for a console program. A program's own
 * stdafx.h takes precedence: beside the source, or in any later include directory. */
#pragma GCC system_header /* #include_next is an extension. */
#if __has_include_next(<stdafx.h>)
#include_next <stdafx.h>
#else
#include "sdkddkver.h"
#include "tchar.h"
#include <stdio.h>
#endif
