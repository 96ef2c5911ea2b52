"""The step `upgrade` (docs/upgrades.md, "Upgrade etcd-usher and the chart")."""
from lab import usher_image
from bed.releases import programs_of

from .site import CHART, read_yaml

OLD_COMMIT = "cf6b3d6"


def load_old_release(lab, folder):
    """Gives the lab the agent of OLD_COMMIT, under the image name that its chart uses. Returns that chart."""
    programs = programs_of(OLD_COMMIT)
    chart = programs.parents[1] / "charts/etcd"
    image = read_yaml(chart / "values.yaml")["usher"]["image"]
    lab.load_image(usher_image(programs, f"{image['repository']}:{image['tag']}", into=folder))
    return chart


def upgrade(scenario):
    """Upgrades the chart and the agent from OLD_COMMIT. A site that runs the current release is rolled back to that commit first.

    The old agent cannot encrypt, so it runs without backups. They are enabled after the rollout, as docs/encryption.md requires.
    """
    site = scenario.site
    values = {key: value for key, value in site.values.items() if key != "snapshots"}
    if "snapshots" in site.values:
        old_values = known_values(values, read_yaml(scenario.old_chart / "values.yaml"))
        old_values["usher"].pop("image", None)  # `kubectl usher values` pins the current image
        site.roll_out(scenario.old_chart, old_values)
        scenario.check_cluster()
    check_agents(site, scenario.old_chart)

    site.run("kubectl usher snapshot save before-upgrade.db --yes")
    site.roll_out(CHART, values)
    check_agents(site, CHART)
    site.values["snapshots"] = scenario.backups.values()
    site.roll_out()


def known_values(values, defaults):
    """Omits the values that a chart with these defaults does not have. An empty default, as for `resources`, accepts any content."""
    if not isinstance(defaults, dict) or not defaults:
        return values
    return {key: known_values(value, defaults[key]) for key, value in values.items() if key in defaults}


def check_agents(site, chart):
    version = read_yaml(chart / "values.yaml")["usher"]["image"]["tag"]
    for pod in site.pods():
        reported = site.kubectl("exec", pod, "-c", "usher", "--", "etcd-usher", "version")
        assert version in reported, f"{pod} runs {reported.strip()}, not {version}"
