package main

import (
	"context"
	"errors"
	"math"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// contendersPerLock bounds the handovers that a client waits for.
const contendersPerLock = 4

// openSessions gives each client a lease that it keeps alive. The session of a client that has failed is nil.
func (g *group) openSessions() []*concurrency.Session {
	sessions := make([]*concurrency.Session, g.Clients)
	parallel(g.Clients, func(i int) {
		g.call(g.ctx, "grant a lease", setupTimeout, func(ctx context.Context) error {
			lease, err := g.clients[i].Grant(ctx, int64(math.Ceil(float64(g.Timeout))))
			if err == nil {
				sessions[i], err = openSession(ctx, g.clients[i], lease.ID)
			}
			return err
		})
	})
	return sessions
}

// openSession waits for the response to the first keep-alive. The client allows that one five seconds, whatever the TTL, so it
// must not race with the first round for the link.
func openSession(ctx context.Context, c *client, lease clientv3.LeaseID) (*concurrency.Session, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses, err := c.KeepAlive(ctx, lease)
	if err != nil {
		return nil, err
	}
	session, err := concurrency.NewSession(c.Client, concurrency.WithLease(lease))
	if err == nil && <-responses == nil {
		return nil, errors.New("the first keep-alive has had no response")
	}
	return session, err
}

// checkSessions reports each lease that the cluster has revoked, or that its client has given up on.
func (g *group) checkSessions(sessions []*concurrency.Session) {
	limitedParallel(len(sessions), 64, func(i int) {
		if sessions[i] == nil {
			return
		}
		g.call(g.ctx, "lease", setupTimeout, func(ctx context.Context) error {
			response, err := g.operator.TimeToLive(ctx, sessions[i].Lease())
			switch {
			case err != nil:
				return err
			case response.TTL < 0:
				return errors.New("expired")
			case sessions[i].Ctx().Err() != nil:
				return errors.New("given up by the client, whose keep-alives had no response")
			}
			return nil
		})
	})
}

// prepareLeases holds leases until all other workloads have ended, and for longer than their TTL.
func (g *group) prepareLeases() (job, error) {
	sessions := g.openSessions()
	return job{
		run:   func(time.Time) { sleep(g.ctx, (g.Timeout + 2).duration()) },
		check: func() { g.checkSessions(sessions) },
	}, nil
}

// prepareLocks lets a few clients contend for each lock. Each round has its own locks.
func (g *group) prepareLocks() (job, error) {
	sessions := g.openSessions()
	contend := func(round int) {
		parallel(g.Clients, func(i int) {
			if sessions[i] == nil {
				return
			}
			mutex := concurrency.NewMutex(sessions[i], g.key(round*g.Clients+i/contendersPerLock))
			if g.timed(mutex.Lock) {
				g.timed(mutex.Unlock)
			}
		})
	}
	return job{
		run:   func(start time.Time) { g.eachRound(start, contend) },
		check: func() { g.checkSessions(sessions) },
	}, nil
}
