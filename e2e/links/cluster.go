package main

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
)

// A member is a server process.
type member struct {
	process  *os.Process
	stopping atomic.Bool
	exited   chan struct{}
}

func (t *trial) url(member int, port uint16) string {
	scheme := "http"
	if t.TLS {
		scheme = "https"
	}
	return scheme + "://" + netip.AddrPortFrom(memberAddress(member), port).String()
}

func (t *trial) clientURL(member int) string { return t.url(member, 2379) }
func (t *trial) peerURL(member int) string   { return t.url(member, 2380) }

// initialCluster returns the flag for a cluster of the members from first to last.
func (t *trial) initialCluster(first, last int) string {
	var peers []string
	for i := first; i <= last; i++ {
		peers = append(peers, fmt.Sprintf("m%d=%s", i, t.peerURL(i)))
	}
	return "--initial-cluster=" + strings.Join(peers, ",")
}

// flags returns the flags of member i, which are the same for both servers.
func (t *trial) flags(i int) []string {
	// etcd's tuning guide asks for ten round trips. etcd's leader also sends no heartbeats while it waits for its disk.
	electionTimeout := max(1, 10*t.PeerLink.RTT)
	if t.Members > 1 {
		electionTimeout = max(electionTimeout, 1.5*t.Stall)
	}
	heartbeatMillis := electionTimeout.duration().Milliseconds() / 10
	flags := []string{
		fmt.Sprintf("--name=m%d", i),
		fmt.Sprintf("--data-dir=%s/m%d", t.spec.dataDir(), i),
		"--listen-client-urls=" + t.clientURL(i), "--advertise-client-urls=" + t.clientURL(i),
		"--listen-peer-urls=" + t.peerURL(i), "--initial-advertise-peer-urls=" + t.peerURL(i),
		fmt.Sprintf("--heartbeat-interval=%d", heartbeatMillis), fmt.Sprintf("--election-timeout=%d", 10*heartbeatMillis),
	}
	if t.TLS {
		flags = append(flags, "--cert-file="+t.certificate.file, "--key-file="+t.certificate.keyFile,
			"--peer-cert-file="+t.certificate.file, "--peer-key-file="+t.certificate.keyFile, "--peer-trusted-ca-file="+t.certificate.file)
	}
	if t.has(Snapshot) {
		flags = append(flags, fmt.Sprintf("--snapshot-count=%d", retainedEntries), fmt.Sprintf("--snapshot-catchup-entries=%d", retainedEntries))
	}
	return flags
}

// startMember starts member i without waiting for it. It is a fault if the member exits on its own.
func (t *trial) startMember(i int, extraFlags ...string) error {
	command := exec.Command(filepath.Join(t.spec.EtcdDir, "etcd"))
	if t.spec.Server == Kvorum {
		command = exec.Command(t.spec.Launcher, "server")
	}
	command.Args = append(append(command.Args, t.flags(i)...), extraFlags...)
	log, err := os.OpenFile(filepath.Join(t.spec.Dir, fmt.Sprintf("m%d.log", i)), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	err = t.network.members[i].enter(func() error {
		if t.Stall > 0 {
			if err := t.disk.attachThread(); err != nil {
				return err
			}
		}
		return command.Start()
	})
	if err != nil {
		return fmt.Errorf("starting m%d: %w", i, err)
	}
	m := &member{process: command.Process, exited: make(chan struct{})}
	t.members[i] = m
	go func() {
		err := command.Wait()
		if !m.stopping.Load() {
			t.abort(fmt.Errorf("m%d has exited: %v", i, err))
		}
		close(m.exited)
	}()
	return nil
}

// stop shuts the member down gracefully, so that a leader transfers its leadership first.
func (m *member) stop(ctx context.Context) error {
	m.stopping.Store(true)
	if err := m.process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-m.exited:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("stopping a member: %w", context.Cause(ctx))
	}
}

// peakMemoryMiB returns the largest resident set that the process has had, or 0 if it has exited.
func (m *member) peakMemoryMiB() int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.process.Pid))
	_, value, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	_, _ = fmt.Sscan(value, &kib)
	return kib >> 10
}

// cpuTime returns the CPU time of the running members. It helps to tell an overloaded machine from a fault of the server.
func (t *trial) cpuTime() Seconds {
	const ticksPerSecond = 100
	ticks := 0
	for _, m := range t.members {
		if m == nil {
			continue
		}
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.process.Pid))
		if fields := strings.Fields(string(stat)); len(fields) > 14 {
			user, _ := strconv.Atoi(fields[13])
			system, _ := strconv.Atoi(fields[14])
			ticks += user + system
		}
	}
	return Seconds(ticks) / ticksPerSecond
}
