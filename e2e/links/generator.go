package main

import (
	"fmt"
	"math"
	"math/rand/v2"
)

const (
	// headroom is the ratio of a deadline to the estimated need. At 2, etcd would miss half of the deadline whenever the estimate
	// is a little low. Much more would let a server pass that wastes the link.
	headroom = 2.4
	// minTimeout is etcdctl's default. Shorter deadlines would test the machine's scheduler.
	minTimeout Seconds = 5
	// caseLength is about how long the rounds of a case take together.
	caseLength Seconds = 10

	// These limit a round, so that the link is the bottleneck and not the CPU.
	maxRoundBytes    = 30_000_000
	maxRoundMessages = 3000
	maxStoreBytes    = 20_000_000

	maxValueBytes = 1_500_000 // also of a whole transaction; the servers accept requests of 1.5 MiB
)

// generator draws the dimensions of a case.
type generator struct{ *rand.Rand }

// generate returns the case for a seed. It draws the links and oversized workloads, and then shrinks the workloads until a
// round takes a few seconds. Most cases therefore saturate a link.
func generate(seed uint64) Case {
	g := generator{rand.New(rand.NewPCG(seed, 0))}
	c := Case{Name: fmt.Sprintf("seed-%d", seed), EtcdShare: 0.5, Members: 1, TLS: g.chance(0.5), Warm: g.chance(0.5), SharedAddress: g.chance(0.5)}
	switch g.IntN(4) {
	case 0:
		c.PeerLink = g.link()
	case 1:
		c.ClientLink, c.PeerLink = g.link(), g.link()
	default:
		c.ClientLink = g.link()
	}
	if g.chance(0.25) {
		c.Stall = Seconds(0.5 + 2.5*g.Float64())
	}
	kinds := []Kind{Put, Txn, Range, RangeStream, Watch, WatchHistory, KeepAlive, Lock, Backup, GatewayPut, GatewayRange}
	clients := g.clients(c.ClientLink)
	g.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	count := 1 + g.IntN(3)
	if kinds[0] == KeepAlive || kinds[0] == Lock {
		count = 3 // leases are at risk only beside other traffic
	}
	for _, kind := range kinds[:count] {
		c.Workloads = append(c.Workloads, g.workload(kind, clients))
	}
	if c.PeerLink != (Link{}) {
		c.Members = 3
		if g.chance(0.6) {
			kind := []Kind{Join, Snapshot, Standby}[g.IntN(3)]
			c.Workloads = append(c.Workloads, g.workload(kind, 1))
			if kind != Snapshot && g.chance(0.5) {
				c.Members = 1
			}
		}
	}
	g.shrink(&c, Seconds(g.logUniform(2, 8)))
	g.schedule(&c)
	return c
}

func (g generator) chance(probability float64) bool { return g.Float64() < probability }

// logUniform makes each order of magnitude equally likely, and returns each limit in about a tenth of the draws.
func (g generator) logUniform(low, high float64) float64 {
	return min(max(low*math.Pow(high/low, g.Float64()*1.2-0.1), low), high)
}

func (g generator) count(low, high int) int {
	return int(math.Round(g.logUniform(float64(low), float64(high))))
}

// oftenLarge takes half of its draws from the top order of magnitude.
func (g generator) oftenLarge(low, high int) int {
	if g.chance(0.5) {
		low = max(low, high/10)
	}
	return g.count(low, high)
}

func (g generator) link() Link {
	link := Link{RTT: Seconds(g.count(1, 300)) / 1000}
	if g.chance(0.8) {
		link.Mbit = float64(g.count(1, 200))
	}
	if g.chance(0.35) {
		link.Loss = float64(g.count(1, 20)) / 1000
	}
	return link
}

// clients leaves each client at least 40 kbit/s. With less, TCP's timeouts decide the outcome, whatever the server.
func (g generator) clients(link Link) int {
	most := 500
	if link.Mbit > 0 {
		most = min(most, int(link.Mbit*25))
	}
	return g.oftenLarge(1, most)
}

func (g generator) workload(kind Kind, clients int) Workload {
	w := Workload{Kind: kind, Clients: clients, Calls: 1, Keys: 1, ValueBytes: g.oftenLarge(100, maxValueBytes), Rounds: 1}
	switch kind {
	case Put:
		w.Calls = g.count(4, 500)
	case Txn:
		w.Calls, w.Keys = g.count(2, 100), min(g.count(1, 100), maxValueBytes/w.ValueBytes)
	case GatewayPut:
		w.Calls = g.count(1, 4) // each is a connection
	case GatewayRange:
		w.Keys = g.count(10, 2000)
	case Range, RangeStream:
		w.Calls, w.Keys = g.count(1, 20), g.count(10, 2000)
	case Watch, WatchHistory:
		w.Calls, w.Keys = g.count(1, 10), g.count(2, 200)
	case KeepAlive, Lock:
		w.ValueBytes = 0
	case Backup:
		w.Clients, w.Keys = min(clients, g.count(1, 3)), g.count(10, 2000)
	case Join, Snapshot, Standby:
		w.Keys = g.count(100, 2000)
	}
	return w
}

// shrink reduces random dimensions of the workloads until a round fits the target time. At first, it keeps only the reductions
// that help noticeably, so that light workloads stay as they were drawn. That can get stuck, for example if both directions of a
// link are equally overloaded, so it finally keeps all of them.
func (g generator) shrink(c *Case, target Seconds) {
	const attempts = 4000
	excess := estimate(*c).excess(*c, target)
	for attempt := 0; attempt < attempts && excess > 0; attempt++ {
		w := &c.Workloads[g.IntN(len(c.Workloads))]
		// Large values and many clients are the point of the test, so they shrink rarely.
		dimension, least := &w.Calls, 1
		switch draw := g.IntN(16); {
		case draw == 0:
			dimension = &w.Clients
		case draw == 1 || draw < 6 && w.Keys > 1: // or else few lists would keep more than one key
			dimension, least = &w.ValueBytes, 100
		case draw%2 == 0:
			dimension = &w.Keys
		}
		before := *dimension
		*dimension = max(before*3/4, min(before, least))
		if reduced := estimate(*c).excess(*c, target); reduced < 0.97*excess || attempt > attempts/2 {
			excess = reduced
		} else {
			*dimension = before
		}
	}
}

// schedule sets the rounds and deadlines, and adds a client's small writes and reads beside the other workloads.
func (g generator) schedule(c *Case) {
	load := estimate(*c)
	interval := max(load.roundTime(*c), 2)
	rounds := min(max(int(caseLength/interval), 1), max(3*maxRoundBytes/(load.up+load.down+load.written+1), 1))
	timeout := max(headroom*(load.roundTime(*c)+c.Stall), minTimeout)
	for i := range c.Workloads {
		w := &c.Workloads[i]
		w.Timeout = timeout
		switch {
		case w.Kind.catchesUp():
			w.Timeout = headroom * (load.catchUpTime(*c, rounds) + c.Stall)
		case w.Kind != Backup && w.Kind != KeepAlive: // a later backup's size would depend on the timing of the writes
			w.Rounds, w.Interval = rounds, interval
		}
	}
	for _, kind := range []Kind{Put, Range} {
		c.Workloads = append(c.Workloads, Workload{
			Kind: kind, Clients: 1, Calls: 1, Keys: 1, ValueBytes: 100, Rounds: int(4 * interval * Seconds(rounds)), Interval: 0.25, Timeout: timeout,
		})
	}
	if c.Stall > 0 {
		c.StallAt = interval * Seconds(g.IntN(rounds))
	}
}
