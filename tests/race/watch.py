"""Follows the API server, so that the race needs no polls of it, and records when each change arrived."""
import contextlib
import http.client
import json
import threading
import time

PATHS = {"pod": "/api/v1/pods", "event": "/api/v1/events", "endpoints": "/apis/discovery.k8s.io/v1/endpointslices"}


def is_ready(pod):
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in pod["status"].get("conditions", []))


def facts_of(kind, item):
    if kind == "pod":
        return {"scheduled": item["spec"].get("nodeName"), "has an address": item["status"].get("podIP"), "Ready": is_ready(item),
                "deletion requested": "deletionTimestamp" in item["metadata"]}
    if kind == "event":
        return {"about": item["involvedObject"].get("name"), "type": item.get("type"), "reason": item.get("reason"), "message": item.get("message")}
    return {endpoint.get("targetRef", {}).get("name", endpoint["addresses"][0]): [name for name, holds in endpoint["conditions"].items() if holds]
            for endpoint in item.get("endpoints") or []}


class Watch:
    def __init__(self, lab, path):
        self.lab, self.path, self.pods, self.lock = lab, path, {}, threading.Lock()
        for kind in PATHS:
            threading.Thread(target=self.follow, args=(kind,), daemon=True).start()

    def follow(self, kind):
        connection = http.client.HTTPSConnection(self.lab.addresses.control, 6443, context=self.lab.admin)
        with contextlib.suppress(OSError, http.client.HTTPException):  # the lab goes down
            connection.request("GET", f"{PATHS[kind]}?watch=1&timeoutSeconds=86400")
            for line in connection.getresponse():
                self.record(time.time(), kind, json.loads(line))

    def record(self, at, kind, change):
        item, metadata, is_gone = change["object"], change["object"]["metadata"], change["type"] == "DELETED"
        record = {"at": at, "kind": kind, "gone": is_gone, **{key: metadata[key] for key in ("namespace", "name", "uid")}, "facts": facts_of(kind, item)}
        with self.lock, open(self.path, "a", encoding="utf-8") as file:
            file.write(json.dumps(record) + "\n")
            if kind == "pod":
                self.pods[metadata["uid"]] = item
                if is_gone:
                    del self.pods[metadata["uid"]]

    def pods_in(self, namespace):
        with self.lock:
            return {pod["metadata"]["name"]: pod for pod in self.pods.values() if pod["metadata"]["namespace"] == namespace}
