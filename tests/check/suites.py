"""What `make check` and `make check-extended` run: the suites, what each depends on, and the parts that name them."""
import enum
from typing import NamedTuple


class Kind(enum.Enum):
    """Decides when a suite starts, its priority, and which tools it needs."""
    QUICK = "needs neither etcd nor Kubernetes, and is quick"
    CLUSTER = "runs etcd processes"
    PODS = "runs Kubernetes"
    COMPUTING = "only computes, and has no deadlines that a low priority could make it miss"


class Suite(NamedTuple):
    name: str
    kind: Kind
    inputs: tuple  # git pathspecs of the files that can change the result
    command: str  # for bash, in the root of the checkout
    limit_s: int = 3600  # not for Kind.COMPUTING


def without(*paths):
    return tuple(f":!{path}" for path in paths)


# Inputs are stated as exclusions, so that a new file counts as an input. No suite imports a test_*.py file of another directory.
PAGES = ("*.md", "docs")
C_TESTS = ("tests/unit", "tests/wire", "tests/model", "tests/sim", "tests/stubs", "tests/fuzz/*.[ch]", "tests/mutants")
PYTHON_TESTS = ("tests/cluster/test_*", "tests/kube/test_*", "tests/charts", "tests/packages", "tests/launcher", "tests/fault")
# A change to one of these repeats only its own tests, and those of the files that name it.
TEST_FILES = ("tests/*/test_*.py",)
# These change the result of no test of the product. A suite's command is compared by itself.
UNRELATED = (".ci", ".github", ".devcontainer", "tests/bench", "tests/race", "tests/release", "tests/demo", "tests/lint/unchecked-python", "tests/check",
             "tests/flaky")
EVERYTHING = (".",)
# One unit test compares a table with docs/upgrades.md, so that suite has all pages as inputs. It takes seconds.
C_AND_PAGES = without(*UNRELATED, *PYTHON_TESTS, "tests/cluster", "tests/kube", "charts", "manifests", "plugin")
C_ONLY = C_AND_PAGES + without(*PAGES)
PROCESSES_AND_PAGES = without(*UNRELATED, *C_TESTS, "tests/lint", "tests/charts", "tests/packages", "tests/launcher", "tests/kube/test_*",
                              "tests/kube/scenario")
PROCESSES = PROCESSES_AND_PAGES + without(*PAGES)
# The tests on pods run the commands of the guides. These pages are not guides.
NOT_GUIDES = ("CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "tests/README.md", "docs/architecture.md", "docs/design.md", "docs/limitations.md",
              "docs/performance.md", "docs/releasing.md", "docs/audit.md", "agent/*.md")
# tests/cluster/test_readme.py runs their examples.
WITH_EXAMPLES = ("CONTRIBUTING.md", "tests/README.md")
GUIDES = PROCESSES_AND_PAGES + without(*(page for page in NOT_GUIDES if page not in WITH_EXAMPLES))
CHARTS = without(*UNRELATED, *C_TESTS, *NOT_GUIDES, "tests/lint", "tests/cluster/test_*", "tests/kube/test_*")
PODS = without(*UNRELATED, *C_TESTS, *NOT_GUIDES, "tests/lint", "tests/packages", "tests/launcher", "tests/fault", "tests/cluster/test_*",
               "tests/charts/test_*")

# Each suite has one core (run.py). A scenario mostly waits for etcd's timers, so a core serves several. A suite on pods runs one test at a time.
SCENARIOS_PER_CORE = 4
ON_ETCD = f"tests/run-pytest -n {SCENARIOS_PER_CORE} --dist loadgroup"
ON_PODS = "tests/run-pytest --durations=0 --durations-min=5"
LONG_SCENARIO, OTHER_KUBERNETES = "tests/kube/test_long_scenario.py", "tests/kube/test_kubernetes_versions.py"
LIFECYCLE = "tests/kube/test_guide_lifecycle.py"
GUIDES_COVERED = "tests/kube/test_guides_covered.py"  # reads the test files of other directories, which are not among the inputs in PODS
POD_TESTS = f"tests/kube --ignore={LONG_SCENARIO} --ignore={LIFECYCLE} --ignore={OTHER_KUBERNETES} --ignore={GUIDES_COVERED}"


def split(name, count, kind, inputs, variable, command):
    return [Suite(f"{name}-{number}", kind, inputs, f"{variable}={number}/{count} {command}") for number in range(1, count + 1)]


def own_parts(*suites):
    return {suite.name: [suite] for suite in suites}


# Within a kind, suites start in this order. The long ones come first, so that no suite finishes alone.
CHECK = {
    "programs": [
        Suite("unit", Kind.QUICK, C_AND_PAGES, "make unit"),
        Suite("wire", Kind.QUICK, C_ONLY, "make wire"),
        Suite("launcher-test", Kind.QUICK, EVERYTHING, "tests/run-pytest tests/launcher"),
        Suite("plugin", Kind.COMPUTING, EVERYTHING, "make plugin-test"),
        Suite("model", Kind.COMPUTING, C_ONLY, "make model"),
        Suite("asan", Kind.COMPUTING, C_ONLY, "make -j2 asan"),
        Suite("tsan", Kind.COMPUTING, C_ONLY, "make -j2 tsan"),
    ],
    "analysis": [
        Suite("sim", Kind.COMPUTING, C_ONLY, "make sim SIM='1 1000'"),
        Suite("fuzz", Kind.COMPUTING, C_ONLY, "make -j2 fuzz"),
        Suite("lint", Kind.COMPUTING, EVERYTHING, "make lint"),  # last, because it can use both cores when the other suites have ended
    ],
    **own_parts(*split("cluster", 8, Kind.CLUSTER, PROCESSES, "USHER_PART", f"{ON_ETCD} --durations=10 -m 'not extended and not guide' tests/cluster")),
    "fault": [
        Suite("packages", Kind.CLUSTER, EVERYTHING, f"{ON_ETCD} -m 'not extended' tests/packages"),
        Suite("fault", Kind.CLUSTER, PROCESSES, f"USHER_FAULT_ALL=1 {ON_ETCD} -m 'not extended' tests/fault"),
    ],
    **own_parts(Suite("guides", Kind.CLUSTER, GUIDES, f"{ON_ETCD} -m 'guide and not extended' tests/cluster")),
    **own_parts(Suite("lifecycle", Kind.PODS, PODS, f"{ON_PODS} {LIFECYCLE}")),
    "charts": [
        Suite("charts", Kind.PODS, CHARTS, "make test-charts CHARTS=\"--durations=10 -m 'not extended'\""),
        Suite("guides-covered", Kind.PODS, EVERYTHING, f"{ON_PODS} {GUIDES_COVERED}"),
    ],
    **own_parts(*split("kube", 8, Kind.PODS, PODS, "USHER_KUBE_PART", f"{ON_PODS} -m 'not extended' {POD_TESTS}")),
}

EXTENDED = own_parts(
    *split("matrix", 6, Kind.CLUSTER, PROCESSES_AND_PAGES, "USHER_PART", f"{ON_ETCD} -m 'extended and not every_version' tests/cluster"),
    Suite("matrix-release", Kind.CLUSTER, PROCESSES_AND_PAGES, f"{ON_ETCD} -m 'extended and every_version' tests/cluster"),
    Suite("fault-matrix", Kind.CLUSTER, EVERYTHING, f"USHER_FAULT_ALL=1 {ON_ETCD} -m extended tests/fault tests/packages"),
    Suite("soak", Kind.CLUSTER, PROCESSES, "USHER_SOAK_S=3300 tests/run-pytest tests/cluster/test_soak.py", limit_s=4200),
    Suite("scenario", Kind.PODS, PODS, f"{ON_PODS} {LONG_SCENARIO}"),
    Suite("charts-extended", Kind.PODS, CHARTS, "make test-charts CHARTS='-m extended'"),
    *split("kube-extended", 8, Kind.PODS, PODS, "USHER_KUBE_PART", f"{ON_PODS} -m extended {POD_TESTS}"),
    Suite("kubernetes-versions", Kind.PODS, PODS, f"{ON_PODS} {OTHER_KUBERNETES}", limit_s=7200),
    Suite("valgrind", Kind.COMPUTING, C_ONLY, "make -j2 valgrind"),
    Suite("arm64", Kind.COMPUTING, EVERYTHING, "make arm64"),
    Suite("mutants", Kind.COMPUTING, C_ONLY, "make mutants MUTANTS='HEAD 300'"),
)
