from publishing import ROOT, run, tool


def test_the_workflows_pass_actionlint():
    run(tool("actionlint"), *sorted(ROOT.glob(".github/workflows/*.yaml")))
