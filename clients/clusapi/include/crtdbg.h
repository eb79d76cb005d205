/* The assertions of Microsoft's <crtdbg.h>. As on Windows, they are active only with _DEBUG. */
#ifndef HOLDFAST_CRTDBG_H
#define HOLDFAST_CRTDBG_H

#include <assert.h>

#ifdef _DEBUG
#define _ASSERT(truth) assert(truth)
#else
#define _ASSERT(truth) ((void)0)
#endif
#define _ASSERTE(truth) _ASSERT(truth)

#endif
