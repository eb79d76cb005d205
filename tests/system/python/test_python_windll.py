"""Programs that use ctypes as they would on Windows. Each is a process: holdfast.windll changes
ctypes permanently."""

import os
import subprocess
import sys
import textwrap

import harness
import pytest


@pytest.fixture(scope="module")
def node():
    with harness.Cluster(1, lease_ms=harness.ROOMY_LEASE_MS) as made:
        made.cli("n1", "group", "create", "wéb")
        made.cli("n1", "resource", "create", "wéb/r", "--type", "dummy")
        yield made


@pytest.fixture
def run(node, tmp_path):
    def running(text, *options, arguments=()):
        (tmp_path / "program.py").write_text(textwrap.dedent(text))
        # Python cannot load a library that was built with sanitizers.
        env = {**os.environ, "PYTHONPATH": str(harness.TOP / "clients/python"),
               "LD_LIBRARY_PATH": str(harness.TOP / "build/release"),
               "HOLDFAST_SOCKET": str(node.socket("n1"))}
        done = subprocess.run([sys.executable, "-m", "holdfast.windll", *options,
                               tmp_path / "program.py", *arguments], env=env, text=True,
                              capture_output=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines()

    return running


def test_a_script_runs_as_it_would_by_itself(run, tmp_path):
    (tmp_path / "beside.py").write_text("from ctypes import windll, WinError, WINFUNCTYPE\n")
    assert run("import sys, beside; print(__name__, sys.argv[1:])",
               arguments=["--help"]) == ["__main__ ['--help']"]


@pytest.mark.parametrize("options,long", [((), 8), (("--narrow-long",), 4)])
def test_types_have_the_widths_of_windows(run, options, long):
    assert run("""
        from ctypes import *
        from ctypes.wintypes import *
        print(*map(sizeof, (DWORD, LONG, BOOL, ULONG, LPDWORD._type_, HRESULT)))
        print(*map(sizeof, (FILETIME, HANDLE, LPARAM, LARGE_INTEGER, c_size_t)))
        print(sizeof(c_ulong))""", *options) == ["4 4 4 4 4 4", "8 8 8 8 8", str(long)]


def test_libraries_are_found_by_all_their_names(run):
    assert run(r"""
        import ctypes
        for dll in (ctypes.windll.ClusAPI, ctypes.windll["RESUTILS.DLL"], ctypes.windll.kernel32,
                    ctypes.WinDLL(r"C:\Windows\System32\clusapi.dll"),
                    ctypes.oledll.LoadLibrary("clusapi")):
            assert dll.lstrlenW("four") == 4
        try:
            ctypes.WinDLL("user32")
        except FileNotFoundError:
            print("no user32")
        missing = ctypes.windll.kernel32.CreateJobObjectW
        missing.argtypes = []
        try:
            missing()
        except WindowsError as error:
            print(bool(missing), error.winerror, "CreateJobObjectW" in str(error))
        """) == ["no user32", "False 127 True"]


def test_a_wrapper_without_prototypes_takes_a_group_offline_with_instructions(run, node):
    node.cli("n1", "group", "online", "wéb", "--wait")
    assert run("""
        from ctypes import *
        from ctypes.wintypes import *
        api = windll.clusapi
        cluster = api.OpenCluster(None)
        group = api.OpenClusterGroup(cluster, "wéb")
        owner, size = create_unicode_buffer(9), DWORD(9)
        print(api.GetClusterGroupState(group, owner, byref(size)), owner.value, size.value)

        class List(Structure):
            _fields_ = [("head", DWORD * 3), ("name", WCHAR * 6), ("value", DWORD * 4)]
        told = List((1, 0x40003, 6 * sizeof(WCHAR)), "Dummy", (0x10002, 4, 7, 0))
        print(api.OfflineClusterGroupEx(group, 0, byref(told), sizeof(told)))
        if not api.OpenClusterGroup(cluster, "none"):
            print(GetLastError(), WinError().winerror, FormatError() == FormatError(5013))
        print(isinstance(WinError(5), PermissionError), WinError(6, "mine"))
        """) == ["0 n1 2", "997", "5013 5013 True", "True [WinError 6] mine"]
    node.cli("n1", "wait", "group", "wéb", "offline")
    assert "Dummy=7" in node.json("n1", "resource", "show", "r")["text"]


def test_use_last_error_keeps_a_copy_for_each_thread(run):
    assert run("""
        import ctypes, threading
        from ctypes.wintypes import *
        api = ctypes.WinDLL("clusapi", use_last_error=True)
        cluster = api.OpenCluster(None)

        def check(result, function, arguments):
            ctypes.windll.clusapi.CloseCluster(1)  # Fails with another error.
            if not result:
                raise ctypes.WinError(ctypes.get_last_error())
            return arguments

        api.OpenClusterNode.argtypes, api.OpenClusterNode.restype = [HANDLE, LPCWSTR], HANDLE
        api.OpenClusterNode.errcheck = check
        assert api.OpenClusterNode(cluster, "n1") > 0
        try:
            api.OpenClusterNode(cluster, "none")
        except OSError as error:
            print(error.winerror, ctypes.GetLastError())
        other = threading.Thread(target=lambda: print(ctypes.get_last_error()))
        other.start()
        other.join()
        print(ctypes.set_last_error(77), api.GetLastError())

        kind = ctypes.WINFUNCTYPE(HANDLE, HANDLE, LPCWSTR, use_last_error=True)
        open_group = kind(("OpenClusterGroup", api), ((1, "cluster"), (1, "name")))
        print(open_group(cluster, name="none"), ctypes.get_last_error())
        print(ctypes.WINFUNCTYPE(DWORD, DWORD)(lambda number: number + 1)(1))
        """) == ["5042 6", "0", "5042 77", "None 5013", "2"]


def test_oledll_raises_for_a_negative_result(run):
    assert run("""
        import ctypes
        try:
            ctypes.oledll.clusapi.GetClusterNodeState(1)
        except OSError as error:
            print(error.winerror)""") == ["-1"]


def test_winreg_reads_the_registry_of_the_cluster(run):
    assert run(r"""
        import mimetypes
        from winreg import *
        with OpenKey(HKEY_LOCAL_MACHINE, r"cluster\Resources") as resources:
            print(QueryInfoKey(resources)[0])
            with OpenKey(resources, EnumKey(resources, 0)) as key:
                print(QueryValueEx(key, "Name"))
                values = [EnumValue(key, i) for i in range(QueryInfoKey(key)[1])]
                print(("Name", "r", REG_SZ) in values, REG_DWORD in [v[2] for v in values])
        try:
            OpenKey(HKEY_LOCAL_MACHINE, "SOFTWARE")
        except OSError as error:
            print(error.winerror, mimetypes.guess_type("a.html")[0])
        """) == ["1", "('r', 1)", "True True", "2 text/html"]


def test_cluster_enum_reads_the_enumeration_of_a_group(run):
    assert run("""
        from ctypes import *
        api, name = windll.clusapi, create_unicode_buffer(8)
        items = api.ClusterGroupOpenEnum(api.OpenClusterGroup(api.OpenCluster(None), "wéb"), 1)
        print(api.ClusterEnum(items, 0, byref(c_uint32()), name, byref(c_uint32(8))), name.value)
        """) == ["0 r"]
