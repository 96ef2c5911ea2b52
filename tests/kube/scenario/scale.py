"""The step `scale` (docs/scaling.md)."""


def scale(scenario):
    """From three members to five, and back. The two volumes remain, so a later scale-up finds the data of removed members."""
    walk = scenario.site.walk("docs/scaling.md")
    walk.run("Scale up or down / Scale up")
    scenario.check_cluster(5)
    walk.run("Scale up or down / Scale down")
