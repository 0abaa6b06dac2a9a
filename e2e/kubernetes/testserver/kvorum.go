// Package testserver is added to Kubernetes' package of that name, whose RunEtcd then calls startKvorum.
package testserver

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
)

const startTimeout = time.Minute

// startKvorum runs a member until the test ends, and returns its endpoints once it is ready. The member logs to the test's output.
func startKvorum(t T, cfg *embed.Config) []string {
	member := exec.Command(os.Getenv("KVORUM"), arguments(cfg)...)
	member.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a test that times out runs no cleanup
	log, err := member.StderrPipe()
	if err == nil {
		err = member.Start()
	}
	if err != nil {
		t.Fatal(err)
	}

	ready, exited := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(exited)
		for lines := bufio.NewScanner(log); lines.Scan(); {
			t.Logf("%s", lines.Text())
			if strings.Contains(lines.Text(), "ready to serve client requests") {
				close(ready)
			}
		}
		member.Wait()
	}()
	t.Cleanup(func() {
		if member.Process.Kill() != nil {
			t.Error("Kvorum exited before the test ended")
		}
		<-exited
	})

	select {
	case <-ready:
		t.Logf("started Kvorum for %s", t.Name())
	case <-exited:
		t.FailNow()
	case <-time.After(startTimeout):
		t.Fatal("Kvorum was not ready after", startTimeout)
	}
	endpoints := []string{cfg.AdvertiseClientUrls[0].String()}
	if cfg.ClientTLSInfo.Empty() {
		warmUp(t, endpoints)
	}
	return endpoints
}

// warmUp sends a write that changes nothing. TestCompact allows 100 ms for a request, which is too little for a JVM's first.
func warmUp(t T, endpoints []string) {
	client, err := clientv3.NewFromURLs(endpoints)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	exists := clientv3.Compare(clientv3.Version("absent"), ">", 0)
	if _, err := client.Txn(ctx).If(exists).Then(clientv3.OpPut("absent", "")).Else(clientv3.OpDelete("absent")).Commit(); err != nil {
		t.Fatal(err)
	}
}

// arguments translates the settings that the tests change.
func arguments(cfg *embed.Config) []string {
	return []string{
		"server",
		"--data-dir=" + cfg.Dir,
		"--listen-client-urls=" + cfg.ListenClientUrls[0].String(),
		"--advertise-client-urls=" + cfg.AdvertiseClientUrls[0].String(),
		"--listen-peer-urls=" + cfg.ListenPeerUrls[0].String(),
		"--initial-advertise-peer-urls=" + cfg.AdvertisePeerUrls[0].String(),
		"--initial-cluster=" + cfg.InitialCluster,
		"--cert-file=" + cfg.ClientTLSInfo.CertFile,
		"--key-file=" + cfg.ClientTLSInfo.KeyFile,
		"--trusted-ca-file=" + cfg.ClientTLSInfo.TrustedCAFile,
		"--unsafe-no-fsync=" + strconv.FormatBool(cfg.UnsafeNoFsync),
		"--watch-progress-notify-interval=" + cfg.WatchProgressNotifyInterval.String(),
	}
}
