package main

import "math"

// A load is the traffic of one round. The generator derives deadlines from it. It is only an estimate: if it is too low, etcd
// misses half of a deadline and the case does not count, and if it is too high, the case is too easy.
type load struct {
	up, down      int // bytes on the clients' link
	perConnection int // bytes of the busiest client, in both directions
	written       int // bytes that the members replicate
	stored        int // bytes in the store before the first round
	messages      int
	roundTrips    int // calls in the longest sequence
}

const (
	messageOverhead = 150     // bytes of headers and framing for a call or an event
	keyOverhead     = 40      // bytes for a key and its revisions
	baseStoreBytes  = 150_000 // of a store after the warm-up
	// startupTime is what a new member needs apart from copying. etcd's often loses its first proposal, and waits seven seconds.
	startupTime Seconds = 10
)

func estimate(c Case) load {
	total := load{stored: baseStoreBytes}
	for _, w := range c.Workloads {
		if drivers[w.Kind].preloads {
			total.stored += w.Keys * (w.ValueBytes + messageOverhead)
		}
	}
	for _, w := range c.Workloads {
		total.written += loadOf(w, 0).written
	}
	for _, w := range c.Workloads {
		l := loadOf(w, total.stored+total.written) // a backup may include the writes of its round
		total.up += l.up
		total.down += l.down
		total.perConnection += (l.up + l.down) / w.Clients
		total.messages += l.messages
		total.roundTrips = max(total.roundTrips, l.roundTrips)
	}
	return total
}

func loadOf(w Workload, stored int) load {
	calls := w.Clients * w.Calls
	values := w.Keys * (w.ValueBytes + keyOverhead)
	l := load{up: calls * messageOverhead, down: calls * messageOverhead, messages: calls, roundTrips: 1}
	switch w.Kind {
	case Put, Txn:
		l.up += calls * values
		l.written = l.up
	case Range, RangeStream:
		l.down += calls * values
	case GatewayPut:
		l.written = l.up + calls*values
		l.up += calls * values * 4 / 3 // base64
	case GatewayRange:
		l.down += calls * (values*4/3 + w.Keys*100)
	case Watch:
		l.down += calls * (values + w.Keys*keyOverhead)
		l.written, l.messages = values, calls*w.Keys
	case WatchHistory:
		l.down += calls * values
	case Lock:
		l = load{up: 5 * l.up, down: 5 * l.down, written: 2 * l.up, messages: 8 * calls, roundTrips: 3 * min(w.Clients, contendersPerLock)}
	case Backup:
		l.down += calls * stored * 3 / 2 // bbolt's pages are not full
	}
	if w.Kind == GatewayPut || w.Kind == GatewayRange { // the handshakes of new connections
		l.up, l.down, l.messages, l.roundTrips = l.up+calls*2000, l.down+calls*2500, 4*calls, 3
	}
	return l
}

// excess returns 0 if the round's transfers take at most the target time, and little CPU time. Otherwise, it sums up by how much
// the round exceeds each limit.
func (l load) excess(c Case, target Seconds) float64 {
	shares := []float64{
		float64(l.up+l.down+l.written*c.Members) / maxRoundBytes,
		float64(l.messages*c.Members) / maxRoundMessages,
		float64(l.stored) / maxStoreBytes,
		float64((l.clientTime(c) + l.replicationTime(c)) / target),
		float64(l.replicationTime(c) / 3),                               // etcd gives up on a proposal after seven seconds
		float64(c.PeerLink.transfer(l.stored, l.stored) / (2 * target)), // for a member that copies the store
	}
	excess := 0.0
	for _, share := range shares {
		excess += max(share-1, 0)
	}
	return excess
}

func (l load) clientTime(c Case) Seconds {
	return c.ClientLink.transfer(max(l.up, l.down), l.perConnection)
}

// replicationTime assumes the worst: a follower forwards the writes to the leader, which sends them back.
func (l load) replicationTime(c Case) Seconds {
	if c.Members == 1 {
		return 0
	}
	return 1.5 * c.PeerLink.transfer(l.written, l.written)
}

// roundTime returns how long the slowest call of a round takes.
func (l load) roundTime(c Case) Seconds {
	latency := c.ClientLink.latency(l.perConnection, l.roundTrips)
	if c.Members > 1 {
		latency += c.PeerLink.latency(l.written, 2*l.roundTrips)
	}
	return l.clientTime(c) + l.replicationTime(c) + latency
}

// catchUpTime returns how long a member needs to start and to copy the store, which the given number of rounds write to.
func (l load) catchUpTime(c Case, rounds int) Seconds {
	bytes := l.stored*3/2 + rounds*l.written
	return startupTime + c.PeerLink.transfer(bytes, bytes) + c.PeerLink.latency(bytes, 15)
}

// transfer returns how long the link needs for a number of bytes, of which one connection carries perConnection. Random loss
// limits a connection to 1.22 / sqrt(loss) segments per round trip (Mathis et al., 1997), and the send buffer to about 3 MB.
func (l Link) transfer(total, perConnection int) Seconds {
	window := 3e6
	if l.Loss > 0 {
		window = 1.22 / math.Sqrt(l.Loss) * float64(l.mtu())
	}
	const overhead = 1.12 // of headers and retransmissions
	return max(overhead*l.transmission(total), l.RTT*Seconds(float64(perConnection)/window))
}

// latency returns the time for a number of round trips, for the slow start of a transfer, and for retransmission timeouts.
func (l Link) latency(bytes, roundTrips int) Seconds {
	slowStart := math.Log2(1 + float64(bytes)/float64(10*l.mtu()))
	latency := l.RTT * Seconds(float64(roundTrips)+slowStart)
	if l.Loss > 0 {
		latency += 2 * (0.2 + l.RTT)
	}
	return latency
}
