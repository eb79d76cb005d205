/* The checks of the conformance program. A check that fails prints its place, its expression, and
 * what was wanted and got; the program goes on. Main thread only. */
#ifndef CONFORMANCE_CHECK_H
#define CONFORMANCE_CHECK_H

#include <windows.h>

#include <clusapi.h>
#include <resapi.h>

enum { PATIENCE_MS = 15000 };

struct place {
    const char *file;
    int line;
    int number; /* Tells the checks of one file apart. */
    const char *expression;
};
#define HERE(text) ((struct place){__FILE__, __LINE__, __COUNTER__, text})

/* A number, a truth, a text. */
#define IS(wanted, got) check_number(HERE(#got), (LONGLONG)(wanted), (LONGLONG)(got))
#define CHECK(truth) check_number(HERE(#truth), TRUE, (truth) != 0)
#define SAYS(wanted, got) check_text(HERE(#got), wanted, got)
/* A call that returns an error code. BEGUN takes 0 and ERROR_IO_PENDING. */
#define GIVES(code, call) check_code(HERE(#call), code, (DWORD)(call))
#define OK(call) check_code(HERE(#call), ERROR_SUCCESS, (DWORD)(call))
#define BEGUN(call) check_begun(HERE(#call), call)
/* A call that returns NULL or FALSE, or the state -1, and sets the last error. */
#define FAILS(code, call) (SetLastError(0), check_failure(HERE(#call), code, !(call)))
#define NO_STATE(code, call) (SetLastError(0), check_failure(HERE(#call), code, (int)(call) == -1))
/* A number that must come to be within PATIENCE_MS. */
#define BECOMES(wanted, got)                                                      \
    for (LONGLONG until_ms = (LONGLONG)GetTickCount64() + PATIENCE_MS;            \
         check_again(HERE(#got), (LONGLONG)(wanted), (LONGLONG)(got), until_ms);) \
    Sleep(2)

void check_number(struct place at, LONGLONG wanted, LONGLONG got);
void check_text(struct place at, LPCWSTR wanted, LPCWSTR got);
void check_code(struct place at, DWORD wanted, DWORD got);
void check_begun(struct place at, DWORD got);
void check_failure(struct place at, DWORD wanted, BOOL has_failed);
BOOL check_again(struct place at, LONGLONG wanted, LONGLONG got, LONGLONG until_ms);
/* Print the number of distinct checks, and the codes that were wanted and seen. Returns the
 * program's exit status. */
int check_report(void);

#endif
