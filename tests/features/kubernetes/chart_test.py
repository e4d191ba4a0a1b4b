# SPDX-License-Identifier: Apache-2.0
"""Lints and renders the Helm chart, and checks the workflows. It needs no cluster."""
import json
import re
import shutil
import subprocess

import pytest
import yaml

from cairn_process import CACHE, CAIRND, ROOT, run
from kubernetes_cluster import CHART
from needs import skip
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.with_clients, pytest.mark.staged]
SECURED = {"tls": {"enabled": True, "issuerRef": {"name": "internal"}}, "auth": {"enabled": True, "existingSecret": "passwords"}}
EVERYTHING = SECURED | {
    "controllers": {"dedicated": True}, "rackFromNodeLabel": "zone", "userId": None, "clusterDomain": "example",
    "image": {"digest": "sha256:" + "0" * 64, "pullSecrets": ["pull"]}, "tolerations": [{"operator": "Exists"}],
    "external": {"type": "TLSRoute", "host": "kafka-{id}.example.com", "port": 443, "parentRefs": [{"name": "gateway"}]},
    "monitoring": {"serviceMonitor": True, "rules": True, "dashboard": True, "tokenSecret": "scrape", "labels": {"release": "prometheus"}},
    "tieredStorage": {"url": "s3://bucket/prefix", "secret": "aws", "serviceAccountAnnotations": {"role": "brokers"}},
    "backup": {"url": "s3://bucket/backup", "secret": "aws-backup", "options": ["--exclude", "scratch-*"]},
    "topics": [{"name": "t"}], "users": [{"name": "a: $(b)", "secret": "a"}],
    "acls": [{"principal": "a", "operations": ["Read"], "topic": "*"}]}
REJECTED = [({"replica": 5}, "replica"), ({"replicas": "many"}, "replicas"), ({"replicas": 2}, "replicas"),
            ({"storage": {"size": "20GB"}}, "size"), ({"tls": {"enable": True}}, "enable"),
            ({"tls": {"enabled": True}}, "tls.existingSecret"),
            ({"tls": {"existingSecret": "tls"}}, "tls.enabled"), ({"auth": SECURED["auth"]}, "tls.enabled"),
            ({"acls": EVERYTHING["acls"]}, "auth.enabled"), (SECURED | {"acls": [{"principal": "a", "operations": ["Read"]}]}, "acls[0]"),
            ({"config": {"listeners": "A://:1"}}, "config.listeners"), ({"external": {"type": "Ingress"}}, "type"),
            ({"config": {"cairn.http.metrics.token": "t"}, "monitoring": {"serviceMonitor": True}}, "monitoring.tokenSecret"),
            ({"external": {"type": "LoadBalancer", "host": "one.example"}}, "{id}"),
            ({"external": {"type": "NodePort", "hosts": ["a"]}}, "external.hosts")]


def program(name):
    return shutil.which(name) or shutil.which(CACHE / "chart-tools/bin" / name) or skip(f"no {name}: install it, or micromamba")


def helm(*words, values):
    return subprocess.run([program("helm"), *words, "--values", "-"], input=json.dumps(values), capture_output=True, text=True,
                          timeout=WAIT_SECONDS)


def render(values=None, name="cairn", chart=CHART):
    """{(kind, name): object}"""
    done = helm("template", name, chart, values=values or {})
    assert done.returncode == 0, done.stderr
    objects = [one for one in yaml.safe_load_all(done.stdout) if one]
    found = {(one["kind"], one["metadata"]["name"]): one for one in objects}
    assert len(found) == len(objects)
    return found


@pytest.mark.parametrize("values", [{}, EVERYTHING], ids=["defaults", "everything"])
def test_the_chart_passes_the_lint_and_renders_the_same_twice(values):
    done = helm("lint", "--strict", CHART, values=values)
    assert done.returncode == 0, done.stdout
    assert render(values) == render(values)
    assert not render(values).keys() & render(values, "other").keys()
    for template in (CHART / "templates").iterdir():
        assert not re.search(r"\b(lookup|rand[A-Z]\w*|uuidv4|now)\b|\.Release\.(Is|Revision)", template.read_text()), template


@pytest.mark.parametrize("values, name", REJECTED)
def test_a_wrong_value_is_rejected_by_name(values, name):
    done = helm("template", "cairn", CHART, values=values)
    assert done.returncode != 0 and name in done.stderr, done.stderr


def test_a_backup_is_one_pod_with_an_account_of_its_own():
    assert ("Deployment", "cairn-backup") not in render()
    objects = render(EVERYTHING)
    deployment = objects["Deployment", "cairn-backup"]["spec"]
    pod = deployment["template"]["spec"]
    assert (deployment["replicas"], deployment["strategy"]["type"], pod["serviceAccountName"]) == (1, "Recreate", "cairn-backup")
    assert pod["containers"][0]["args"] == ["s3://bucket/backup", "--exclude", "scratch-*"]
    assert pod["containers"][0]["envFrom"] == [{"secretRef": {"name": "aws-backup"}}]
    assert "backup.sh" in objects["ConfigMap", "cairn"]["data"]


def test_the_defaults_need_no_crd_and_no_cluster_wide_permission():
    assert {kind for kind, _ in render()} == {"ConfigMap", "Job", "NetworkPolicy", "PodDisruptionBudget", "Role", "RoleBinding", "Service",
                                              "ServiceAccount", "StatefulSet"}


def test_scaling_changes_no_pod_and_an_upgrade_no_claim():
    def spec(**values):
        return render(values)["StatefulSet", "cairn"]["spec"]
    assert spec(replicas=1)["template"] == spec(replicas=3)["template"] == spec(replicas=5)["template"]
    assert spec()["template"] != spec(config={"num.partitions": 2})["template"]
    assert spec()["volumeClaimTemplates"] == spec(image={"tag": "next"}, podLabels={"a": "b"})["volumeClaimTemplates"]


def test_cairnd_reads_the_configuration(folder):
    config = {"log.retention.bytes": 10_737_418_240, "log.flush.interval.messages": "9223372036854775807",
              "auto.create.topics.enable": False}
    (folder / "cairn.yaml").write_text(render({"config": config})["ConfigMap", "cairn"]["data"]["cairn.yaml"])
    printed = run(CAIRND, "--config", folder / "cairn.yaml", "--print-config", "--override", "node.id=3", "--override",
                  "process.roles=broker,controller", "--override", "listeners=CLIENT://:9092,INTERNAL://:9091,CONTROLLER://:9093")
    for key, value in (config | {"process.roles": "broker"}).items():
        assert f"\n{key} = {str(value).lower()} " in printed


def test_only_brokers_get_the_credentials_of_the_store():
    objects = render(EVERYTHING)
    sources = {name: one["spec"]["template"]["spec"]["containers"][0].get("envFrom")
               for (kind, name), one in objects.items() if kind == "StatefulSet"}
    assert sources == {"cairn": [{"secretRef": {"name": "aws"}}], "cairn-controller": None}
    assert objects["ServiceAccount", "cairn"]["metadata"]["annotations"] == {"role": "brokers"}
    assert yaml.safe_load(objects["ConfigMap", "cairn"]["data"]["cairn.yaml"])["cairn.remote.storage.url"] == "s3://bucket/prefix"


def test_the_certificate_covers_every_name_and_each_pod_is_scraped_once():
    objects = render(EVERYTHING)
    names = set(objects["Certificate", "cairn"]["spec"]["dnsNames"])
    routes = {one["spec"]["hostnames"][0] for (kind, _), one in objects.items() if kind == "TLSRoute"}
    assert routes == {f"kafka-{id_}.example.com" for id_ in (0, 1, 2, "bootstrap")}
    assert names >= routes | {f"{pool}-{index}.default.svc.example" for pool in ("cairn", "cairn-controller") for index in range(3)}
    monitor = objects["ServiceMonitor", "cairn"]
    scraped = [one for (kind, _), one in objects.items()
               if kind == "Service" and monitor["spec"]["selector"]["matchLabels"].items() <= one["metadata"]["labels"].items()]
    assert [one["spec"]["publishNotReadyAddresses"] for one in scraped] == [True]
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    assert monitor["spec"]["endpoints"][0]["authorization"] == {"credentials": {"name": "scrape", "key": "token"}}
    assert "runAsUser" not in objects["StatefulSet", "cairn"]["spec"]["template"]["spec"]["securityContext"]


def test_the_chart_has_the_version_and_the_monitoring_files_of_the_source_tree():
    version = re.search(r"project\(cairn VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    chart, objects = yaml.safe_load((CHART / "Chart.yaml").read_text()), render(EVERYTHING)
    assert chart["version"] == chart["appVersion"] == version
    source, remedy = ROOT / "config/monitoring", f"copy config/monitoring to {CHART}"
    assert objects["PrometheusRule", "cairn"]["spec"] == yaml.safe_load((source / "prometheus-alerts.yaml").read_text()), remedy
    assert objects["ConfigMap", "cairn-dashboard"]["data"]["cairn.json"] == (source / "grafana-dashboard.json").read_text(), remedy


def test_the_chart_works_as_a_subchart(folder):
    (folder / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
    shutil.copytree(CHART, folder / "charts/cairn")
    assert render({"global": {"a": 1}, "cairn": {"replicas": 5}}, "shop", folder)["StatefulSet", "shop-cairn"]["spec"]["replicas"] == 5


def test_the_scripts_of_the_chart_pass_shellcheck():
    run(program("shellcheck"), "--external-sources", "--exclude", "SC2016", *(CHART / "scripts").iterdir(), cwd=CHART / "scripts")


def test_the_workflows_pass_actionlint():
    run(program("actionlint"), "-shellcheck", program("shellcheck"), *(ROOT / ".github/workflows").iterdir())
