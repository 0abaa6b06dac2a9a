// Package kubernetes contains no code. Its go.mod pins the Kubernetes release. The imports below make Go retain the modules that
// the storage tests need.
package kubernetes

import (
	_ "k8s.io/apiserver/pkg/storage/cacher"
	_ "k8s.io/apiserver/pkg/storage/etcd3"
	_ "k8s.io/apiserver/pkg/storage/etcd3/testing"
	_ "k8s.io/apiserver/pkg/storage/storagebackend/factory"
)
