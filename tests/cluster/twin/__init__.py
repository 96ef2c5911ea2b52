"""The parts of test_twin.py.

kubelet.py      runs the containers of three pods, with or without the agent
cluster.py      one of the two clusters: its network, Secrets, settings and users
application.py  the clients, which record when they were served
comparison.py   what "no worse off" means
kind.py         how to write a disturbance; they are in credentials.py, connectivity.py, resources.py and control_plane.py
"""
