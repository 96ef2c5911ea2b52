apiVersion: v2
name: plain
version: 1.0.0
description: etcd with a static member list, for test_flux.py
