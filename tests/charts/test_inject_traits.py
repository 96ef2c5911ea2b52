"""`kubectl usher inject` on small manifests with the traits of public charts. kube/test_inject_manifests.py runs such traits on pods."""
import charts
import pytest
from inject_inputs import Input, etcd_set, inject, kustomize, location_of, settings_of
from object_fields import by_name

PASSWORD = {"secretKeyRef": {"name": "root", "key": "word"}}
HOST = "NAME-7.kv-peers.team.svc.corp.example"


def accepted(folder, source, *flags):
    """Returns the containers by name, all objects, and the summary."""
    done = inject(folder, source.text(), *flags)
    assert done.returncode == 0, done.stderr
    objects = charts.objects_in(done.stdout)
    return charts.containers_of(charts.pod_of(objects)), objects, done.stderr


def refusal(folder, source, *flags):
    done = inject(folder, source.text(), *flags)
    assert (done.returncode, done.stdout) == (3, ""), done.stderr
    return done.stderr


def test_a_password_that_only_a_removed_probe_uses(tmp_path):
    source = Input().env(ETCD_ROOT_PASSWORD=PASSWORD).container(readinessProbe={"exec": {"command": ["etcdctl", "--user=root:$(ETCD_ROOT_PASSWORD)"]}})
    found, objects, _ = accepted(tmp_path, source)
    assert "ETCDCTL_PASSWORD" in settings_of(found["usher"], objects) and "ETCD_ROOT_PASSWORD" not in str(found["store"])
    assert "cannot be removed" in refusal(tmp_path, source.env(ETCDCTL_USER="root:$(ETCD_ROOT_PASSWORD)"))


@pytest.mark.parametrize("image", ["registry.example:5000/etcdbrctl:v0.24.8", "example/etcdbrctl@sha256:0a"])
def test_a_managing_sidecar_that_uses_its_entry_point(tmp_path, image):
    source = Input()
    source.pod["containers"].append({"name": "backup", "image": image, "args": ["server", "--data-dir=/data"]})
    assert "container/backup" in refusal(tmp_path, source)


def advertising(host):
    return Input().flags(initial_advertise_peer_urls=f"http://{host}:2380", advertise_client_urls="http://$(ME):12379")


def in_the_command(source):
    return source.container(command=["etcd", *source.etcd.pop("args")])


OTHER_SPELLINGS = {
    "bare name": advertising("$(ME)"),
    "shorter name": in_the_command(advertising("$(ME).kv-peers")),
    "longer name": advertising("$(ME).kv-peers.team.svc.corp.example."),
    "address": advertising("$(IP)").env(IP={"fieldRef": {"fieldPath": "status.podIP"}}),
    "default": advertising("").flags(initial_advertise_peer_urls=None),
    "variables": advertising("$(ME)").bitnami("8.12.0").env(ETCD_ROOT_PASSWORD=PASSWORD),
}


@pytest.mark.parametrize("name", OTHER_SPELLINGS)
def test_etcd_and_the_agent_use_the_registered_host(tmp_path, name):
    found, objects, _ = accepted(tmp_path, OTHER_SPELLINGS[name])
    agent, etcd = settings_of(found["usher"], objects), settings_of(found["store"], objects)
    assert agent["USHER_PEER_URL"] == etcd["ETCD_INITIAL_ADVERTISE_PEER_URLS"] == f"http://{HOST}:2380"
    assert agent["USHER_CLIENT_URL"] == etcd["ETCD_ADVERTISE_CLIENT_URLS"] == f"http://{HOST}:12379"


def test_a_corrected_value_that_is_a_separate_argument(tmp_path):
    source = Input().flags(initial_advertise_peer_urls=None)
    source.etcd["args"][:0] = ["--initial-advertise-peer-urls", "http://$(ME):2380"]
    expected = [word.replace("//$(ME):", "//$(POD_NAME).kv-peers.team.svc.corp.example:") for word in source.etcd["args"]]
    assert accepted(tmp_path, source)[0]["store"]["args"] == expected


@pytest.mark.parametrize("name", ["shorter name", "variables"])
def test_the_patches_correct_the_urls_too(tmp_path, kubectl, name):
    source = OTHER_SPELLINGS[name]
    assert by_name(charts.objects_in(kustomize(kubectl, tmp_path, source, source).stdout)) == by_name(accepted(tmp_path, source)[1])


def test_a_name_in_another_domain_is_kept(tmp_path):
    found, objects, summary = accepted(tmp_path, advertising("$(ME).west.example"))
    assert settings_of(found["usher"], objects)["USHER_PEER_URL"] == "http://NAME-7.west.example:2380" and "warning: kv-0 advertises" in summary


def test_a_bare_name_without_an_entry_needs_a_service(tmp_path):
    source = advertising("$(ME)").flags(initial_cluster=None)
    assert "$(POD_NAME).kv-peers" in refusal(tmp_path, source)
    assert accepted(tmp_path, source.add("Service", "kv-0"))[0]["store"]["args"] == source.etcd["args"]


def admitting(*clients):
    peers = [{"podSelector": {"matchLabels": {"app": name}}} for name in clients]
    return Input().add("NetworkPolicy", "kv", spec={"podSelector": {}, "ingress": [{"from": peers}], "egress": [{"to": peers}]})


def test_committed_patches_follow_the_policy_of_the_chart(tmp_path, kubectl):
    done = kustomize(kubectl, tmp_path, admitting("shop", "former-client"), admitting("shop"))
    assert done.returncode == 0 and "former-client" not in done.stdout, done.stderr
    assert "2383" in str(charts.only(charts.objects_in(done.stdout), "NetworkPolicy", "kv"))

    without_policy = charts.objects_in(kustomize(kubectl, tmp_path, admitting("shop"), Input()).stdout)
    assert charts.only(without_policy, "NetworkPolicy")["spec"]["policyTypes"] == ["Egress"]


@pytest.mark.parametrize("volume", [{"emptyDir": {}}, {"ephemeral": {}}, {}], ids=str)
def test_data_that_does_not_outlive_its_pod(tmp_path, volume):
    source = Input().spec(volumes=[{"name": "disk", **volume}])
    del source.objects[0]["spec"]["volumeClaimTemplates"]
    assert "kubectl usher approve" in accepted(tmp_path, source)[2]
    source.objects[0]["spec"]["replicas"] = 2
    assert "--checked=ephemeral-data" in refusal(tmp_path, source)
    assert "warning" not in accepted(tmp_path, source, "--checked=ephemeral-data")[2]


def test_a_claim_template_overrides_an_empty_dir(tmp_path):
    assert "warning" not in accepted(tmp_path, Input().spec(volumes=[{"name": "disk", "emptyDir": {}}]))[2]


def test_a_mount_is_required_unless_only_the_backups_use_it(tmp_path):
    flags = ["--mount=secret/both:/both", "--env=USHER_S3_CACERT=/both/ca.crt", "--env=USHER_USERS_FILE=/both/users.json",
             "--mount=secret/unnamed:/s3", "--mount=secret/backups:/s3-ca", "--env=AWS_CA_BUNDLE=/s3-ca/ca.crt"]
    secrets = [volume["secret"] for volume in charts.pod_of(accepted(tmp_path, Input(), *flags)[1])["volumes"] if "secret" in volume]
    assert {secret["secretName"]: secret.get("optional") for secret in secrets} == {"both": None, "unnamed": None, "backups": True}


def test_backups_get_their_files(tmp_path):
    flags = ["--s3-secret=bucket", "--mount=configmap/ca:/ca", "--mount=pvc/backups:/backups", "--env=AWS_CA_BUNDLE=/ca/ca.crt",
             "--env=USHER_SNAPSHOT_TO=file:/backups/kv", "--env=USHER_DECRYPTION_KEY=/keys/key", "--env=USHER_SNAPSHOT_RECIPIENTS=age1a,age1b"]
    found, objects, summary = accepted(tmp_path, Input().secret("keys", "/keys"), *flags)
    settings = settings_of(found["usher"], objects)
    volumes = {volume.pop("name"): volume for volume in charts.pod_of(objects)["volumes"]}
    expected = {"USHER_S3_CREDENTIALS": {"secret": {"secretName": "bucket", "optional": True}},
                "AWS_CA_BUNDLE": {"configMap": {"name": "ca", "optional": True}},
                "USHER_SNAPSHOT_TO": {"persistentVolumeClaim": {"claimName": "backups"}}, "USHER_DECRYPTION_KEY": {"secret": {"secretName": "keys"}}}
    assert {name: volumes[location_of(found["usher"], settings[name].removeprefix("file:"))[0]] for name in expected} == expected
    assert "usher-mount" not in str(found["store"]) and "warning" not in summary
    assert "--snapshot-recipients=age1a,age1b" in [charts.expand(word, settings) for word in found["usher"]["args"]]


def test_a_backup_directory_without_a_volume(tmp_path):
    assert "warning: USHER_SNAPSHOT_TO" in accepted(tmp_path, Input(), "--env=USHER_SNAPSHOT_TO=file:/backups")[2]


@pytest.mark.parametrize("path", ["/data/backups", "/shared/$(POD_NAME)"])
def test_all_pods_must_share_the_backup_directory(tmp_path, path):
    flags = ("--mount=pvc/shared:/shared", f"--env=USHER_SNAPSHOT_TO=file:{path}")
    assert "--checked=backup-volume" in refusal(tmp_path, Input(), *flags)
    assert f"file:{path}" in str(accepted(tmp_path, Input(), *flags, "--checked=backup-volume")[0]["usher"])


def test_a_mount_must_not_hide_the_data(tmp_path):
    assert "overlaps /data" in refusal(tmp_path, Input(), "--mount=pvc/backups:/data/etcd")


def test_secrets_in_clear_text_are_named_but_not_printed(tmp_path):
    secrets = {"AWS_SECRET_ACCESS_KEY": "/hunter2", "USHER_DECRYPTION_KEY": "AGE-SECRET-KEY-hunter2", "HTTPS_PROXY": "http://me:hunter2@proxy",
               "USHER_USER": "root:hunter2"}
    flags = [f"--env={name}={value}" for name, value in secrets.items()]
    summary = accepted(tmp_path, Input().env(ETCD_ROOT_PASSWORD="hunter2"), *flags)[2]
    assert all(f"{name} is in clear text" in summary for name in [*secrets, "ETCD_ROOT_PASSWORD"]) and "hunter2" not in summary, summary


def test_an_image_that_hides_its_version(tmp_path):
    assert "needs etcd 3.4" in accepted(tmp_path, Input().container(image="quay.io/coreos/etcd@sha256:30ab"))[2]
    assert "older than etcd 3.4" in refusal(tmp_path, Input().container(image="quay.io/coreos/etcd:v3.3@sha256:30ab"))


def test_a_data_directory_that_only_the_image_sets(tmp_path):
    source = Input().flags(data_dir=None).bitnami("8.12.0")
    assert "the path that it uses now" in refusal(tmp_path, source)
    assert "data directory  /data\n" in accepted(tmp_path, source, "--command=etcd --data-dir=/data")[2]


@pytest.mark.parametrize("script, path", [
    ("exec etcd --data-dir /data/${HOSTNAME}.etcd", "/data/$(POD_NAME).etcd"),
    ('exec etcd --data-dir="/data/$ME/"', "/data/$(ME)"),
    ("export ETCD_DATA_DIR=/data/$(hostname); exec etcd", "/data/$(POD_NAME)"),
])
def test_a_command_must_keep_the_data_directory(tmp_path, script, path):
    source = Input().flags(data_dir=None, initial_cluster=None)
    command = "--command=etcd " + " ".join(source.etcd["args"])
    source.container(command=["sh", "-c"], args=[f"{script} --initial-advertise-peer-urls=x"])
    assert "--checked=data-dir" in refusal(tmp_path, source, f"{command} --data-dir=/data/default.etcd")
    assert "warning" not in accepted(tmp_path, source, f"{command} --data-dir={path}")[2]
    source.container(args=["exec etcd --data-dir=$COMPUTED --initial-advertise-peer-urls=x"])
    assert "empty cluster" in accepted(tmp_path, source, f"{command} --data-dir={path}")[2]


@pytest.mark.parametrize("words, text", [
    ("sh /files/start", "etcdctl --debug version\n# etcd --old\nexec etcd --initial-advertise-peer-urls=x \\\n  --wal-dir /data/wal\n"),
    ("sh /files/start", "export ETCD_WAL_DIR=/data/wal\netcd --initial-advertise-peer-urls=x\n"),
    ("etcd --config-file=/files/start", "wal-dir: /data/wal\n"),
], ids=["flag", "variable", "configuration file"])
def test_a_command_must_keep_the_settings_of_a_mounted_file(tmp_path, words, text):
    source = Input().flags(initial_cluster=None).spec(volumes=[{"name": "files", "configMap": {"name": "files"}}])
    command = "--command=etcd " + " ".join(source.etcd["args"])
    source.container(command=words.split(), args=[]).add("ConfigMap", "files", data={"start": text})
    source.etcd["volumeMounts"].append({"name": "files", "mountPath": "/files"})
    assert "present command: --wal-dir." in refusal(tmp_path, source, command)
    accepted(tmp_path, source, f"{command} --wal-dir=/data/wal")


def test_a_flag_of_the_command_replaces_a_constant_name(tmp_path):
    source = Input().flags(name=None, initial_cluster=None).env(ETCD_NAME="solo")
    assert "--name=$(POD_NAME)" in refusal(tmp_path, source)
    found, _, _ = accepted(tmp_path, source, "--command=etcd --name=$(POD_NAME) " + " ".join(source.etcd["args"]))
    assert "ETCD_NAME" not in str(found["store"])


def test_data_on_a_host_path_counts_as_ephemeral(tmp_path):
    source = Input().spec(volumes=[{"name": "disk", "hostPath": {"path": "/var/lib/etcd"}}])
    assert "hostPath" not in accepted(tmp_path, source)[2], "a claim of the same name replaces the volume"
    del source.objects[0]["spec"]["volumeClaimTemplates"]
    assert "hostPath" in accepted(tmp_path, source)[2]
    source.flags(initial_cluster=None).objects[0]["spec"]["replicas"] = 1
    said = refusal(tmp_path, source)
    assert "hostPath" in said and "--checked=ephemeral-data" in said
    accepted(tmp_path, source, "--checked=ephemeral-data")


def test_a_rollout_that_stops_several_members(tmp_path):
    source = Input()
    source.objects[0]["spec"]["updateStrategy"] = {"rollingUpdate": {"maxUnavailable": 2}}
    _, objects, _ = accepted(tmp_path, source)
    assert etcd_set(objects)["spec"]["updateStrategy"] == {"rollingUpdate": {"maxUnavailable": 1}}


@pytest.mark.parametrize("variable, stored, user", [("", "", None), (PASSWORD, "", None), (PASSWORD, "eA==", "root")], ids=["value", "Secret", "not empty"])
def test_an_empty_password_is_no_credential(tmp_path, variable, stored, user):
    found, objects, _ = accepted(tmp_path, Input().env(ETCD_ROOT_PASSWORD=variable).add("Secret", "root", data={"word": stored}))
    assert settings_of(found["usher"], objects).get("USHER_USER") == user
