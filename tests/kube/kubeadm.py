"""Control-plane nodes for real kubeadm. Each is a machine of bed/machines.py with containerd, the lab's kubelet, and images of the lab's programs."""
import base64
import contextlib
import http.client
import json
import os
import shutil
import ssl

import yaml
from lab import config, etcd_image, make_image
from lab.lab import DEFAULT_KUBERNETES, tool
from lab.machine import THRIFTY_GO, Cgroup, command

from bed import Writer
from bed.machines import Machine

VERSION = f"v{DEFAULT_KUBERNETES}"
SERVERS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
IGNORE_HOST_CHECKS = "--ignore-preflight-errors=SystemVerification,NumCPU"
UNUSED_ADDRESS = 25  # the number of an address that no machine has
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
# The kubelet writes these kernel-wide settings unless they already have these values. Files hide them, so that the host keeps its own.
SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1, "kernel/keys/root_maxkeys": 1000000,
           "kernel/keys/root_maxbytes": 25000000}
# kubeadm finds the node's address by its default route. The gateway does not exist, so no packet leaves the test's network.
ISOLATE = """
mount --bind {folder}/log /var/log
mount -t tmpfs tmpfs /usr/libexec
mount --make-rshared /
ip route add default via {gateway}
echo 1 >/proc/sys/net/ipv4/ip_forward
"""
KUBELET_UNIT = """[Service]
Restart=always
RestartSec=1
Environment=GOMAXPROCS=1
EnvironmentFile=/var/lib/kubelet/kubeadm-flags.env
ExecStart=kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \
--config=/var/lib/kubelet/config.yaml --cgroup-root={cgroup} $KUBELET_KUBEADM_ARGS
"""
INIT_CONFIGURATION = """
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {{imagePullPolicy: Never}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: {version}
controlPlaneEndpoint: {ip}:6443
dns: {{disabled: true}}
proxy: {{disabled: true}}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
evictionHard: {{memory.available: 50Mi}}
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
oomScoreAdj: 0
"""


class Software:
    """The programs of a node, and its images under the names that kubeadm expects."""

    def __init__(self, folder):
        self.bin, kubeadm = tool("build-lab"), tool("build-kubeadm")
        self.programs = (kubeadm, self.bin / "kubelet", self.bin / "kubectl")
        listed = command("unshare", "--net", kubeadm, "config", "images", "list", f"--kubernetes-version={VERSION}").split()
        names = {name.rpartition("/")[2].partition(":")[0]: name for name in listed}
        servers = {"/bin/kube": self.bin / "kube"} | {f"/bin/{server}": "kube" for server in SERVERS}
        self.pause_name = names["pause"]
        self.snapshotter = "native" if command("stat", "-f", "-c", "%T", folder).strip() == "overlayfs" else "overlayfs"
        self.images = (make_image(self.pause_name, {"/pause": self.bin / "pause"}, ["/pause"], into=folder),
                       make_image(" ".join(names[server] for server in SERVERS), servers, env={"PATH": "/bin", **THRIFTY_GO}, into=folder),
                       etcd_image(tool("build-etcd", "3.6"), self.bin / "etcdctl", names["etcd"], into=folder))


class Node(Machine):
    """It runs no daemon until install()."""

    def __init__(self, bed, name, number):
        super().__init__(bed, name, number)
        self.gateway = bed.address(UNUSED_ADDRESS)
        self.kubernetes = self.folder / "etc/kubernetes"
        self.parent_cgroup = Cgroup(f"/usher-kubeadm-{os.getpid()}-{name}")  # Cgroup.make() needs two levels
        self.cgroup = Cgroup(f"{self.parent_cgroup.name}/node")

    def start(self, etcd):
        self.cgroup.make()
        self.wrap = self.cgroup.inside(*self.wrap)
        super().start(etcd)

    def end(self):
        super().end()
        self.parent_cgroup.remove()

    def write(self, path, text):
        """Replaces a file. The node's /etc is a copy of the host's, in which a symbolic link could lead back to the host."""
        (self.folder / path).unlink(missing_ok=True)
        (self.folder / path).write_text(text)

    def isolate(self):
        if os.path.lexists(self.kubernetes):
            shutil.move(self.kubernetes, self.folder / "kubernetes-of-the-host")
        self.write("etc/resolv.conf", "nameserver 127.0.0.1\n")
        self.write("etc/hosts", f"127.0.0.1 localhost\n{self.ip} {self.name}\n")
        self.type_well(ISOLATE.format(folder=self.folder, gateway=self.gateway))
        for name, value in SYSCTLS.items():
            self.type_well(f"file=$(mktemp -p /run); echo {value} >$file; mount --bind $file /proc/sys/{name}")

    def install(self, software):
        self.isolate()
        (self.kubernetes / "manifests").mkdir(parents=True)
        for program in software.programs:
            (self.folder / "bin" / program.name).symlink_to(program)
        flags = " ".join(map(str, config.containerd(software, self)))
        self.write("etc/systemd/system/containerd.service", f"[Service]\nExecStart=containerd {flags}\n")
        self.write("etc/systemd/system/kubelet.service", KUBELET_UNIT.format(cgroup=self.cgroup.name))
        self.type_well("systemctl start containerd; until ctr version; do sleep 0.2; done")
        for image in software.images:
            self.type_well(f"ctr -n k8s.io images import {image}")

    def init(self):
        self.write("home/init.yaml", INIT_CONFIGURATION.format(version=VERSION, ip=self.ip))
        self.type_well(f"kubeadm init --config init.yaml {IGNORE_HOST_CHECKS}")

    def stacked_join_command(self):
        """Uploads the certificates as for stacked etcd. That is also kubeadm's default, but without a file it looks up a version on the internet."""
        key = self.type_well("kubeadm init phase upload-certs --upload-certs --config init.yaml").split()[-1]
        return self.type_well(f"kubeadm token create --print-join-command --certificate-key {key}").splitlines()[-1]

    def join(self, join_command):
        return self.type(f"{join_command} {IGNORE_HOST_CHECKS}")

    def flags_of(self, pod):
        manifest = yaml.safe_load((self.kubernetes / f"manifests/{pod}.yaml").read_text())
        return dict(flag.removeprefix("--").split("=", 1) for flag in manifest["spec"]["containers"][0]["command"][1:])

    def tails(self, lines=15):
        return super().tails(lines) + "\n" + command("sh", "-c", f"tail -n {lines} {self.folder}/log/pods/*/*/*.log | cut -c -400")


class Client(Writer):
    """Creates ConfigMaps continuously, through any API server that answers. It has the credentials of the first node's admin.conf."""

    def __init__(self, nodes):
        super().__init__(lambda: nodes, pause=0.25)
        user = yaml.safe_load((nodes[0].kubernetes / "admin.conf").read_text())["users"][0]["user"]
        credentials = nodes[0].folder / "admin.pem"
        credentials.write_bytes(base64.b64decode(user["client-certificate-data"]) + base64.b64decode(user["client-key-data"]))
        self.tls = ssl.create_default_context(cafile=nodes[0].kubernetes / "pki/ca.crt")
        self.tls.load_cert_chain(credentials)

    def request(self, node, method, path, body=None, timeout=60):
        with contextlib.closing(http.client.HTTPSConnection(node.ip, 6443, context=self.tls, timeout=timeout)) as connection:
            try:
                connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
                reply = connection.getresponse()
                text = reply.read()
            except http.client.HTTPException as error:
                raise OSError(str(error)) from error
        if reply.status not in (200, 201):
            raise RuntimeError(f"{node.name}: {method} {path}: {reply.status} {text}")
        return json.loads(text)

    def put(self, address, key):
        self.request(address, "POST", CONFIG_MAPS, {"metadata": {"name": key}}, timeout=5)

    def lost_writes(self, node):
        acknowledged = set(self.acknowledged)
        return acknowledged - {item["metadata"]["name"] for item in self.request(node, "GET", CONFIG_MAPS)["items"]}

    def kubeadm_config(self, node):
        return yaml.safe_load(self.request(node, "GET", "/api/v1/namespaces/kube-system/configmaps/kubeadm-config")["data"]["ClusterConfiguration"])
