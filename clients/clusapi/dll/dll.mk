# `make windows`: ClusAPI.dll for x86-64, its import library, its headers, RESUTILS.dll and an
# example, as one zip in build/windows. The DLL has the sources of libclusapi.so, except those that
# need Linux; this directory takes their place. The Makefile includes this file.

# WINDOWS_CC compiles the DLL's sources, and must be GCC 15 or later. Where Debian's is older,
# scripts/deps installs that of conda-forge. Its runtime is made for the Universal C Runtime, which
# Windows Server 2012 lacks. So the headers of Windows are always Debian's, and Debian's compiler
# links, with its own libraries: the DLL then needs only msvcrt.dll.
WINDOWS_LD     ?= x86_64-w64-mingw32-gcc-win32
WINDOWS_ROOT   ?= /usr/x86_64-w64-mingw32
WINDOWS_CC     ?= $(or $(wildcard /opt/holdfast-mingw/bin/x86_64-w64-mingw32-gcc),$(WINDOWS_LD))
WINDOWS_CFLAGS ?= -O2
WINDOWS        := build/windows
WINDOWS_KIT    := $(WINDOWS)/ClusAPI
WINDOWS_ZIP    := $(WINDOWS)/holdfast-clusapi-$(VERSION)-windows-x64.zip
# Parts of mingw-w64's runtime are linked in, and ask for their notices.
WINDOWS_RUNTIME_LICENSE ?= /usr/share/doc/mingw-w64-common/copyright

LINUX_ONLY  := $(addprefix clients/clusapi/,runtime/% place.c registry/hive.c resutil/path.c)
DLL_SOURCES := clients/clusapi/runtime/handle.c \
    $(filter-out $(LINUX_ONLY),$(call sources,clients/clusapi)) \
    $(addprefix clients/common/,outcome.c request.c tree.c) groupmgr/state/resources/expression.c \
    $(addprefix net/,address.c client/client.c client/exactly_once.c message.c msgpack.c \
        msgpack_read.c) \
    $(addprefix base/,arena.c bytes.c error.c guid.c key_id.c memory.c proplist.c proplist_build.c \
        proplist_text.c sink.c text.c value.c format/config_text.c format/reason.c format/scan.c)
DLL_OBJECTS := $(DLL_SOURCES:%.c=$(WINDOWS)/%.o)

# The headers of the cluster API are copied, so that they find Windows' own windows.h. A zip for
# Windows cannot have clusapi.h beside ClusAPI.h, so cross-compilers find that name in lowercase/.
CLUSTER_HEADERS := $(wildcard $(addprefix clients/clusapi/include/,ClusAPI.h clusapi_*.h resapi.h resapi_*.h))
DLL_HEADERS     := $(CLUSTER_HEADERS) clients/clusapi/include/sal_libstdcxx.h $(wildcard clients/clusapi/dll/include/*.h)
# clusapi_fallbacks.h has the cluster's error codes and the annotations, each unless it is defined.
FALLBACK := s/^\#define (\w+)( +(5[0-9]{3}|ERROR_CLUSTER\w+))$$/\#ifndef \1\n&\n\#endif/p; \
    /^\#define __(in|out)$$/d; s/^\#define (_\w+)(\(.*\))?$$/\#ifndef \1\n&\n\#endif/p
FALLBACK_SOURCES := clients/clusapi/include/winerror.h clients/clusapi/include/sal.h
$(WINDOWS)/headers: $(DLL_HEADERS) $(FALLBACK_SOURCES)
	$(Q)rm -rf $(WINDOWS_KIT)/include && mkdir -p $(WINDOWS_KIT)/include/lowercase
	$(Q)cp -p $(DLL_HEADERS) $(WINDOWS_KIT)/include
	$(Q)sed -En '$(FALLBACK)' $(FALLBACK_SOURCES) >$(WINDOWS_KIT)/include/clusapi_fallbacks.h
	$(Q)echo '#include "../ClusAPI.h"' >$(WINDOWS_KIT)/include/lowercase/clusapi.h
	$(Q)touch $@

# 0x0602 is Server 2012: newer functions are not declared. uthash and msgpack-c are only headers,
# so this machine's own serve.
DLL_COMPILER := $(WINDOWS_CC) -I. -I$(WINDOWS)/prelude -Iclients/clusapi/dll/posix -I$(WINDOWS_KIT)/include \
    --sysroot=$(WINDOWS_ROOT) -idirafter$(WINDOWS_ROOT)/include \
    $(patsubst -I%,-idirafter%,$(sort $(LIB_CPPFLAGS) -I/usr/include)) \
    -D_GNU_SOURCE -D_WIN32_WINNT=0x0602 -DWIN32_LEAN_AND_MEAN -DCERT_CHAIN_PARA_HAS_EXTRA_FIELDS \
    $(filter -std=% -fzero-init-padding-bits=% -W%,$(OWN_CFLAGS)) $(WINDOWS_CFLAGS)
# Reading windows.h takes longer than compiling most sources, so it is precompiled.
DLL_PRELUDE := $(WINDOWS)/prelude/prelude.h.gch
$(DLL_PRELUDE): COMPILER = $(DLL_COMPILER)
$(DLL_PRELUDE): clients/clusapi/dll/posix/prelude.h clients/clusapi/dll/dll.mk
	$(compile)
$(WINDOWS)/%.o: COMPILER = $(DLL_COMPILER) -include prelude.h
$(WINDOWS)/%.o: %.c $(DLL_PRELUDE) | $(WINDOWS)/headers
	$(compile)
-include $(wildcard $(DLL_PRELUDE:.gch=.d))
-include $(wildcard $(DLL_OBJECTS:.o=.d))

# The DLL exports the functions that the headers declare.
$(WINDOWS)/ClusAPI.def: $(CLUSTER_HEADERS)
	@mkdir -p $(@D)
	$(Q){ echo 'LIBRARY ClusAPI.dll'; echo EXPORTS; \
	    grep -Pzoh '\bWINAPI\s+\K\w+(?=\()' $^ | tr '\0' '\n' | LC_ALL=C sort -u; } >$@

$(WINDOWS_KIT)/ClusAPI.dll: $(DLL_OBJECTS) $(WINDOWS)/ClusAPI.def
	@$(if $(V),,echo "  LINK  $@")
	$(Q)$(WINDOWS_LD) -shared -static -s -Wl,--no-insert-timestamp,--out-implib,$(@:.dll=.lib) \
	    -o $@ $^ -lwinhttp -lcrypt32 -lbcrypt -lws2_32

# Windows' own import libraries take ResUtil* and some other functions from RESUTILS.dll. This one
# has no code: it forwards every name to ClusAPI.dll.
$(WINDOWS)/RESUTILS.def: $(WINDOWS)/ClusAPI.def
	$(Q)sed -E '1s/ClusAPI/RESUTILS/; 3,$$s/.+/& = ClusAPI.&/' $< >$@

$(WINDOWS_KIT)/RESUTILS.dll: $(WINDOWS)/RESUTILS.def | $(WINDOWS)/headers
	@$(if $(V),,echo "  LINK  $@")
	$(Q)$(WINDOWS_LD) -shared -nostdlib -s -Wl,--no-insert-timestamp,--entry=0 -o $@ $<

WINDOWS_EXAMPLE := docs/examples/offline_demo.c
$(WINDOWS_KIT)/offline_demo.exe: $(WINDOWS_EXAMPLE) $(WINDOWS_KIT)/ClusAPI.dll $(WINDOWS)/headers
	@$(if $(V),,echo "  LINK  $@")
	$(Q)$(WINDOWS_LD) $(WINDOWS_CFLAGS) -municode -s -Wl,--no-insert-timestamp \
	    -I$(WINDOWS_KIT)/include -o $@ $< $(WINDOWS_KIT)/ClusAPI.lib

WINDOWS_TEXTS := LICENSE LICENSE.GPL clients/clusapi/dll/README.txt $(WINDOWS_EXAMPLE)
$(WINDOWS_ZIP): $(addprefix $(WINDOWS_KIT)/,ClusAPI.dll RESUTILS.dll offline_demo.exe) \
    $(WINDOWS)/headers $(WINDOWS_TEXTS)
	$(Q)cp $(WINDOWS_TEXTS) $(WINDOWS_KIT)
	$(Q)[ ! -e $(WINDOWS_RUNTIME_LICENSE) ] || cp $(WINDOWS_RUNTIME_LICENSE) $(WINDOWS_KIT)/LICENSE.mingw-w64
	$(Q)rm -f $@ && cd $(WINDOWS) && /usr/bin/python3 -m zipfile -c $(@F) ClusAPI

.PHONY: windows windows-build
windows-build: $(WINDOWS_ZIP)
windows:
	@scripts/deps --check --windows
	@+$(SUBMAKE) windows-build
	@echo "$(WINDOWS_ZIP)"
