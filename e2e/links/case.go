package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Seconds is a duration that is easy to compute with, and to edit in a case's JSON.
type Seconds float64

func (s Seconds) duration() time.Duration { return time.Duration(float64(s) * float64(time.Second)) }

func secondsSince(start time.Time) Seconds { return Seconds(time.Since(start).Seconds()) }

// A Case is a situation that both servers are put in.
type Case struct {
	Name string
	// EtcdShare is the share of each deadline within which etcd must finish for the case to count.
	EtcdShare float64

	ClientLink, PeerLink Link
	Members              int
	MemoryMiB            int  `json:",omitempty"` // of each member; 0 is the machine's
	TLS                  bool // for clients and peers
	Warm                 bool // the members have served calls before, and the clients connect a few at a time
	SharedAddress        bool // all clients are behind one address, and therefore one tenant

	StallAt, Stall Seconds `json:",omitempty"` // when the disks of all members stall, and for how long
	Workloads      []Workload
}

// A Workload is what a group of clients does. All workloads of a case start together, and use the same clients: client 0 takes
// part in all of them. Rounds start on schedule, whether or not the previous one has finished.
type Workload struct {
	Kind       Kind
	Clients    int
	Calls      int // concurrent calls or watchers of each client in a round
	Keys       int // values that a call reads or writes, or that a watcher receives in a round
	ValueBytes int
	Rounds     int
	Interval   Seconds // between the starts of two rounds
	Timeout    Seconds // of each call; also the TTL of leases
}

// Kind selects one of the drivers, which describe what it does.
type Kind string

const (
	Put          Kind = "put"
	Txn          Kind = "txn"
	Range        Kind = "range"
	RangeStream  Kind = "range-stream"
	Watch        Kind = "watch"
	WatchHistory Kind = "watch-history"
	KeepAlive    Kind = "keep-alive"
	Lock         Kind = "lock"
	Backup       Kind = "backup"
	GatewayPut   Kind = "gateway-put"
	GatewayRange Kind = "gateway-range"
	Join         Kind = "join"
	Snapshot     Kind = "snapshot"
	Standby      Kind = "standby"
	Crowd        Kind = "crowd"
)

// catchesUp returns whether the workload is a member that copies the store, and not a group of clients.
func (k Kind) catchesUp() bool { return k == Join || k == Snapshot || k == Standby }

func (c Case) has(kind Kind) bool {
	return slices.ContainsFunc(c.Workloads, func(w Workload) bool { return w.Kind == kind })
}

func (c Case) clientCount() int {
	clients := 0
	for _, w := range c.Workloads {
		clients = max(clients, w.Clients)
	}
	return clients
}

// stretched returns the case in slow motion, for a machine whose CPU is the limit. The servers' own timers do not change.
func (c Case) stretched(factor float64) Case {
	for _, link := range []*Link{&c.ClientLink, &c.PeerLink} {
		link.RTT *= Seconds(factor)
		link.Mbit /= factor
	}
	c.StallAt *= Seconds(factor)
	c.Stall *= Seconds(factor)
	c.Workloads = slices.Clone(c.Workloads)
	for i := range c.Workloads {
		c.Workloads[i].Interval *= Seconds(factor)
		c.Workloads[i].Timeout *= Seconds(factor)
	}
	return c
}

func (c Case) String() string {
	parts := []string{"client link " + c.ClientLink.String(), "peer link " + c.PeerLink.String(), fmt.Sprintf("members %d", c.Members)}
	add := func(applies bool, text string) {
		if applies {
			parts = append(parts, text)
		}
	}
	add(c.MemoryMiB > 0, fmt.Sprintf("%d MiB", c.MemoryMiB))
	add(c.TLS, "TLS")
	add(!c.Warm, "just started")
	add(c.SharedAddress, "one address")
	add(c.Stall > 0, fmt.Sprintf("stall of %.1f s", c.Stall))
	text := strings.Join(parts, ", ")
	for _, w := range c.Workloads {
		text += fmt.Sprintf("\n%s: %d clients x %d calls x %d keys x %d B, %d rounds every %.2f s, timeout %.1f s",
			w.Kind, w.Clients, w.Calls, w.Keys, w.ValueBytes, w.Rounds, w.Interval, w.Timeout)
	}
	return text
}

// validate catches the likely mistakes in a case that was edited by hand.
func (c Case) validate() error {
	if !filepath.IsLocal(c.Name) || strings.ContainsAny(c.Name, "./ ") || c.Members < 1 {
		return errors.New("a case needs a member, and a name without dots, slashes, or spaces")
	}
	for _, w := range c.Workloads {
		if _, known := drivers[w.Kind]; !known || w.Clients < 1 || w.Timeout <= 0 {
			return fmt.Errorf("the workload %q needs a known kind, a client, and a timeout", w.Kind)
		}
	}
	return nil
}
