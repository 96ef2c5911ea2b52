"""`auth.jwt`: as rendered offline, and in upgrades against a real API server."""
import json

import pytest

import charts
from test_api_server import helm, namespace  # noqa: F401 (namespace is a fixture)
from test_production import PRODUCTION, job_arguments
from test_upgrade_checks import Running

FLAG = "--auth-token=jwt,priv-key=/etc/etcd/jwt/jwt.key,sign-method=HS256,ttl=5m"
JOIN = "join.endpoints={https://west:2379}"


def token_flags(pod):
    return [word for word in pod["containers"][0]["command"] if word.startswith("--auth-token")]


@pytest.mark.parametrize("values, flags, secret", [
    ("replicaCount=3", [FLAG], "etcd-jwt"),
    ("auth.jwt.ttl=1h30m,auth.jwt.existingSecret=own", [FLAG.replace("5m", "1h30m")], "own"),
    (f"{JOIN},auth.jwt.existingSecret=own", [FLAG], "own"),
    (f"{JOIN},auth.jwt.enabled=false", [], None),
    ("image.tag=v3.4.45", [], None),
    ("auth.jwt=null", [], None),
    ("auth.enabled=false,auth.autoEnable=false", [], None),
    ("extraArgs={--auth-token=simple}", ["--auth-token=simple"], None),
    ("extraEnv[0].name=ETCD_AUTH_TOKEN,extraEnv[0].value=simple", [], None),
])
def test_the_flag_and_its_key(values, flags, secret):
    found = charts.objects(*PRODUCTION, "--set", values)
    pod = charts.pod_of(found)
    assert token_flags(pod) == flags
    assert next((volume["secret"]["secretName"] for volume in pod["volumes"] if volume["name"] == "jwt-key"), None) == secret
    assert ("--jwt-secret=etcd-jwt" in job_arguments(found)) == (secret == "etcd-jwt")
    assert "jwt-key" not in json.dumps([pod["initContainers"], pod["containers"][1:]]), "only etcd needs the key"


@pytest.mark.parametrize("values, expected", [
    ("auth.jwt.enabled=true,extraArgs={--auth-token=simple}", "remove one of the two"),
    (JOIN, "auth.jwt.existingSecret"),
    ("auth.jwt.ttl=1d", "ttl"),
    ("auth.jwt.ttl=0m", "ttl"),
    ("auth.jwt.enabled=always", "enabled"),
])
def test_unusable_values_are_refused(values, expected):
    assert expected in charts.refusal(*PRODUCTION, "--set", values)


@pytest.mark.parametrize("installed, flags", [("false", []), ("auto", [FLAG])])
def test_upgrades_keep_the_tokens(api, namespace, installed, flags):  # noqa: F811
    running = Running(api, namespace)

    def apply(verb, values="replicaCount=1"):
        helm(api, verb, "etcd", charts.CHART, "-n", namespace, *PRODUCTION, "--set", f"replicaCount=1,{values}")
        return json.loads(running.kubectl("get", "statefulset", "etcd", "-o", "json"))["spec"]["template"]["spec"]

    before = apply("install", f"auth.jwt.enabled={installed}")
    assert token_flags(before) == flags and apply("upgrade") == before
    api.wait(lambda: running.kubectl("get", "pod", "etcd-0", "--ignore-not-found", "-o", "name"), "the first pod", 60)
    running.kubectl("delete", "statefulset", "etcd", "--cascade=orphan")  # as for growing the volumes
    assert apply("upgrade") == before
    assert token_flags(apply("upgrade", JOIN)) == flags
    assert token_flags(apply("upgrade", "auth.jwt.enabled=true")) == token_flags(apply("upgrade")) == [FLAG]
    assert token_flags(apply("upgrade", "auth.jwt.enabled=false")) == token_flags(apply("upgrade")) == []
