"""The file of `kubectl usher inject --adoption`. kubectl is the stub; kube/test_inject_adoption.py reads real processes."""
import contextlib

import charts
import pytest
import yaml
from bed.plugin import PLUGIN
from check_site import CheckSite
from inject_inputs import IMAGE, environment
from kubectl_stub import prints, stateful_set

CLUSTER = "1234e5"  # YAML reads this as a number unless it has quotes


@pytest.fixture
def site(tmp_path):
    with contextlib.closing(CheckSite(tmp_path)) as site:
        site.kubectl.on("etcd-usher check-members", prints({"ok": True, "cluster_id": CLUSTER}))
        yield site


def adopt(site, *flags, code=0):
    verdicts = site.check("--adoption=usher.yaml", *flags)
    assert verdicts.code == code, verdicts.output
    return verdicts.output


def render(site, *flags, code=0):
    """Returns the output, or the message after a failure."""
    done = charts.run(PLUGIN, "inject", "--adoption=usher.yaml", *flags, input=site.manifests.text(), cwd=site.folder, env=environment(site.folder))
    assert done.returncode == code, done.stderr
    return done.stderr if code else done.stdout


def agent_variables(text):
    return charts.env_of(charts.containers_of(charts.pod_of(charts.objects_in(text)))["usher"])


def saved(site):
    return yaml.safe_load((site.folder / "usher.yaml").read_text())


def test_the_file_has_all_flags_and_the_cluster_id(site):
    adopt(site, "--env=USHER_REJOIN=never", "--env=USHER_LOG_LEVEL=info", "--checked=hooks,location")
    adopt(site, "--env=USHER_LOG_LEVEL=debug", "--checked=hooks")
    assert saved(site)["flags"] == [f"--image={IMAGE}", "--env=USHER_REJOIN=never", "--env=USHER_LOG_LEVEL=debug", "--checked=hooks"]
    assert {"USHER_EXPECT_CLUSTER_ID": CLUSTER, "USHER_REJOIN": "never"}.items() <= agent_variables(render(site)).items()
    assert agent_variables(render(site, "--env=USHER_REJOIN=always"))["USHER_REJOIN"] == "always"
    assert "USHER_EXPECT_CLUSTER_ID" not in agent_variables(render(site, "--new-cluster"))
    assert CLUSTER in render(site, "--output=patches")


def test_a_changed_chart_needs_another_check(site):
    adopt(site)
    site.resize(1)
    render(site)
    site.manifests.flags(quota_backend_bytes="1073741824")
    for output in ("manifests", "patches"):
        assert "inject --check --adoption usher.yaml" in render(site, f"--output={output}", code=3)
    adopt(site)
    assert "1073741824" in render(site)


def test_a_changed_script_beside_the_agent_needs_a_confirmation(site):
    script = "exec etcd " + " ".join(site.manifests.etcd["args"])
    for pod in site.pods:
        pod["spec"]["containers"][0].update(command=["/usher/etcd-usher-exec", "--", "etcd"], args=site.manifests.etcd["args"])
        pod["spec"]["initContainers"] = [{"name": "usher", "env": [{"name": "USHER_DATA_DIR", "value": "/data/etcd"}]}]
    site.manifests.container(command=["sh", "-c"], args=[script])
    adopt(site)
    site.manifests.container(args=[f"{script} --max-wals=20"])
    assert "--checked=script" in adopt(site, code=3)
    assert "lacks these flags of the present command: --max-wals." in adopt(site, "--checked=script", code=3)

    file = site.folder / "usher.yaml"
    file.write_text(file.read_text().replace("  - etcd\n", "  - etcd\n  - --max-wals=20\n"))
    adopt(site, "--checked=script")
    assert "--max-wals=20" in render(site) and saved(site)["flags"] == [f"--image={IMAGE}"]


def test_a_check_that_stops_saves_nothing(site):
    site.has_members = False
    adopt(site, code=3)
    assert "create it with" in render(site, code=1)


@pytest.mark.parametrize("flag", ["--env=AWS_SECRET_ACCESS_KEY=hunter2", "--env=HTTPS_PROXY=http://me:hunter2@proxy"])
def test_no_secret_is_saved(site, flag):
    assert "hunter2" not in adopt(site, flag, code=2) and not (site.folder / "usher.yaml").exists()


def test_another_file_is_never_overwritten(site):
    (site.folder / "usher.yaml").write_text("replicas: 3\n")
    assert "no adoption file" in adopt(site, code=1) and saved(site) == {"replicas": 3}


def test_the_agent_is_removed_without_the_script(site):
    site.manifests.container(command=["sh", "-c"], args=["exec etcd " + " ".join(site.manifests.etcd["args"])],
                             lifecycle={"preStop": {"exec": {"command": ["/leave"]}}}, livenessProbe={"exec": {"command": ["/check"]}},
                             readinessProbe={"exec": {"command": ["/check"]}}, startupProbe={"tcpSocket": {"port": 2379}})
    site.manifests.env(ETCD_INITIAL_CLUSTER_STATE="new")
    site.kubectl.on("exec etcd-0 sh", prints("found"))
    adopt(site, "--checked=prestop")
    objects = charts.objects_in(render(site, "--without-agent"))
    containers = charts.containers_of(charts.pod_of(objects))
    etcd = containers["store"]
    assert len(objects) == len(site.manifests.objects) and "usher" not in containers and etcd["lifecycle"] == {}
    assert etcd["command"][0] == "etcd" and charts.env_of(etcd)["ETCD_INITIAL_CLUSTER_STATE"] == "existing"
    assert {key for key in etcd if key.endswith("Probe")} == {"readinessProbe", "startupProbe"}
    members = charts.env_of(etcd)["ETCD_INITIAL_CLUSTER"].split(",")
    assert [member.split("=")[0] for member in members] == [pod["metadata"]["name"] for pod in site.pods]


def test_etcd_without_the_agent_does_not_get_the_password_of_root(site):
    site.manifests.container(command=["sh", "-c"], args=["exec etcd " + " ".join(site.manifests.etcd["args"])])
    site.manifests.etcd["env"].append({"name": "ETCD_ROOT_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "root", "key": "password"}}})
    done = charts.run(PLUGIN, "inject", "--image", IMAGE, "--without-agent", input=site.manifests.text(), env=environment(site.folder))
    assert done.returncode == 0, done.stderr
    etcd = charts.containers_of(charts.pod_of(charts.objects_in(done.stdout)))["store"]
    assert etcd["command"][:4] == ["env", "-u", "ETCD_ROOT_PASSWORD", "etcd"]


def test_a_new_cluster_needs_its_own_backup_location(site):
    adopt(site, "--env=USHER_SNAPSHOT_TO=s3://backups/first", "--checked=location")
    assert "would write its backups to s3://backups/first" in render(site, "--new-cluster", code=3)
    assert "would write its backups" in render(site, "--new-cluster", "--env=USHER_SNAPSHOT_TO=s3://backups/first/", code=3)
    assert "s3://backups/second" in render(site, "--new-cluster", "--env=USHER_SNAPSHOT_TO=s3://backups/second")


def test_the_location_of_the_file_is_bound_to_its_namespace(site):
    adopt(site, "--env=USHER_SNAPSHOT_TO=s3://backups/first", "--checked=location")
    assert saved(site)["namespace"] and agent_variables(render(site))["USHER_SNAPSHOT_NAMESPACE"] == saved(site)["namespace"]
    assert "USHER_SNAPSHOT_NAMESPACE" not in agent_variables(render(site, "--env=USHER_SNAPSHOT_TO=s3://backups/second"))


def test_a_copied_file_gives_up_its_location_even_if_that_cannot_be_listed(site):
    adopt(site, "--env=USHER_SNAPSHOT_TO=s3://backups/first", "--checked=location")
    file = site.folder / "usher.yaml"
    file.write_text(file.read_text().replace(f"namespace: {saved(site)['namespace']}", "namespace: original"))
    site.kubectl.on("etcd-usher snapshot", prints({"ok": False}))
    assert "is the backup location of the namespace original" in adopt(site, "--new-cluster", code=3)
    assert saved(site)["namespace"] == "original"
    assert "not checked: whether another cluster uses" in adopt(site, "--new-cluster", "--env=USHER_SNAPSHOT_TO=s3://backups/second")


def test_the_first_file_of_a_cluster_with_agents_keeps_its_backups(site):
    running = stateful_set("etcd", len(site.pods))
    sidecar = charts.containers_of(running["spec"]["template"]["spec"])["usher"]
    sidecar.setdefault("env", []).append({"name": "USHER_SNAPSHOT_TO", "value": "s3://backups/first"})
    site.kubectl.add(running)
    assert "would end or weaken the backups" in adopt(site, code=3)
    adopt(site, "--env=USHER_SNAPSHOT_TO=s3://backups/first")
