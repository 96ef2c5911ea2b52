# An etcd chart that knows nothing about the agent, for test_guide_inject.py. Its Secrets are those of production.py.
apiVersion: v2
name: other
version: 1.0.0
