# Merges the values for `kubectl usher values --values`. Helm supplies the YAML parser, and never installs this chart.
apiVersion: v2
name: migrate
version: 0.0.0
