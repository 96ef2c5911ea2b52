# etcd-usher. `make` lists the targets. Quiet unless V=1; your CFLAGS, CPPFLAGS and LDFLAGS come last. Objects go under build/FLAVOUR/.
.DEFAULT_GOAL := help
FLAVOUR ?= release
CC := $(if $(filter default,$(origin CC)),gcc,$(CC))
BUILD := build/$(FLAVOUR)
PREFIX ?= /usr/local
PYTHON ?= /usr/bin/python3
PYTEST := $(PYTHON) -m pytest -q -p no:cacheprovider
V ?= 0
Q := $(if $(filter 1,$(V)),,@)
say = $(if $(filter 1,$(V)),,@printf '  %-4s %s\n' $(1) $(2))
# Go is needed only for the kubectl plugin, and to build etcd 3.5 to 3.7. When installed from its tarball, it is often not on the PATH.
export PATH := $(PATH):/usr/local/go/bin
export FLAVOUR PYTHON
MAKEFLAGS += --no-print-directory

# --- flags ---
# supported FLAG...: the flags that this compiler accepts (gcc 12 lacks -fstrict-flex-arrays, and clang 14 lacks
# -ftrivial-auto-var-init=zero).
supported = $(foreach flag,$(1),$(shell $(CC) -Werror $(flag) -x c -c /dev/null -o /dev/null 2>/dev/null && echo $(flag)))

WARNINGS := -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes -Wformat=2 -Wswitch-enum -Wvla -Wundef \
	-Wimplicit-fallthrough -Werror=format-security -Werror=implicit-function-declaration -Werror=incompatible-pointer-types -Werror=int-conversion
# From the OpenSSF compiler hardening guide. -z now has no measurable cost: nearly all relocations are in the shared
# libraries, which Debian already links with -z now (4.5 ms to load them either way). -z nodlopen is omitted, because ld
# applies it only to shared objects.
HARDENING := -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fno-delete-null-pointer-checks -fno-strict-overflow \
	-fno-strict-aliasing -fPIE \
	$(call supported,-fstack-clash-protection -fcf-protection=full -mbranch-protection=standard -ftrivial-auto-var-init=zero -fstrict-flex-arrays=3)
LINK_HARDENING := -pie -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--as-needed -Wl,--no-copy-dt-needed-entries
OPTIMIZE := -O2

# The sanitizers have their own memory checks, and _FORTIFY_SOURCE would hide some errors from them.
ifeq ($(FLAVOUR),debug)
OPTIMIZE := -Og
else ifeq ($(FLAVOUR),asan)
OPTIMIZE := -O1
HARDENING := -fPIE
FLAVOUR_FLAGS := -fsanitize=address,undefined,float-cast-overflow -fno-sanitize-recover=all -fno-omit-frame-pointer \
	-Wno-format-truncation -Wno-restrict # the instrumentation causes false positives in gcc
else ifeq ($(FLAVOUR),libfuzzer)
OPTIMIZE := -O1
HARDENING := -fPIE
FLAVOUR_FLAGS := -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
else ifeq ($(FLAVOUR),ubsan)
HARDENING := -fPIE
FLAVOUR_FLAGS := -fsanitize=undefined,float-cast-overflow -fno-sanitize-recover=all -fno-omit-frame-pointer
else ifeq ($(FLAVOUR),tsan)
HARDENING := -fPIE
FLAVOUR_FLAGS := -fsanitize=thread -fno-omit-frame-pointer
else ifeq ($(FLAVOUR),coverage)
HARDENING := -fPIE
OPTIMIZE := -O0
FLAVOUR_FLAGS := --coverage
endif

PACKAGES := libcurl jansson libmicrohttpd libssl libcrypto libprotobuf-c zlib
PACKAGE_CFLAGS := $(shell pkg-config --cflags $(PACKAGES) 2>/dev/null)
PACKAGE_LIBS := $(or $(shell pkg-config --libs $(PACKAGES) 2>/dev/null),-lcurl -ljansson -lmicrohttpd -lssl -lcrypto -lprotobuf-c -lz)
# Links everything statically, as for the image. glibc has the files and DNS resolvers built in.
ifeq ($(FLAVOUR),static)
STATIC := $(BUILD)/libraries
PACKAGE_CFLAGS := -I$(STATIC)/include
PACKAGE_LIBS := -L$(STATIC)/lib -lcurl -lnghttp2 -ljansson -lmicrohttpd -lssl -lcrypto -lz -lprotobuf-c
LINK_HARDENING := $(LINK_HARDENING:-pie=-static-pie) -Wl,-z,pack-relative-relocs
endif

# The output of protoc-c is shared by all flavours. It is included with -isystem to suppress warnings in generated code.
GENERATED := build/generated
ALL_CPPFLAGS := -D_GNU_SOURCE -Iinclude -Iagent -isystem $(GENERATED) $(PACKAGE_CFLAGS) $(CPPFLAGS)
ALL_CFLAGS := -std=c17 $(OPTIMIZE) -g $(WARNINGS) $(if $(filter 1,$(WERROR)),-Werror) $(HARDENING) $(FLAVOUR_FLAGS) $(CFLAGS)
ALL_LDFLAGS := $(LINK_HARDENING) $(FLAVOUR_FLAGS) $(LDFLAGS)
LIBRARIES := $(PACKAGE_LIBS) -lcrypt -lresolv -lpthread
# Absolute paths let the tests run from any directory. Helpers shared by a directory's tests are in that directory.
TEST_FLAGS := -Itests -Itests/unit -DUSHER_WIRE_DIR=\"$(CURDIR)/tests/wire\" -DUSHER_TESTS_DIR=\"$(CURDIR)/tests\"
# There are over a hundred test programs, and gold links each in a third of the time.
TEST_LINKER := $(shell $(CC) -fuse-ld=gold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=gold)

# --- build ---
SOURCES := $(filter-out agent/main.c agent/launcher/%,$(sort $(wildcard agent/*.c agent/*/*.c agent/*/*/*.c agent/*/*/*/*.c)))
OBJECTS := $(SOURCES:%.c=$(BUILD)/%.o) $(BUILD)/etcd_calls.pb-c.o
LIBRARY := $(BUILD)/libusher.a
PROGRAMS := $(BUILD)/etcd-usher $(BUILD)/etcd-usher-exec

UNIT_SOURCES := $(sort $(wildcard tests/unit/*.c tests/unit/*/*.c))
WIRE_SOURCES := $(sort $(wildcard tests/wire/*.c))
MODEL_SOURCES := $(sort $(wildcard tests/model/*.c))
SIM_SOURCES := $(sort $(wildcard tests/sim/*.c))
STUB_SOURCES := $(sort $(wildcard tests/stubs/*.c))
FUZZ_SOURCES := $(sort $(wildcard tests/fuzz/*.c tests/fuzz/targets/*.c))
objects_of = $(patsubst %.c,$(BUILD)/%.o,$(1))
tests_in = $(foreach source,$(1),$(if $(filter test_%,$(notdir $(source))),$(source)))
programs_of = $(patsubst tests/%.c,$(BUILD)/%,$(call tests_in,$(1)))
helpers_of = $(call objects_of,$(filter-out $(call tests_in,$(1)),$(1)))
UNIT_TESTS := $(call programs_of,$(UNIT_SOURCES))
WIRE_TESTS := $(call programs_of,$(WIRE_SOURCES))
TEST_OBJECTS := $(call objects_of,$(UNIT_SOURCES) $(WIRE_SOURCES) $(MODEL_SOURCES) $(SIM_SOURCES) $(STUB_SOURCES) $(FUZZ_SOURCES) tests/tools/sample_metrics.c)

.PHONY: help all plugin reference install uninstall deb packages deps tools cluster-tools image demo test check check-extended flaky lint format unit model mutants sim wire fuzz fuzz-explore launcher-test cluster cluster-full fault \
	lab-tools test-kube test-kube-all test-charts asan ubsan tsan valgrind arm64 coverage bench race clean test-programs unit-programs c-tests print-flags \
	print-test-flags print-test-programs plugin-test can-build FORCE
.DELETE_ON_ERROR:
.SECONDARY:

##@ Build
# Lists each target that has a `## text` comment under the last `##@ Group` line of its file. A group can be continued
# further down, or in an included file.
help: ## list the targets
	@awk 'FNR == 1 { group = "Other" } \
		/^##@ / { group = substr($$0, 5) } \
		/^[A-Za-z0-9_.-]+:.*## / { \
			if (!(group in rows)) order[++count] = group; \
			rows[group] = rows[group] sprintf("  make %-22s %s\n", substr($$0, 1, index($$0, ":") - 1), substr($$0, index($$0, "## ") + 3)) } \
		END { for (i = 1; i <= count; i++) printf "%s\n%s\n", order[i], rows[order[i]] }' $(filter-out %.d,$(MAKEFILE_LIST))
	@echo 'V=1 shows the commands; FLAVOUR=debug|static|asan|ubsan|tsan|coverage; WERROR=1; CC=clang-19'

all: $(PROGRAMS) ## build both programs into build/release
	@:

plugin: ## build the kubectl plugin into build/plugin (needs Go)
	$(Q)directory=$$(packaging/update-plugin) || exit; [ "$$directory" -ef build/plugin ] || { echo 'build/plugin is not writable' >&2; exit 1; }

# remember TEXT: rewrites the target only if TEXT has changed, so that new flags trigger a rebuild, and a deleted source
# is dropped from the archive.
remember = @mkdir -p $(@D); printf '%s\n' '$(subst ','\'',$(1))' | cmp -s - $@ || printf '%s\n' '$(subst ','\'',$(1))' > $@
# Runs before any compiler does. On a system that cannot build, it prints the cause instead of a compiler error.
can-build:
	@tests/tools/deps --unless-debian build
$(BUILD)/flags: FORCE | can-build
	$(call remember,$(CC) $(ALL_CPPFLAGS) $(ALL_CFLAGS) | $(ALL_LDFLAGS) | $(LAUNCHER_CC) $(LAUNCHER_CFLAGS))
COMMIT ?= $(shell git rev-parse --short=7 HEAD 2>/dev/null)
$(BUILD)/commit: FORCE
	$(call remember,$(COMMIT))
$(BUILD)/agent/main.o: $(BUILD)/commit
COMMIT_FLAG = -DUSHER_COMMIT='"$(filter-out unknown,$(COMMIT))"'
$(BUILD)/agent/main.o: private ALL_CPPFLAGS += $(COMMIT_FLAG)
$(BUILD)/objects: FORCE
	$(call remember,$(OBJECTS))

$(BUILD)/libraries/packages: packaging/static-libraries
	@tests/tools/deps static
	$(call say,LIBS,'$(@D) (two minutes, once)')
	$(Q)CC='$(CC)' CFLAGS='$(OPTIMIZE) $(HARDENING)' packaging/static-libraries $(@D)

# Compiler warnings are shown, and also saved next to the object for `make lint`.
compile = $(CC) $(if $(MAKE_TERMERR),-fdiagnostics-color=always) $(1) -MMD -MP -c $< -o $@ 2>$(@:.o=.warnings); \
	status=$$?; cat $(@:.o=.warnings) >&2; exit $$status

$(BUILD)/agent/%.o: agent/%.c $(BUILD)/flags $(STATIC:=/packages)
	@mkdir -p $(@D)
	$(call say,CC,$<)
	$(Q)$(call compile,$(ALL_CPPFLAGS) $(ALL_CFLAGS))

$(GENERATED)/%.pb-c.c $(GENERATED)/%.pb-c.h: agent/client/etcd/%.proto | can-build
	@mkdir -p $(@D)
	$(call say,GEN,$<)
	$(Q)protoc-c --proto_path=$(<D) --c_out=$(GENERATED) $<

$(BUILD)/%.pb-c.o: $(GENERATED)/%.pb-c.c $(BUILD)/flags
	$(call say,CC,$<)
	$(Q)$(CC) $(ALL_CPPFLAGS) $(ALL_CFLAGS) -w -c $< -o $@
$(BUILD)/agent/client/etcd/etcd_grpc.o: $(GENERATED)/etcd_calls.pb-c.h

$(BUILD)/tests/%.o: tests/%.c $(BUILD)/flags
	@mkdir -p $(@D)
	$(call say,CC,$<)
	$(Q)$(call compile,$(ALL_CPPFLAGS) -I$(<D) $(ALL_CFLAGS) $(TEST_FLAGS))

$(LIBRARY): $(OBJECTS) $(BUILD)/objects
	$(Q)rm -f $@ && ar rcs $@ $(OBJECTS)

# No build ID: it depends on the build directory, and would make packages irreproducible. In a static link, glibc warns
# that name services other than files and DNS need its shared library; those warnings are filtered out. (ld's
# --no-warnings also hides errors, and links a program with undefined functions.)
GLIBC_WARNS := 'in statically linked applications requires|: in function .*:$$'
$(BUILD)/etcd-usher: $(BUILD)/agent/main.o $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) -Wl,--build-id=none $(LIBRARIES) -o $@ 2>$(BUILD)/link; \
	status=$$?; grep -vE $(GLIBC_WARNS) $(BUILD)/link >&2; exit $$status

$(BUILD)/unit/%: $(BUILD)/tests/unit/%.o $(call helpers_of,$(UNIT_SOURCES) $(STUB_SOURCES)) $(LIBRARY)
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(TEST_LINKER) -lcmocka $(LIBRARIES) -o $@

$(BUILD)/wire/%: $(BUILD)/tests/wire/%.o $(call helpers_of,$(WIRE_SOURCES)) $(LIBRARY)
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(TEST_LINKER) -lcmocka $(LIBRARIES) -o $@

$(BUILD)/cluster/%: $(BUILD)/tests/cluster/%.o $(LIBRARY)
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(LIBRARIES) -o $@

$(BUILD)/cluster/clock_step.so $(BUILD)/cluster/heap_report.so $(BUILD)/cluster/job_fault.so $(BUILD)/cluster/late_lookup.so: $(BUILD)/cluster/%.so: tests/cluster/%.c
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CPPFLAGS) $(ALL_CFLAGS) -fPIC -shared -pthread $< -o $@

$(BUILD)/sample-metrics: $(BUILD)/tests/tools/sample_metrics.o $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(LIBRARIES) -o $@

$(BUILD)/model: $(call objects_of,$(MODEL_SOURCES)) $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(LIBRARIES) -o $@

# The fuzz targets replace these functions, to supply a server's responses and to skip checksums.
FUZZ_WRAPPED := http_batch_begin http_batch_add http_batch_run kube_get kube_call s3_call_begin s3_call_finish inflate crc32_z
$(BUILD)/fuzz-replay: $(call objects_of,$(filter-out %/libfuzzer.c,$(FUZZ_SOURCES))) $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(FUZZ_WRAPPED:%=-Wl,--wrap=%) $(LIBRARIES) -o $@

$(BUILD)/fuzzer: $(call objects_of,$(filter-out %/replay.c,$(FUZZ_SOURCES))) $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) -fsanitize=fuzzer $(FUZZ_WRAPPED:%=-Wl,--wrap=%) $(LIBRARIES) -o $@

$(BUILD)/sim: $(call objects_of,$(SIM_SOURCES) $(STUB_SOURCES)) $(LIBRARY)
	$(call say,LD,$@)
	$(Q)$(CC) $(ALL_CFLAGS) $^ $(ALL_LDFLAGS) $(LIBRARIES) -o $@

# The launcher must run in images without libraries, so it is small, static and needs only libc: musl if that is
# installed, else glibc.
LAUNCHER_SOURCES := $(sort $(wildcard agent/launcher/*.c)) agent/cluster/version.c agent/cluster/etcd_flags.c agent/cluster/duration.c agent/net/url.c agent/net/proxy.c # the launcher checks versions, flags, durations and URLs as the agent does
LAUNCHER_CC ?= $(if $(filter release debug static,$(FLAVOUR)),$(or $(shell command -v musl-gcc),$(CC)),$(CC))
LAUNCHER_CFLAGS := -std=c17 -Os -D_GNU_SOURCE -Iinclude $(WARNINGS) $(if $(filter 1,$(WERROR)),-Werror) \
	-fstack-protector-strong -fno-delete-null-pointer-checks -fno-strict-overflow -fno-strict-aliasing -fno-asynchronous-unwind-tables \
	-ffunction-sections -fdata-sections
LAUNCHER_LDFLAGS := -static -s -Wl,--gc-sections,--build-id=none -Wl,-z,relro,-z,now,-z,noexecstack
$(BUILD)/etcd-usher-exec: $(LAUNCHER_SOURCES) $(wildcard agent/launcher/*.h) $(wildcard include/usher/launcher/*.h) include/usher/cluster/version.h include/usher/etcd_releases.h include/usher/cluster/etcd_flags.h include/usher/cluster/duration.h include/usher/net/url.h include/usher/net/proxy.h $(BUILD)/flags
	$(call say,LD,'$@ (static)')
	$(Q)$(LAUNCHER_CC) $(LAUNCHER_CFLAGS) $(LAUNCHER_SOURCES) $(LAUNCHER_LDFLAGS) -o $@

# The generated header is a prerequisite, because the tools cannot parse the file that includes it otherwise. The
# sources that the launcher shares with the agent get the agent's flags.
quoted = '$(subst ','\'',$(1))'
compile_commands.json: $(GENERATED)/etcd_calls.pb-c.h FORCE ## write the compilation database for clangd and clang-tidy
	$(call say,GEN,$@)
	$(Q)$(PYTHON) tests/tools/compile_commands.py \
		agent/main.c $(call quoted,$(CC) $(ALL_CPPFLAGS) $(COMMIT_FLAG) $(ALL_CFLAGS)) \
		'$(SOURCES)' $(call quoted,$(CC) $(ALL_CPPFLAGS) $(ALL_CFLAGS)) \
		'$(LAUNCHER_SOURCES)' $(call quoted,$(LAUNCHER_CC) $(LAUNCHER_CFLAGS)) \
		'$(sort $(wildcard tests/*/*.c) $(UNIT_SOURCES) $(FUZZ_SOURCES))' $(call quoted,$(CC) $(ALL_CPPFLAGS) -I{dir} $(ALL_CFLAGS) $(TEST_FLAGS)) >$@

# --- installation ---
# etcd.service and the sample /etc/etcd.env are installed in share/etcd-usher. In the unit directory, etcd.service would
# silently override the distribution's unit at its next start. docs/without-kubernetes.md shows how to install both.
UNITS ?= $(PREFIX)/lib/systemd/system
ZSH ?= $(PREFIX)/share/zsh/site-functions
SHARE := $(PREFIX)/share
PLUGIN := build/plugin/kubectl-usher
# The other names of the plugin are symbolic links to it.
PLUGIN_LINKS := kubectl-usher-names kubectl-usher-status kubectl-usher-values
# kubectl looks for one of these for each name.
COMPLETERS := kubectl_complete-usher $(PLUGIN_LINKS:kubectl-%=kubectl_complete-%)
PLUGINS := $(PLUGIN) $(addprefix $(dir $(PLUGIN)),$(PLUGIN_LINKS))
MANUALS := $(PROGRAMS) $(PLUGINS)
INSTALLED := $(notdir $(MANUALS)) $(COMPLETERS)
# Man pages carry the commit date, so that they are reproducible.
DATED = SOURCE_DATE_EPOCH=$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct 2>/dev/null || date +%s)}
placed = sed 's|/usr/local/bin/|$(PREFIX)/bin/|' manifests/systemd/$(1) | install -D -m 0644 /dev/stdin $(DESTDIR)$(2)/$(1)

##@ Generated files
reference: all $(BUILD)/sample-metrics ## regenerate docs/reference/ and docs/reasons.md from the program
	$(Q)$(PYTHON) packaging/help/reference $(BUILD)

##@ Install and package
install: all plugin ## install programs, units, man pages and completions under $(DESTDIR)$(PREFIX)
	$(call say,TO,$(DESTDIR)$(PREFIX))
	$(Q)install -D -m 0755 -t $(DESTDIR)$(PREFIX)/bin $(PROGRAMS) $(PLUGIN)
	$(Q)for name in $(PLUGIN_LINKS) $(COMPLETERS); do ln -sf kubectl-usher $(DESTDIR)$(PREFIX)/bin/$$name || exit 1; done
	$(Q)$(call placed,etcd-usher.service,$(UNITS)) && $(call placed,etcd.service,$(SHARE)/etcd-usher)
	$(Q)install -D -m 0644 -t $(DESTDIR)$(SHARE)/etcd-usher manifests/systemd/etcd.env
	$(Q)install -D -m 0644 manifests/systemd/sysusers.conf $(DESTDIR)$(PREFIX)/lib/sysusers.d/etcd-usher.conf
	$(Q)for program in $(MANUALS); do \
		$(DATED) $(PYTHON) packaging/help/page $$program >$(BUILD)/page.1 && \
		install -D -m 0644 $(BUILD)/page.1 $(DESTDIR)$(SHARE)/man/man1/$${program##*/}.1 || exit 1; done
	$(Q)for name in $(COMPLETERS); do ln -sf kubectl-usher.1 $(DESTDIR)$(SHARE)/man/man1/$$name.1 || exit 1; done
	$(Q)install -D -m 0644 packaging/help/etcd-usher.bash $(DESTDIR)$(SHARE)/bash-completion/completions/etcd-usher
	$(Q)install -D -m 0644 -t $(DESTDIR)$(ZSH) packaging/help/_etcd-usher
	$(Q)install -D -m 0644 -t $(DESTDIR)$(SHARE)/doc/etcd-usher LICENSE docs/*.md
	$(Q)install -D -m 0644 -t $(DESTDIR)$(SHARE)/doc/etcd-usher/reference docs/reference/*.md

uninstall: ## remove the installed files; configuration and data are kept
	$(Q)rm -rf $(addprefix $(DESTDIR),$(addprefix $(PREFIX)/bin/,$(INSTALLED)) $(patsubst %,$(SHARE)/man/man1/%.1,$(INSTALLED)) \
		$(UNITS)/etcd-usher.service $(PREFIX)/lib/sysusers.d/etcd-usher.conf $(SHARE)/bash-completion/completions/etcd-usher $(ZSH)/_etcd-usher \
		$(SHARE)/etcd-usher $(SHARE)/doc/etcd-usher)

# --- packaging ---
PACKED ?= build/packages

deb: all plugin ## build a Debian package in build/packages with debhelper, and check it with lintian
	@tests/tools/deps build package
	@packaging/deb $(PACKED)

packages: all ## reproducibly build the Debian package, its SBOM, both charts (.tgz, and an OCI layout for `skopeo copy`), the plugin for each platform with its krew manifest, and SHA256SUMS
	@rm -rf $(PACKED)
	@$(MAKE) deb
	@for chart in etcd etcd-usher; do $(DATED) packaging/pack-chart charts/$$chart $(PACKED) || exit 1; done
	@$(DATED) packaging/pack-plugin $(PACKED)
	@cd $(PACKED) && sha256sum -- * >SHA256SUMS && cat SHA256SUMS

# --- dependencies and tools ---
##@ Dependencies and tools
deps: ## install the Debian packages needed to build and test; on other distributions, name what is missing
	@tests/tools/deps build demo test lint

tools: ## build etcd 3.5, 3.6 and 3.7 from their Go modules, once (cached)
	@tests/tools/deps go
	@for version in 3.5 3.6 3.7; do tests/tools/build-etcd $$version || exit 1; done

# A test builds what it lacks, but a build beside it would make other tests miss their deadlines.
cluster-tools: tools ## build every Go program that the cluster tests use, once (cached)
	@for program in 3.2 3.3 '3.3 etcdctl' '3.5 etcdutl' '3.6 etcdutl' '3.7 etcdutl' 3.7.3 3.7.4; do tests/tools/build-etcd $$program || exit 1; done
	@tests/tools/build-go-client

lab-tools: ## build Kubernetes from its Go modules for test-kube, once (cached; minutes)
	@tests/tools/deps go
	@tests/tools/build-lab

##@ Install and package
image: ## build the container image and print its size (needs a container engine); PLATFORM=linux/amd64 cross-builds it
	@tests/tools/deps image
	@packaging/image

# --- tests ---
##@ Generated files
picture: all ## regenerate docs/move.png and the table beside it from a real migration (needs Chromium)
	@$(PYTHON) tests/demo/picture.py $(BUILD)

##@ Try and test
demo: ## scale, kill the leader, migrate and undo a delete on real etcd, while a client writes (about a minute after the build)
	@tests/tools/deps build demo
	@echo 'Building etcd-usher...'
	@log=$$($(MAKE) -j"$$(nproc)" all 2>&1) || { printf '%s\n' "$$log" >&2; exit 1; }
	@$(PYTHON) -B tests/demo/demo.py $(BUILD)

test: ## run the test suites that finish in minutes
	@tests/tools/deps build demo test
	@tests/run test

check: ## run every kind of test, except suites that have passed with the same inputs; PART=cluster-1 runs one of `tests/run parts`
	@tests/tools/deps build demo test lint static
	@tests/run check $(PART)

check-extended: ## run what `make check` leaves out (hours); PART=soak runs one of `tests/run extended-parts`
	@tests/tools/deps build demo test lint static
	@tests/run check-extended $(PART)

flaky: all plugin ## repeat the changed tests 20 times beside a CPU load; TESTS=FILE::FUNCTION names others (CONTRIBUTING.md)
	@$(PYTHON) -B tests/flaky/run.py --base=$(call quoted,$(BASE)) --runs=$(call quoted,$(RUNS)) --load=$(call quoted,$(LOAD)) \
		--jobs=$(call quoted,$(JOBS)) -- $(foreach test,$(TESTS),$(call quoted,$(test)))

test-programs: $(UNIT_TESTS) $(WIRE_TESTS) $(if $(MODEL_SOURCES),$(BUILD)/model) $(if $(SIM_SOURCES),$(BUILD)/sim)
	@:

unit-programs: $(UNIT_TESTS)
	@:

##@ Suites without a cluster
unit: $(UNIT_TESTS) ## unit tests
	@tests/run-cmocka unit $^

wire: $(WIRE_TESTS) ## parser tests with recorded etcd responses and malformed ones
	@tests/run-cmocka wire $^

plugin-test: ## unit tests of the kubectl plugin's Go code, with the race detector
	@tests/tools/deps go
	@tests/run-go test

c-tests: $(UNIT_TESTS) $(WIRE_TESTS)
	@tests/run-cmocka $(FLAVOUR) $^

model: $(BUILD)/model ## model-check the decisions on every small cluster
	@$(BUILD)/model

sim: $(BUILD)/sim ## simulate many agents and one cluster in virtual time; SIM="FIRST COUNT" selects the seeds
	@$(BUILD)/sim $(or $(SIM),1 150)

mutants: test-programs ## mutation-test the fast tests; MUTANTS="SEED COUNT" selects the mutants
	@COMPILE='$(CC) $(ALL_CPPFLAGS) $(ALL_CFLAGS)' LINK='$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS)' LIBRARIES='-lcmocka $(LIBRARIES)' \
		$(PYTHON) -B tests/mutants/draw.py $(or $(MUTANTS),HEAD 20)

fuzz: ## replay the fuzz corpus under the sanitizers
	@$(MAKE) FLAVOUR=asan build/asan/fuzz-replay
	@build/asan/fuzz-replay

fuzz-explore: ## search for failing inputs with libFuzzer; FUZZ="SECONDS TARGET..." sets the time for each, and the targets
	@tests/tools/deps build fuzz
	@$(MAKE) FLAVOUR=libfuzzer CC=clang-19 build/libfuzzer/fuzzer
	@tests/fuzz/explore $(FUZZ)

launcher-test: all ## launcher tests
	@$(PYTEST) tests/launcher

##@ Suites on real clusters
cluster: all plugin ## a sample of the scenarios on real etcd processes
	@tests/cluster/run sample

cluster-full: all plugin ## all scenarios on all etcd versions
	@tests/cluster/run full

fault: all ## kill init at a sample of its system calls; USHER_FAULT_ALL=1 at each
	@$(PYTEST) tests/fault

test-kube: all plugin ## a sample of the scenarios on real Kubernetes (ten minutes)
	@tests/tools/deps build test kube
	@USHER_IMAGE=$$(tests/kube/prepare) && export USHER_IMAGE && USHER_SAMPLE=1 tests/run-pytest -n 2 --dist loadfile -m 'not extended' tests/kube

test-kube-all: all plugin ## all scenarios on real Kubernetes (hours); KUBE=FILE selects some
	@tests/tools/deps build test kube
	@tests/kube/can-run
	@USHER_IMAGE=$$(tests/kube/prepare) && export USHER_IMAGE && tests/run-pytest --durations=20 $(or $(KUBE),tests/kube)

test-charts: all plugin ## test charts and manifests: rendering and validation, as local processes, and against a real API server
	@tests/tools/deps build demo charts
	@tests/tools/build-helm >/dev/null
	@tests/run-pytest $(CHARTS) tests/charts

bench: ## measure the figures of docs/performance.md; BENCH=--only=e,y selects some
	@tests/tools/deps build demo test static
	@$(MAKE) all plugin
	@$(PYTHON) tests/bench/run.py $(BENCH)

RACE = $(PYTHON) -B tests/race/race.py --etcd-io=$(call quoted,$(ETCD_IO)) --etcd-io-program=$(call quoted,$(ETCD_IO_PROGRAM)) \
	--cozystack=$(call quoted,$(COZYSTACK)) --cozystack-program=$(call quoted,$(COZYSTACK_PROGRAM)) --rounds=$(call quoted,$(ROUNDS)) \
	--repeat=$(call quoted,$(REPEAT)) --rows=$(call quoted,$(ROWS)) --values=$(call quoted,$(VALUES)) --results=$(call quoted,$(RESULTS))
race: ## time the chart on pods, beside the operators whose programs you supply (tests/race/README.md)
	@$(RACE) --check
	@tests/tools/deps build test kube
	@tests/kube/can-run
	@$(MAKE) all
	@$(RACE)

##@ Lint and analysis
lint: ## compilers with -Werror, static analyzers, purity of the rules, layering, hardening, spelling
	@tests/tools/deps build test lint
	-@$(MAKE) -j2 all
	@tests/lint/run

asan: ## unit and wire tests under the address and undefined-behaviour sanitizers
	@$(MAKE) FLAVOUR=asan c-tests

ubsan: ## unit and wire tests under the undefined-behaviour sanitizer only
	@$(MAKE) FLAVOUR=ubsan c-tests

tsan: ## unit tests under the thread sanitizer
	@$(MAKE) FLAVOUR=tsan unit

valgrind: $(UNIT_TESTS) ## unit tests under valgrind
	@UNDER='valgrind -q --error-exitcode=99 --leak-check=full --errors-for-leak-kinds=definite --suppressions=tests/lint/valgrind-suppressions' tests/run-cmocka valgrind $^

arm64: ## cross-compile both programs and the fast tests for arm64, and run them under qemu
	@tests/tools/deps build arm64
	@tests/run-arm64 $(ARM64)

coverage: ## line coverage of the unit and wire tests
	@rm -rf build/coverage
	@$(MAKE) FLAVOUR=coverage c-tests
	@tests/tools/coverage build/coverage

format: ## clang-format on all C files
	@find agent include tests -name '*.[ch]' -exec clang-format-14 -i {} +

print-flags:
	@printf '%s\n' '$(subst ','\'',$(ALL_CPPFLAGS) $(ALL_CFLAGS))'

print-test-flags:
	@printf '%s\n' $(TEST_FLAGS)

print-test-programs:
	@printf '%s\n' $(UNIT_TESTS) $(WIRE_TESTS)

##@ Build
clean: ## remove build/
	rm -rf build

-include packaging/release.mk # optional, because the Dockerfile copies only this file
-include $(OBJECTS:.o=.d) $(BUILD)/agent/main.d $(TEST_OBJECTS:.o=.d) $(wildcard $(BUILD)/tests/cluster/*.d)
