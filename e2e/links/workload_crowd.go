package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"
)

// probeTimeout is etcdctl's default for a command.
const probeTimeout Seconds = 5

// prepareCrowd connects more clients than the member may have room for. They arrive during the first third of the timeout, and
// keep trying until its end. The member may refuse up to half of them, but it must keep each one that it has served, whether that
// client is idle or watches. After two thirds of the time, probes and operators must still get in.
func (g *group) prepareCrowd() (job, error) {
	var admitted atomic.Int64
	enter := func(ctx context.Context, i int) {
		c, err := g.newTestClient(i)
		if err != nil {
			g.abort(err)
			return
		}
		read := func(ctx context.Context) error {
			_, err := c.Get(ctx, g.prefix)
			return err
		}
		for read(ctx) != nil {
			if !sleep(ctx, time.Second) {
				return
			}
		}
		c.established.Store(true)
		admitted.Add(1)
		if i%2 == 0 {
			c.Watch(g.ctx, g.prefix)
		}
	}
	return job{run: func(start time.Time) {
		ctx, cancel := context.WithDeadline(g.ctx, start.Add(g.Timeout.duration()))
		defer cancel()
		third := (g.Timeout / 3).duration()
		for i := range g.Clients {
			sleep(ctx, time.Until(start.Add(third*time.Duration(i)/time.Duration(g.Clients))))
			go enter(ctx, i)
		}
		sleep(ctx, third)
		g.call(g.ctx, "/health from a new address", probeTimeout, g.probeHealth)
		g.call(g.ctx, "etcdctl endpoint status from a new address", 2*probeTimeout, g.probeStatus)
		<-ctx.Done()
		g.note("%d of %d got in", admitted.Load(), g.Clients)
		if admitted.Load() < int64(g.Clients/2) {
			g.fault(string(g.Kind), errors.New("fewer than half of the clients got in"))
		}
	}}, nil
}

func (g *group) probeHealth(ctx context.Context) error {
	probe, err := g.newClient(0, clientAddress(g.Clients), newRecorder())
	if err != nil {
		return err
	}
	defer probe.Close()
	return probe.checkHealth(ctx)
}

func (g *group) probeStatus(ctx context.Context) error {
	// etcdctl cannot choose its source address, so the route does. All other clients bind theirs.
	if err := ip(route(memberSubnet.String(), g.ClientLink) + " src " + clientAddress(g.Clients+1).String()); err != nil {
		return err
	}
	command := exec.CommandContext(ctx, filepath.Join(g.spec.EtcdDir, "etcdctl"), "endpoint", "status", "--endpoints="+g.clientURL(0))
	if g.TLS {
		command.Args = append(command.Args, "--cacert="+g.certificate.file)
	}
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %.300s", err, output)
	}
	return nil
}
