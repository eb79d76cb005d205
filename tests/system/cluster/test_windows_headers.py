"""The part of Windows itself that libclusapi has, as a user's compiler sees it."""

import os
import pty
import re
import signal
import subprocess
import termios

import pytest
from c_programs import load_clusapi
from harness import BIN, TOP

PROGRAMS = TOP / "tests/unit/clusapi/programs/windows"
INCLUDE = TOP / "clients/clusapi/include"
ENV = dict(os.environ, PKG_CONFIG_PATH=str(BIN), LD_LIBRARY_PATH=str(BIN), LC_ALL="C")
C = ["gcc -xc -std=c11", "gcc -xc -std=gnu17 -O2 -D_FORTIFY_SOURCE=2",
     "clang -xc -std=c11 -O2 -D_FORTIFY_SOURCE=2", "clang -xc -std=c17", "gcc -xc -std=c2x"]
CXX = ["g++ -xc++ -std=c++17 -O1 -D_FORTIFY_SOURCE=2", "clang++ -xc++ -std=c++17",
       "g++ -xc++ -std=c++23"]
FORMATS = """\
Büro Büro Büro Büro Büro ü
Büro Büro n1 1099511627776
puts
no arguments
ü
-2 4294967294 FFFFFFFE -2 -2 -2 -2 4294967294
-2 -2 1 2 3 4 -2 4294967294
Büro -2 1099511627776
Büro  |    Bü|4294967294 n1
2 node 12 7
-5000000000 1099511627776 1099511627776 0.5 5
-5000000000 1099511627776 n1
-5000000000 narrow
once 1
6 '   '
"""


def compile_source(compiler, source, *more, link=True):
    """Compiles without a warning. `source` is a path or the text itself."""
    flags = subprocess.run(["pkg-config", "--cflags", *["--libs"] * link, "clusapi"], env=ENV,
                           check=True, text=True, capture_output=True).stdout.split()
    text = source if isinstance(source, str) else None
    if link and BIN.name == "debug":
        if compiler.startswith("clang"):
            pytest.skip("the library has gcc's sanitizers")
        flags.append("-fsanitize=address,undefined")
    done = subprocess.run([*compiler.split(), "-" if text else source, *flags, "-Wall", *more],
                          input=text, text=True, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, ""), source


def output_of(compiler, source, folder, *more):
    compile_source(compiler, source, "-o", folder / "program", *more)
    return subprocess.run([folder / "program"], env=ENV, check=True, timeout=60,
                          capture_output=True).stdout.decode()


@pytest.mark.parametrize("compiler", C + CXX)
def test_formats_of_windows_and_of_linux_both_print_right(compiler, tmp_path):
    assert output_of(compiler, PROGRAMS / "formats.c", tmp_path, "-Wextra") == FORMATS


@pytest.mark.parametrize("compiler", [*CXX, "g++ -std=c++11 -DHOLDFAST_NO_OLD_SAL"])
def test_cxx_has_the_same_in_std_and_takes_arrays(compiler, tmp_path):
    assert output_of(compiler, PROGRAMS / "classes.cpp", tmp_path).splitlines() == [
        "Büro 5000000000", "literal", "cout", "-1 n1", "abcdefg", "n2", "1234567", "123", "3"]


@pytest.mark.parametrize(("flags", "printed"), [([], "n1"), (["-DHOLDFAST_C_PRINTF"], "n")])
def test_the_c_librarys_printf_can_be_kept(flags, printed, tmp_path):
    source = '#include <windows.h>\nint main(void) { wprintf(L"%s", L"n1"); return 0; }'
    assert output_of(C[0], source, tmp_path, *flags) == printed


def test_printf_writes_to_a_stream_that_other_code_has_made_wide(tmp_path):
    source = '#include <windows.h>\nint main(void) { fwide(stdout, 1); printf("n%d", 1); }'
    assert output_of(C[0], source, tmp_path) == "n1"


@pytest.mark.parametrize("compiler", [C[0], C[3], *CXX])
def test_sized_scans_streams_and_loading_the_dll_work(compiler, tmp_path):
    assert output_of(compiler, PROGRAMS / "habits.c", tmp_path, "-Wextra") == ""


def test_a_programs_own_stdafx_wins_in_a_later_folder(tmp_path):
    (tmp_path / "stdafx.h").write_text("typedef int mine;\n")
    compile_source(C[0], '#include "stdafx.h"\nmine used;\n', "-fsyntax-only", "-Wpedantic",
                   f"-I{tmp_path}", link=False)


@pytest.mark.parametrize("version", ["0x600", "0x700", "0x701", "0x702", "0x703"])
def test_pointer_types_follow_the_version(version):
    compile_source(C[0], "#include <ClusAPI.h>\nPCLUSAPI_GET_CLUSTER_NOTIFY f = GetClusterNotify;",
                   "-fsyntax-only", f"-DCLUSAPI_VERSION={version}", link=False)


@pytest.mark.parametrize("compiler", [C[0], CXX[1]])
def test_a_property_table_needs_no_inner_braces(compiler):
    compile_source(compiler, """#include <resapi.h>
        RESUTIL_PROPERTY_ITEM table[] = {{L"Port", NULL, CLUSPROP_FORMAT_DWORD, 80, 0, 9, 0, 0}};
        """, "-fsyntax-only", link=False)


def test_a_syntax_may_be_named_with_its_enumeration():
    source = "#include <ClusAPI.h>\nDWORD end = CLUSTER_PROPERTY_SYNTAX::CLUSPROP_SYNTAX_ENDMARK;"
    compile_source(CXX[0], source, "-fsyntax-only", link=False)


def test_a_program_can_keep_its_own_helpers(tmp_path):
    source = """#include <windows.h>
        static const char *SetEvent(void) { return "mine"; }
        int main(void) { puts(SetEvent()); return (int)GetLastError(); }"""
    assert output_of(C[0], source, tmp_path, "-DHOLDFAST_MINIMAL_WINDOWS") == "mine\n"


@pytest.mark.parametrize(("spellings", "name"), [
    ("windows.h Windows.h WINDOWS.H winbase.h WinBase.h Winbase.h", "CreateEvent"),
    ("windef.h WinDef.h winnt.h WinNT.h wtypes.h WTypes.h basetsd.h BaseTsd.h", "DWORD_PTR"),
    ("winreg.h WinReg.h", "REG_SZ"), ("winnls.h", "CP_UTF8"),
    ("winsock.h winsock2.h WinSock2.h Winsock2.h", "SOCKET"),
    ("process.h Process.h", "_beginthreadex"), ("specstrings.h SpecStrings.h sal.h", "_In_ int"),
    ("winerror.h WinError.h Winerror.h", "ERROR_BADKEY"),
    ("sdkddkver.h SDKDDKVer.h", "_WIN32_WINNT"), ("tchar.h TChar.h Tchar.h TCHAR.H", "_tcslen"),
    ("strsafe.h StrSafe.h Strsafe.h", "StringCchCopy"),
    ("ClusAPI.h clusapi.h ClusApi.h Clusapi.h clusApi.h ClusAPI.H CLUSAPI.H", "OpenCluster"),
    ("resapi.h ResApi.h ResAPI.h Resapi.h RESAPI.H", "ResUtilFindSzProperty")])
def test_a_header_is_found_under_each_spelling(spellings, name):
    for header in spellings.split():
        compile_source(C[0], f"#include <{header}>\n__typeof__({name}) *used;\n", "-fsyntax-only",
                       "-Wpedantic", link=False)


@pytest.mark.parametrize("compiler", [C[1], C[3], *CXX])
@pytest.mark.parametrize("order", [1, -1])
def test_headers_of_linux_may_come_before_or_after(compiler, order):
    linux = """assert.h complex.h dirent.h err.h fcntl.h inttypes.h malloc.h math.h netdb.h
        pthread.h signal.h stdio.h syslog.h termios.h unistd.h wchar.h arpa/inet.h arpa/nameser.h
        linux/input.h sys/socket.h sys/stat.h sys/wait.h""".split()
    if "++" in compiler:
        linux += "atomic chrono condition_variable cstdio cwchar fstream future mutex".split()
    headers = [["windows.h", "tchar.h", "strsafe.h"], linux][::order]
    source = "".join(f"#include <{header}>\n" for group in headers for header in group)
    compile_source(compiler, source, "-fsyntax-only", link=False)


@pytest.mark.parametrize("option", ["-std=c++17", "", "-std=c++23"])
def test_all_of_the_cxx_library_may_come_after_the_old_annotations(option: str) -> None:
    """A new version of libstdc++ may use the names `__in` and `__out` in further headers."""
    compile_source(f"g++ -xc++ {option}", "#include <windows.h>\n#include <bits/stdc++.h>\n",
                   "-fsyntax-only", link=False)


def test_each_declared_function_is_exported():
    library = load_clusapi()
    names = []
    for header in [*INCLUDE.glob("windows_*.h"), INCLUDE / "strsafe.h", INCLUDE / "io.h",
                   INCLUDE / "conio.h"]:
        for part in re.findall(r"^HOLDFAST_EXPORTS_BEGIN$(.*?)^HOLDFAST_EXPORTS_END$",
                               header.read_text(), re.S | re.M):
            names += re.findall(r"^(?!typedef)\w[\w *]*?(\w+)\(", part, re.M)
    assert {"SetEvent", "_wcsicmp", "StringCbCatExA"} <= set(names)
    assert [name for name in names if not hasattr(library, name)] == []


def test_a_key_is_taken_without_enter_and_the_end_of_the_input_is_none(tmp_path):
    source = """#include <conio.h>
        #include <crtdbg.h>
        int main(int argc, char **argv) {
            _ASSERTE(!"checked only with _DEBUG");
            while (argc > 1 && !_kbhit()) Sleep(1);
            int hit = _kbhit();
            printf("%d %d", hit, _getch());
        }"""
    compile_source(C[0], source, "-o", tmp_path / "keys")
    keyboard, terminal = pty.openpty()
    with open(keyboard, "wb", 0) as keys, open(terminal, "rb") as device:
        before = termios.tcgetattr(device)
        keys.write(b"q")
        assert subprocess.check_output([tmp_path / "keys", "wait"], env=ENV, stdin=device,
                                       timeout=60) == b"1 113"
        assert termios.tcgetattr(device) == before
    assert subprocess.check_output([tmp_path / "keys"], env=ENV, input=b"", timeout=60) == b"0 -1"


def test_a_handler_takes_ctrl_c_and_is_told_of_the_end(tmp_path):
    compile_source(C[0], PROGRAMS / "control.c", "-o", tmp_path / "control")
    with subprocess.Popen([tmp_path / "control"], env=ENV, text=True,
                          stdout=subprocess.PIPE) as program:
        try:
            assert program.stdout.readline() == "ready\n"
            program.send_signal(signal.SIGINT)
            assert program.stdout.readline() == "event 0\n"
            program.terminate()
            assert program.stdout.readline() == "event 6\n"
            assert program.wait(60) == -signal.SIGTERM
        finally:
            program.kill()
