"""`kubectl usher inject` on small manifests with the traits of public charts. kube/test_inject_manifests.py runs such traits on pods."""
import shutil

import charts
import pytest
from inject_inputs import IMAGE, PLAIN, PLUGIN, Input, environment, inject, settings_of

PASSWORD = {"secretKeyRef": {"name": "root", "key": "word"}}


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


def test_base64_without_long_options(tmp_path):
    env = environment(tmp_path)
    program = tmp_path / "helm3/base64"
    program.write_text(f'#!/bin/sh\ncase $1 in --*) exit 1 ;; esac\nexec {shutil.which("base64")} "$@"\n')
    program.chmod(0o755)
    assert IMAGE in charts.output_of(str(PLUGIN), "inject", "--image", IMAGE, input=PLAIN, env=env)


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
