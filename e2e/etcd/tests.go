// Package etcd contains no code. Its go.mod names the release of etcd with which Kvorum is compared. The imports
// below make Go keep the modules that etcd's own tests need.
package etcd

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/framework"
	_ "go.etcd.io/etcd/tests/v3/robustness/report"
)
