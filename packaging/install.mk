# Installation and packages. The Makefile includes this file.

# Where `make install` puts things; DESTDIR goes before all of it.
LIBDIR     = $(PREFIX)/lib
UNITDIR    = $(PREFIX)/lib/systemd/system
MANDIR     = $(PREFIX)/share/man
COMPLETION = $(PREFIX)/share/bash-completion/completions
# Debian's zsh does not search /usr/share/zsh/site-functions, nor its fish /usr/local.
ZSHDIR     = $(PREFIX)/share/zsh/$(if $(and $(filter /usr,$(PREFIX)),$(wildcard \
    /etc/debian_version)),vendor-completions,site-functions)
FISHDIR    = $(if $(and $(filter /usr/local,$(DESTDIR)$(PREFIX)),$(wildcard \
    /etc/fish)),/etc/fish/completions,$(PREFIX)/share/fish/vendor_completions.d)
SAMPLE     = $(PREFIX)/share/holdfast/holdfast.conf
SHAREDIR   = $(patsubst %/,%,$(dir $(SAMPLE)))
PRIVATEDIR = $(PREFIX)/lib/holdfast
# For programs that systemd starts. SELinux labels files below lib as libraries, and would leave
# such a program in systemd's own domain, from which PAM cannot check a password.
LIBEXECDIR = $(PREFIX)/libexec/holdfast
PAMFILE    = $(if $(wildcard /etc/pam.d/password-auth),packaging/pam/rhel,$(if \
    $(wildcard /etc/zypp),packaging/pam/suse,packaging/pam/debian))
ROLESDIR   = $(PREFIX)/share/ansible/roles
DOCDIR     = $(PREFIX)/share/doc/holdfast
# The programs look for the site here, from their own directory: base/os/manual.c.
SITEDIR    = $(PREFIX)/share/holdfast/manual
# The directory below PREFIX in which Python looks for packages, or else the customary one.
PYTHONDIR  = $(eval PYTHONDIR := $(shell /usr/bin/python3 -c 'import site, sys; \
    lib = sys.argv[1].rstrip("/") + "/lib/"; \
    known = [d for d in site.getsitepackages() if d.startswith(lib)]; \
    print((known or [lib + "python%d.%d/site-packages" % sys.version_info[:2]])[0])' $(PREFIX)))$(PYTHONDIR)
# Make splits at spaces, so `make uninstall` would remove other files than it has installed.
$(foreach name,DESTDIR PREFIX LIBDIR UNITDIR DOCDIR ZSHDIR FISHDIR,$(if $(word 2,$($(name))),$(error \
    $(name) has a space in it, which make cannot handle. Choose another directory)))

# ------------------------------------------------------- what is installed
# Each file is one word, MODE|SOURCE|DESTINATION, which both `install` and `uninstall` read.
#   $(call as,MODE,FILE,DESTINATION)
#   $(call into,MODE,FILES,DIRECTORY)       A file loses the suffix .in, which marks a template.
#   $(call below,ROOT,FILES,DIRECTORY)      The files keep their paths below ROOT.
as    = $(1)|$(2)|$(strip $(3))
into  = $(foreach file,$(2),$(call as,$(1),$(file),$(3)/$(notdir $(file:.in=))))
below = $(foreach file,$(2),$(call as,644,$(file),$(3)/$(file:$(1)/%=%)))

# What a machine needs to run a node and control a cluster. The container image has only these.
FILES_programs = \
    $(call into,755,$(addprefix $(OUT)/,holdfastd holdfast-monitor holdfast-web),$(PREFIX)/sbin) \
    $(call into,755,$(OUT)/holdfast,$(PREFIX)/bin) \
    $(call into,755,$(DRIVERS),$(PRIVATEDIR)/drivers) \
    $(call into,644,$(OUT)/pam_holdfast.so,$(PRIVATEDIR)) \
    $(call into,755,$(STORES),$(PRIVATEDIR)/stores) \
    $(call into,644,$(if $(filter uninstall,$@),$(SEALED),$(SEALED_AVAILABLE)),$(PRIVATEDIR)/sealed) \
    $(foreach verb,fence unfence,$(call as,755,packaging/drbd-handler,$(PRIVATEDIR)/drbd-$(verb)-peer)) \
    $(call into,755,$(wildcard clients/web/alerts/senders/*),$(PRIVATEDIR)/alerts) \
    $(call as,644,$(OUT)/libclusapi.so,$(LIBDIR)/libclusapi.so.0)
FILES_completion = \
    $(call as,644,packaging/completion/holdfast.bash-completion,$(COMPLETION)/holdfast) \
    $(call as,644,packaging/completion/holdfast.zsh,$(ZSHDIR)/_holdfast) \
    $(call into,644,packaging/completion/holdfast.fish,$(FISHDIR))
FILES_faults = \
    $(call into,755,clients/faults/holdfast-faults,$(PREFIX)/bin) \
    $(call into,755,clients/faults/cluster,$(PRIVATEDIR)) \
    $(call into,644,$(SHIM) docker-compose.yml,$(PRIVATEDIR)) \
    $(call below,clients/faults,$(wildcard clients/faults/*/*.py),$(PRIVATEDIR)) \
    $(call as,644,packaging/completion/holdfast-faults.bash-completion,$(COMPLETION)/holdfast-faults)
FILES_tools = $(call into,755,packaging/holdfast-postgresql-trial,$(PREFIX)/sbin)
FILES_python = $(call below,clients/python, \
    $(wildcard $(addprefix clients/python/holdfast/,*.py */*.py py.typed)),$(PYTHONDIR))
FILES_docs = $(call below,.,README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE LICENSE.GPL \
    $(shell find docs -type f),$(DOCDIR))
FILES_headers = \
    $(call into,644,$(sort $(wildcard clients/clusapi/include/*.[hH]) $(SPELLINGS)), \
        $(PREFIX)/include/clusapi) \
    $(call into,644,clients/clusapi/clusapi.pc.in,$(LIBDIR)/pkgconfig)
FILES_services = \
    $(call into,644,$(wildcard packaging/systemd/*.service.in packaging/systemd/*.socket),$(UNITDIR)) \
    $(call as,644,packaging/systemd/podman-scopes.conf,$(UNITDIR)/libpod-.scope.d/holdfast.conf) \
    $(call as,644,packaging/systemd/holdfast.sysusers,$(PREFIX)/lib/sysusers.d/holdfast.conf) \
    $(call into,755,$(OUT)/holdfast-web-login,$(LIBEXECDIR)) \
    $(call into,755,packaging/may-replace-daemon.in,$(PRIVATEDIR)) \
    $(call as,644,$(PAMFILE),$(PREFIX)/lib/pam.d/holdfast)
FILES_manuals = \
    $(foreach page,holdfast.1 holdfast-faults.1 holdfast.conf.5 holdfastd.8 holdfast-monitor.8 \
        holdfast-web.8 holdfast-postgresql-trial.8, \
        $(call into,644,$(BUILD)/manuals/$(page),$(MANDIR)/$(subst .,man,$(suffix $(page)))))
FILES_examples = \
    $(call as,644,$(BUILD)/manuals/holdfast.conf,$(SAMPLE)) \
    $(call into,755,$(filter-out %.toml,$(wildcard packaging/examples/*)),$(SHAREDIR)) \
    $(call into,644,$(wildcard packaging/examples/*.toml packaging/monitoring/*),$(SHAREDIR))
FILES_ansible = $(call below,packaging/ansible/roles,$(wildcard packaging/ansible/roles/*/*/*),$(ROLESDIR))
SETS := programs completion faults tools python docs headers services manuals examples ansible

# ----------------------------------------------------------------- targets
field = $(word $(1),$(subst |, ,$(2)))
FILL_IN = sed -i -e 's|@version@|$(VERSION)|' -e 's|@sbindir@|$(PREFIX)/sbin|' \
    -e 's|@libexecdir@|$(LIBEXECDIR)|' -e 's|@libdir@|$(LIBDIR)|' \
    -e 's|@includedir@|$(PREFIX)/include/clusapi|' \
    -e 's|@previous_version@|$(PREVIOUS_VERSION)|' -e 's|@previous_level@|$(PREVIOUS_LEVEL)|'
define install_file
$(Q)install -D -m $(call field,1,$(1)) $(call field,2,$(1)) $(DESTDIR)$(call field,3,$(1))
$(if $(filter %.in,$(call field,2,$(1))),$(Q)$(FILL_IN) $(DESTDIR)$(call field,3,$(1)))

endef

.PHONY: install install-build install-compiled install-files $(SETS:%=install-%) uninstall deb portable image dist
install:
	@$(MAKE) --no-print-directory -q install-compiled || scripts/deps --check
	@+$(SUBMAKE) install-build || { $(GIVE_BACK); exit 1; }
	@$(GIVE_BACK)
	@$(MAKE) --no-print-directory install-files
	@sealed/sources require || true
	@$(if $(DESTDIR),,packaging/installed $(PREFIX) $(LIBDIR) $(PYTHONDIR))
# Only this part needs the compiler, which root may lack.
install-compiled: build faults-build manuals
install-build: install-compiled
# Up to version 0.4.0, the login helper was in PRIVATEDIR. The link serves a unit that still says so:
# one that systemd has not reloaded yet, or an administrator's copy.
install-files: $(SETS:%=install-%)
	$(Q)ln -sf libclusapi.so.0 $(DESTDIR)$(LIBDIR)/libclusapi.so
	$(Q)ln -sf ../../libexec/holdfast/holdfast-web-login $(DESTDIR)$(PRIVATEDIR)/holdfast-web-login
install-programs install-headers install-services: build
install-programs: install-completion
install-faults: faults-build
install-manuals install-examples: manuals
$(SETS:%=install-%): install-%:
	@$(if $(V),,echo "  INSTALL $*")
	$(foreach file,$(FILES_$*),$(call install_file,$(file)))

# `make site`: the manual with search, in build/site. Installing builds it only where MkDocs is.
# The site also lists the files that pages link to, so the last build tells which those are.
.PHONY: site install-site
site: build/site/index.html
ifneq ($(filter site install install-build install-files install-site,$(MAKECMDGOALS)),)
SITE_LISTINGS := $(patsubst build/site/source/%.html,%,$(shell find build/site/source -type f 2>/dev/null))
build/site/index.html: scripts/site base/version.h clients/web/page/icon.svg \
                       $(shell find docs packaging/site -type f ! -name '*.pyc') \
                       $(wildcard *.md $(SITE_LISTINGS) $(SITE_LISTINGS:index=README.md))
	@scripts/deps --check --site
	@$(if $(V),,echo "  SITE  $(@D)")
	$(Q)scripts/site
endif
ifneq ($(filter install install-build install-files install-site,$(MAKECMDGOALS)),)
install-build install-site: $(shell scripts/deps --check --site 2>/dev/null && echo site)
endif
install-files: install-site
install-site:
	$(Q)rm -rf $(DESTDIR)$(SITEDIR)
	$(Q)if [ -e build/site/index.html ]; then \
	    $(if $(V),,echo "  INSTALL site";) install -d -m 755 $(DESTDIR)$(SITEDIR) && \
	    cp -R build/site/. $(DESTDIR)$(SITEDIR) && chmod -R u=rwX,go=rX $(DESTDIR)$(SITEDIR); \
	else \
	    echo "The manual is installed without its site and search. They need MkDocs: make deps FOR=site"; \
	fi

# Removes what `make install` has installed. The configuration and the data stay.
uninstall:
	$(Q)rm -f $(DESTDIR)$(LIBDIR)/libclusapi.so $(DESTDIR)$(PRIVATEDIR)/holdfast-web-login \
	    $(foreach set,$(SETS),$(foreach file,$(FILES_$(set)),$(DESTDIR)$(call field,3,$(file))))
	$(Q)rm -rf $(DESTDIR)$(SITEDIR)
	$(Q)rm -rf $(addprefix $(DESTDIR)$(PYTHONDIR)/holdfast,/__pycache__ /windll/__pycache__)
	$(Q)link=$(DESTDIR)/etc/ansible/roles/holdfast; [ ! -L $$link ] || \
	    [ ! $$link -ef $(DESTDIR)$(ROLESDIR)/holdfast ] || rm $$link
	@rmdir $(DESTDIR)$(PREFIX)/include/clusapi $(DESTDIR)$(SHAREDIR) $(DESTDIR)$(UNITDIR)/libpod-.scope.d \
	    $(addprefix $(DESTDIR)$(PYTHONDIR)/holdfast,/windll /) \
	    $(addprefix $(DESTDIR)$(DOCDIR)/,$(shell find docs -depth -type d)) $(DESTDIR)$(DOCDIR) \
	    $(addprefix $(DESTDIR)$(ROLESDIR)/holdfast,/* /) $(DESTDIR)$(LIBEXECDIR) \
	    $(addprefix $(DESTDIR)$(PRIVATEDIR),/faults /chaos /drivers /stores /sealed /alerts /) 2>/dev/null || true

# `make deb`: five Debian packages in build/deb.
deb:
	@scripts/deps --check --deb
	@sealed/sources require
	@+$(SUBMAKE) MODE=release build faults-build manuals site
	@scripts/deb

# `make portable`: a tarball and .rpm packages for glibc 2.34 and later, in build/portable.
portable:
	@scripts/deps --check --portable
	@sealed/sources require
	@+$(SUBMAKE) MODE=release build faults-build manuals site
	@scripts/portable

# `make image`: the container image as an archive, and its Compose file, in build/image.
image:
	@scripts/deps --check
	@sealed/sources require
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_NO_INSTALL=1 scripts/image $(if $(IMAGE_TAG),--tag "$$IMAGE_TAG")

# `make dist SIGNING_KEY=KEY`: all files of a release, as a signed repository, in build/dist.
dist:
	@scripts/dist --key "$${SIGNING_KEY:-}" $(if $(REPOSITORY_URL),--url "$$REPOSITORY_URL") \
	    --image-tag "$${IMAGE_TAG:-}" || { $(GIVE_BACK); exit 1; }
	@$(GIVE_BACK)
