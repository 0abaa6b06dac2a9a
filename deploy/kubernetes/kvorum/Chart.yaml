apiVersion: v2
name: kvorum
description: A coordination service with the etcd v3 API
version: 0.1.0
appVersion: 0.1.0
