package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// Server names one of the two programs under test.
type Server string

const (
	Etcd   Server = "etcd"
	Kvorum Server = "Kvorum"
)

// A TrialSpec asks for a trial: one case on one server.
type TrialSpec struct {
	Case     Case
	Server   Server
	Launcher string // Kvorum's
	EtcdDir  string // contains etcd and etcdctl
	Dir      string // receives the logs
}

func (s TrialSpec) dataDir() string { return filepath.Join(s.Dir, "data") }

// setupTimeout applies to the steps before and after the workloads, such as starting a member or connecting a client.
const setupTimeout Seconds = 60

type trial struct {
	Case
	*recorder
	spec TrialSpec
	// ctx ends when the trial is aborted.
	ctx   context.Context
	abort context.CancelCauseFunc

	network     *network
	disk        disk
	certificate certificate // the zero value without TLS
	members     []*member   // has room for one that joins
	operator    *client
	clients     []*client
	noise       string // incompressible, so that no server gains from compression
}

// runTrial must run in a sandbox, because it leaves its processes and connections to the kernel. It returns an error if the
// case could not be set up, or if a member has exited.
func runTrial(spec TrialSpec) (Result, error) {
	noise := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	t := &trial{Case: spec.Case, recorder: newRecorder(), spec: spec, members: make([]*member, spec.Case.Members+1), noise: string(noise)}
	t.ctx, t.abort = context.WithCancelCause(context.Background())
	if err := t.startCluster(); err != nil {
		return Result{}, err
	}
	jobs, err := t.prepare()
	if err != nil {
		return Result{}, err
	}

	t.network.limited.Store(true)
	start, cpuAtStart := time.Now(), t.cpuTime()
	if t.Stall > 0 {
		time.AfterFunc(t.StallAt.duration(), func() { t.disk.stall(t.Stall.duration()) })
	}
	parallel(len(jobs), func(i int) { jobs[i].run(start) })
	elapsed := secondsSince(start)
	t.note("%.1f s of CPU", t.cpuTime()-cpuAtStart)
	parallel(len(jobs), func(i int) {
		if jobs[i].check != nil {
			jobs[i].check()
		}
	})

	if t.Stall > 0 && t.disk.syncs.Load() == 0 {
		t.fault("disk", errors.New("no sync was intercepted, so the stall had no effect"))
	}
	result := t.snapshot()
	result.Elapsed, result.PeakMemoryMiB = elapsed, t.members[0].peakMemoryMiB()
	t.saveMetrics()
	return result, context.Cause(t.ctx)
}

func (t *trial) startCluster() (err error) {
	if t.network, err = newNetwork(t.ClientLink, t.PeerLink, len(t.members)); err != nil {
		return err
	}
	if t.TLS {
		if t.certificate, err = newCertificate(t.spec.dataDir(), len(t.members)); err != nil {
			return err
		}
	}
	for i := range t.Members {
		if err := t.startMember(i, t.initialCluster(0, t.Members-1)); err != nil {
			return err
		}
	}
	for i := range t.Members {
		operator, err := t.newOperator(i)
		if err != nil {
			return err
		}
		if i == 0 {
			t.operator = operator
		}
		if err := t.retry(func(ctx context.Context) error { return operator.checkHealth(ctx) }); err != nil {
			return fmt.Errorf("waiting for m%d: %w", i, err)
		}
		if t.Warm {
			if err := t.warmUp(operator); err != nil {
				return fmt.Errorf("warming up m%d: %w", i, err)
			}
		}
	}
	return nil
}

// newOperator returns a client that bypasses the links, and whose traffic is not recorded.
func (t *trial) newOperator(member int) (*client, error) {
	return t.newClient(member, operatorAddress, newRecorder())
}

func (c *client) checkHealth(ctx context.Context) error {
	_, err := c.request(ctx, http.MethodGet, "/health", nil)
	return err
}

// warmUp makes a member load and compile the code for writes and reads.
func (t *trial) warmUp(operator *client) error {
	return t.retryEach(600/t.Members, func(ctx context.Context, i int) error {
		key := fmt.Sprintf("/warm-up/%d", i%10)
		_, putErr := operator.Put(ctx, key, t.value(100))
		_, getErr := operator.Get(ctx, key)
		return errors.Join(putErr, getErr)
	})
}

// prepare fills the store, connects the clients, and returns a job for each workload.
func (t *trial) prepare() ([]job, error) {
	groups := make([]*group, len(t.Workloads))
	for i, w := range t.Workloads {
		groups[i] = &group{t, w, fmt.Sprintf("/%d-%s/", i, w.Kind)}
		if drivers[w.Kind].preloads {
			if err := groups[i].preload(); err != nil {
				return nil, fmt.Errorf("filling the store: %w", err)
			}
		}
	}
	if !t.has(Crowd) {
		if err := t.connectClients(); err != nil {
			return nil, err
		}
	}
	jobs, errs := make([]job, len(groups)), make([]error, len(groups))
	// A member that is stopped or added must not disturb the clients' first calls, so those workloads go first.
	for _, catchesUp := range []bool{true, false} {
		for i, g := range groups {
			if g.Kind.catchesUp() == catchesUp {
				jobs[i], errs[i] = drivers[g.Kind].prepare(g)
			}
		}
	}
	return jobs, errors.Join(errs...)
}

// newTestClient returns client i. The clients are spread over the members that stay up.
func (t *trial) newTestClient(i int) (*client, error) {
	members, address := t.Members, clientAddress(i)
	if t.has(Snapshot) {
		members--
	}
	if t.SharedAddress {
		address = clientAddress(0)
	}
	return t.newClient(i%members, address, t.recorder)
}

func (t *trial) connectClients() error {
	for i := range t.clientCount() {
		c, err := t.newTestClient(i)
		if err != nil {
			return err
		}
		t.clients = append(t.clients, c)
	}
	concurrency := len(t.clients)
	if t.Warm {
		concurrency = 32
	}
	limitedParallel(len(t.clients), concurrency, func(i int) {
		t.call(t.ctx, "connect", setupTimeout, func(ctx context.Context) error {
			_, err := t.clients[i].Get(ctx, "/none")
			return err
		})
	})
	return nil
}

// saveMetrics keeps the first member's metrics beside its log, if it responds.
func (t *trial) saveMetrics() {
	ctx, cancel := context.WithTimeout(t.ctx, 5*time.Second)
	defer cancel()
	if metrics, err := t.operator.request(ctx, http.MethodGet, "/metrics", nil); err == nil {
		_ = os.WriteFile(filepath.Join(t.spec.Dir, "m0.metrics"), metrics, 0o644)
	}
}

// value returns a value that is unlike most others.
func (t *trial) value(bytes int) string {
	offset := rand.IntN(len(t.noise) - bytes)
	return t.noise[offset : offset+bytes]
}

// retry repeats a step of the setup until it succeeds, for at most setupTimeout.
func (t *trial) retry(step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(t.ctx, setupTimeout.duration())
	defer cancel()
	return errors.Join(poll(ctx, step), context.Cause(t.ctx))
}

// retryEach retries the steps 0 to n-1, several at a time. It stops at the first one that fails for good.
func (t *trial) retryEach(n int, step func(context.Context, int) error) error {
	var failure atomic.Pointer[error]
	limitedParallel(n, 64, func(i int) {
		if failure.Load() == nil {
			if err := t.retry(func(ctx context.Context) error { return step(ctx, i) }); err != nil {
				failure.Store(&err)
			}
		}
	})
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}

// poll calls f until it succeeds. If the context ends first, it returns the last error.
func poll(ctx context.Context, f func(context.Context) error) error {
	for {
		err := f(ctx)
		if err == nil || !sleep(ctx, 200*time.Millisecond) {
			return err
		}
	}
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// parallel calls f with 0 to n-1, all at once, and waits for the calls.
func parallel(n int, f func(int)) { limitedParallel(n, n, f) }

// limitedParallel is like parallel, but starts the calls in order, and at most limit at a time.
func limitedParallel(n, limit int, f func(int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(n, limit) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				f(i)
			}
		})
	}
	workers.Wait()
}
