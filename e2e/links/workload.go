package main

import (
	"context"
	"fmt"
	"time"
)

// A driver implements a kind of workload.
type driver struct {
	// preloads says whether the workload's keys are written before the clients connect.
	preloads bool
	// prepare does what must precede the first round, such as creating watchers.
	prepare func(*group) (job, error)
}

var drivers = map[Kind]driver{
	Put:          {false, calls((*group).put)},
	Txn:          {false, calls((*group).txn)},
	Range:        {true, calls((*group).list)},
	RangeStream:  {true, calls((*group).listStreamed)},
	Backup:       {true, calls((*group).backup)},
	GatewayPut:   {false, calls((*group).gatewayPut)},
	GatewayRange: {true, calls((*group).gatewayList)},
	WatchHistory: {true, calls((*group).watchHistory)},
	Watch:        {false, (*group).prepareWatchers},
	KeepAlive:    {false, (*group).prepareLeases},
	Lock:         {false, (*group).prepareLocks},
	Join:         {true, (*group).prepareJoin},
	Snapshot:     {true, (*group).prepareSnapshot},
	Standby:      {true, (*group).prepareStandby},
	Crowd:        {false, (*group).prepareCrowd},
}

// A job is a prepared workload. It reports to the trial's recorder.
type job struct {
	run   func(start time.Time)
	check func() // optional; called when all jobs have run
}

// A group is the clients of one workload in a trial.
type group struct {
	*trial
	Workload
	prefix string // of its keys
}

func (g *group) key(i int) string { return fmt.Sprintf("%s%06d", g.prefix, i) }

func (g *group) preload() error {
	return g.retryEach(g.Keys, func(ctx context.Context, i int) error {
		_, err := g.operator.Put(ctx, g.key(i), g.value(g.ValueBytes))
		return err
	})
}

// eachRound calls f at the start of each round, and waits for all of these calls.
func (g *group) eachRound(start time.Time, f func(round int)) {
	parallel(g.Rounds, func(round int) {
		if sleep(g.ctx, time.Until(start.Add((g.Interval * Seconds(round)).duration()))) {
			f(round)
		}
	})
}

// timed records a call with the workload's name and timeout.
func (g *group) timed(f func(context.Context) error) bool {
	return g.call(g.ctx, string(g.Kind), g.Timeout, f)
}

// A callFunc makes one call. Its slot is a number that is unique within the round.
type callFunc func(g *group, ctx context.Context, c *client, slot int) error

// calls returns the preparation of a workload that consists of independent calls.
func calls(f callFunc) func(*group) (job, error) {
	return func(g *group) (job, error) {
		return job{run: func(start time.Time) {
			g.eachRound(start, func(int) {
				parallel(g.Clients*g.Calls, func(slot int) {
					g.timed(func(ctx context.Context) error { return f(g, ctx, g.clients[slot%g.Clients], slot) })
				})
			})
		}}, nil
	}
}
