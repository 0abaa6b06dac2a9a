package main

import (
	"context"
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// A watcher counts the events of a watch.
type watcher struct {
	responses clientv3.WatchChan
	events    int
	revision  int64 // of the last event
}

// await returns once the watcher has received the given number of events in total. Each event must have its own revision.
func (w *watcher) await(ctx context.Context, events int) error {
	for w.events < events {
		response, err := w.next(ctx)
		if err != nil {
			return err
		}
		for _, event := range response.Events {
			if event.Kv.ModRevision <= w.revision {
				return errors.New("an event is repeated or out of order")
			}
			w.events, w.revision = w.events+1, event.Kv.ModRevision
		}
	}
	return nil
}

func (w *watcher) next(ctx context.Context) (clientv3.WatchResponse, error) {
	select {
	case response, open := <-w.responses:
		if open {
			return response, response.Err()
		}
		if ctx.Err() == nil {
			return response, errors.New("the watch has ended")
		}
	case <-ctx.Done():
	}
	return clientv3.WatchResponse{}, errors.New("events are missing at the deadline")
}

// watchHistory creates a watcher that starts before the preloaded keys, and waits for their events.
func (g *group) watchHistory(ctx context.Context, c *client, _ int) error {
	w := watcher{responses: c.Watch(ctx, g.prefix, clientv3.WithPrefix(), clientv3.WithRev(1))}
	return w.await(ctx, g.Keys)
}

// prepareWatchers creates watchers that stay for the whole case. In each round, the operator writes the keys, and each watcher
// must have their events within the timeout.
func (g *group) prepareWatchers() (job, error) {
	watchers := make([]*watcher, g.Clients*g.Calls)
	parallel(len(watchers), func(i int) {
		g.call(g.ctx, "create a watcher", setupTimeout, func(ctx context.Context) error {
			lifetime, cancel := context.WithCancel(g.ctx)
			defer context.AfterFunc(ctx, cancel)() // cancels the watch only if it is not created in time
			w := &watcher{responses: g.clients[i%g.Clients].Watch(lifetime, g.prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())}
			_, err := w.next(ctx)
			watchers[i] = w
			return err
		})
	})
	write := func(int) {
		parallel(g.Keys, func(i int) {
			g.call(g.ctx, "put for the watchers", g.Timeout, func(ctx context.Context) error { return g.put(ctx, g.operator, i) })
		})
	}
	return job{run: func(start time.Time) {
		go g.eachRound(start, write)
		parallel(len(watchers), func(i int) {
			for round := range g.Rounds {
				due := start.Add((g.Interval * Seconds(round)).duration())
				sleep(g.ctx, time.Until(due))
				await := func(ctx context.Context) error { return watchers[i].await(ctx, (round+1)*g.Keys) }
				if !g.callSince(g.ctx, due, string(g.Kind), g.Timeout, await) {
					return
				}
			}
		})
	}}, nil
}
