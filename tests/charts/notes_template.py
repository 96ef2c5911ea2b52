"""A template that renders the chart's NOTES.txt as an object, because `helm template` omits the notes."""
import re

NOTES = """{{- define "test.notes" }}%s{{ end }}
apiVersion: v1
kind: Notes
metadata: {name: notes}
text: {{ include "test.notes" . | toJson }}
"""


def unwrapped(notes):
    """Joins the lines of each paragraph, so that a search does not depend on where they break. Commands stay on their own lines."""
    return re.sub(r"(?m)^([^ \n].*)\n(?=[^ \n])(?!WARNING)", r"\1 ", notes)
