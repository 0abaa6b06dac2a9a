// Package etcd contains no code. Its go.mod pins the reference etcd release. The imports below make Go retain the modules that
// etcd's own tests need.
package etcd

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/framework"
	_ "go.etcd.io/etcd/tests/v3/robustness/report"
)
