"""Kubernetes on one machine, for containers.py: etcd, the API server and the StatefulSet controller, on loopback.

There is no kubelet. `Cluster.sync` gives each Pod to `podman kube play`, and adds what that command lacks: fsGroup, the
names of headless Services, HTTP probes, and the Pod's status.
"""
import http.client
import json
import os
import secrets
import subprocess


def run(*words, check=True, input="", **options):
    done = subprocess.run(words, capture_output=True, text=True, input=input, timeout=300, **options)
    assert done.returncode == 0 or not check, f"{words}: {done.stdout}{done.stderr}"
    return done.stdout


def logs():
    return run("sh", "-c", "podman ps -a; podman ps -aq | xargs -rn1 podman logs --names --tail 15 2>&1", check=False)


def spawn(log, *words):
    with open(log, "wb") as out:
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=log.parent)


def stop(process):
    process.kill()
    process.wait()


def answers(address, port, path):
    connection = http.client.HTTPConnection(address, port, timeout=10)
    try:
        connection.request("GET", path)
        return connection.getresponse().status == 200
    except OSError:
        return False
    finally:
        connection.close()


class Cluster:
    def __init__(self, folder, namespace):
        self.folder, self.namespace = folder, namespace
        self.pods = {}  # name: the Pod that podman runs
        self.objects = {}  # (kind, name): the object at the last sync
        self.has_namespace = False
        token = secrets.token_hex(16)
        (folder / "tokens").write_text(f"{token},test,1,system:masters\n")
        run("openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", folder / "accounts.key")
        os.environ["KUBECONFIG"] = str(folder / "kubeconfig")
        (folder / "kubeconfig").write_text(json.dumps({
            "current-context": "test", "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test",
                          "cluster": {"server": "https://127.0.0.1:6443", "certificate-authority": "apiserver.crt"}}]}))
        self.processes = []
        self.spawn("etcd", "--data-dir=etcd")
        self.spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=.", "--bind-address=127.0.0.1",
                   "--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", "--token-auth-file=tokens",
                   "--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer=test",
                   "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key")

    def spawn(self, *words):
        self.processes.append(spawn(self.folder / f"{len(self.processes)}.log", *words))

    def close(self):
        for process in self.processes:
            stop(process)

    def kubectl(self, *words, **options):
        return run("kubectl", "--namespace", self.namespace, *words, **options)

    def is_ready(self):
        return self.kubectl("get", "--raw", "/readyz", check=False) == "ok"

    def create_namespace(self):
        self.spawn("kube-controller-manager", "--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0",
                   "--controllers=statefulset,serviceaccount")
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")
        run("podman", "network", "create", "--ignore", "pods")
        self.has_namespace = True

    def find(self, kind):
        return [found for (its_kind, _), found in self.objects.items() if its_kind == kind]

    def is_rolled_out(self):
        return all(s["status"].get("observedGeneration") == s["metadata"]["generation"] and
                   s["status"].get("updatedReplicas") == s["status"].get("readyReplicas") == s["spec"]["replicas"]
                   for s in self.find("StatefulSet")) and all(map(self.is_pod_ready, self.find("Pod")))

    @staticmethod
    def is_pod_ready(pod):
        return pod["status"]["phase"] == "Running"

    def sync(self):
        if not self.has_namespace:
            return
        found = json.loads(self.kubectl("get", "statefulsets,pods,services,configmaps,secrets", "-o", "json"))["items"]
        self.objects = {(o["kind"], o["metadata"]["name"]): o for o in found}
        uids = [pod["metadata"]["uid"] for pod in self.find("Pod")]
        for name in [name for name, pod in self.pods.items() if pod["metadata"]["uid"] not in uids]:
            self.remove(name)
        for pod in self.find("Pod"):
            if pod["metadata"]["name"] not in self.pods:
                self.play(pod)
            elif not self.is_pod_ready(pod):
                self.advance(pod)

    def remove(self, name):
        del self.pods[name]
        run("podman", "stop", "--filter", f"name=^{name}-")
        run("podman", "pod", "rm", "--force", name)

    def play(self, pod):
        """podman shares volumes of the same name between pods, so all but claims get names of their own."""
        name, uid, spec = pod["metadata"]["name"], pod["metadata"]["uid"], pod["spec"]
        documents = [pod]
        for volume in spec["volumes"]:
            for key, kind, field in (("secret", "Secret", "secretName"), ("configMap", "ConfigMap", "name")):
                if key in volume:
                    if not (source := self.objects.get((kind, volume[key][field]))):
                        return
                    volume[key][field] = f"{uid}-{volume['name']}"
                    documents.insert(0, {**source, "metadata": {"name": volume[key][field]}})
            if volume.pop("emptyDir", None) is not None:
                volume["persistentVolumeClaim"] = {"claimName": f"{uid}-{volume['name']}"}
        aliases = [f"alias={s['metadata']['name']}.{self.namespace}.svc" for s in self.find("Service")
                   if s["spec"]["selector"].items() <= pod["metadata"]["labels"].items() and
                   s["spec"].get("publishNotReadyAddresses")]
        run("podman", "kube", "play", "--start=false", "--network", f"pods:{','.join(aliases)}".rstrip(":"), "-",
            input="\n---\n".join(map(json.dumps, documents)))
        for mount in json.loads(run("podman", "inspect", f"{name}-{spec['containers'][0]['name']}"))[0]["Mounts"]:
            run("sh", "-ec", 'chgrp -R $1 "$0"; chmod -R $2 "$0"; find "$0" -type d -exec chmod g+s {} +',
                mount["Source"], str(spec["securityContext"]["fsGroup"]), "g+rwX" if mount["RW"] else "g+rX")
        self.pods[name] = pod

    def advance(self, pod):
        """Starts the next container, or probes the last. `podman pod start` would lock the pod until its admission."""
        name, container = pod["metadata"]["name"], pod["spec"]["containers"][0]
        names = [f"{name}-{c['name']}" for c in [*pod["spec"].get("initContainers", []), container]]
        for found in json.loads(run("podman", "inspect", *names)):
            assert not found["State"]["ExitCode"] and not found["RestartCount"], logs()
            if found["State"]["Status"] == "created":
                run("podman", "start", found["Id"])
            if found["State"]["Status"] != "exited":
                break
        if found["Name"] != names[-1] or not found["State"]["Running"]:
            return
        address = found["NetworkSettings"]["Networks"]["pods"]["IPAddress"]
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        probes = [container[kind + "Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
        if all(answers(address, ports[probe["port"]], probe["path"]) for probe in probes):
            status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
            self.kubectl("patch", "pod", name, "--subresource=status", "--patch", json.dumps({"status": status}))
