apiVersion: v2
name: kvorum
description: A coordination service with the etcd v3 API
version: 0.1.0
appVersion: 0.1.0
# Older versions retain a removed member's volume, whose stale data would prevent it from rejoining.
kubeVersion: ">=1.27.0-0"
