"""What the zip of `make windows` contains, and what its DLL needs of Windows."""

import re
import subprocess

from paths import BIN, TOP

# Each of these functions is documented for Windows Server 2012 or an older one. Look a new one up
# before you add it. msvcrt.dll, Windows' own C runtime, has gained no functions since then.
IMPORTS = {
    "bcrypt.dll": "BCryptGenRandom",
    "crypt32.dll": """CertFreeCertificateChain CertFreeCertificateContext CertGetCertificateChain
        CertVerifyCertificateChainPolicy CryptEncodeObjectEx CryptHashCertificate2""",
    "kernel32.dll": """AcquireSRWLockExclusive CloseHandle CreateDirectoryW CreateEventW CreateFileW
        CreateSemaphoreW CreateThread DeleteCriticalSection DuplicateHandle EnterCriticalSection
        ExpandEnvironmentStringsW FileTimeToSystemTime FindClose FindFirstFileW FindNextFileW
        GetComputerNameExA GetCurrentProcess GetEnvironmentVariableA GetEnvironmentVariableW
        GetFileAttributesW GetFileType GetFullPathNameW GetLastError GetModuleFileNameW
        GetModuleHandleExW GetStdHandle GetTickCount64 InitializeConditionVariable
        InitializeCriticalSection InitializeSRWLock IsDBCSLeadByteEx LeaveCriticalSection LocalAlloc
        LocalFree MultiByteToWideChar OutputDebugStringA QueueUserWorkItem ReadFile
        ReleaseSRWLockExclusive ReleaseSemaphore ResetEvent SetEvent SetLastError Sleep
        SleepConditionVariableSRW TlsAlloc TlsGetValue TlsSetValue TryAcquireSRWLockExclusive
        VirtualProtect VirtualQuery WaitForSingleObject WakeAllConditionVariable
        WakeConditionVariable WideCharToMultiByte WriteFile""",
    "winhttp.dll": """WinHttpCloseHandle WinHttpConnect WinHttpOpen WinHttpOpenRequest
        WinHttpQueryDataAvailable WinHttpQueryHeaders WinHttpQueryOption WinHttpReadData
        WinHttpReceiveResponse WinHttpSendRequest WinHttpSetOption WinHttpSetTimeouts
        WinHttpWriteData""",
    "ws2_32.dll": "htonl inet_ntop inet_pton ntohl",
}


def headers_of(wine):
    return subprocess.check_output(["x86_64-w64-mingw32-objdump", "-p", wine.kit / "ClusAPI.dll"],
                                   text=True)


def test_the_dll_needs_only_what_server_2012_has(wine):
    tables = re.findall(r"DLL Name: (\S+)\n.*\n((?:.+\n)+)", headers_of(wine))
    imported = {dll.lower(): {line.split()[2] for line in lines.splitlines()}
                for dll, lines in tables}
    assert imported.keys() == {"msvcrt.dll", *IMPORTS}
    for dll, known in IMPORTS.items():
        assert imported[dll] - set(known.split()) == set(), dll


def test_the_dll_is_for_x86_64_with_address_randomization(wine):
    headers = headers_of(wine)
    for word in ("pei-x86-64", "HIGH_ENTROPY_VA", "DYNAMIC_BASE", "NX_COMPAT"):
        assert word in headers
    assert int(re.search(r"MajorSubsystemVersion\s+(\d+)", headers)[1]) <= 6


def test_the_dll_exports_the_cluster_functions_of_the_linux_library(wine):
    exported = set(re.findall(r"(?m)^\t\[ *\d+\] (\w+)$", headers_of(wine)))
    linux = subprocess.check_output(["nm", "-Dj", "--defined-only", BIN / "libclusapi.so"],
                                    text=True).split()
    headers = "".join(path.read_text() for path in (wine.kit / "include").glob("*.h"))
    assert len(exported) > 250
    assert exported == {name for name in linux if re.search(rf"WINAPI\s+{name}\(", headers)}


def test_the_zip_can_be_unpacked_on_windows(wine):
    names = [str(path.relative_to(wine.kit)).lower() for path in wine.kit.rglob("*")]
    assert len(names) == len(set(names))
    assert {"clusapi.dll", "clusapi.lib", "include/clusapi.h", "include/resapi.h"} <= set(names)


def test_the_headers_have_the_layouts_and_names_of_windows(wine):
    program = wine.compile(TOP / "tests/unit/clusapi/programs/compat.c",
                           flags=["-Wall", "-DUNICODE"])
    assert wine.run(program).returncode == 0
