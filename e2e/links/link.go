package main

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Link describes a network path. Both directions have the same properties. The zero value is a path without any limit.
type Link struct {
	RTT  Seconds `json:",omitempty"`
	Mbit float64 `json:",omitempty"` // per second and direction; 0 is unlimited
	Loss float64 `json:",omitempty"` // the probability that a packet is dropped at random
}

// maxMTU is the largest packet that a TUN device carries.
const maxMTU = 65000

// mtu returns the packet size. Every packet costs two system calls, so fast links use jumbo frames.
func (l Link) mtu() int {
	switch {
	case l == Link{}:
		return maxMTU
	case l.Loss == 0 && (l.Mbit == 0 || l.Mbit > 50):
		return 9000
	default:
		return 1500
	}
}

// transmission returns how long the link takes to transmit the given number of bytes.
func (l Link) transmission(bytes int) Seconds {
	if l.Mbit == 0 {
		return 0
	}
	return Seconds(float64(bytes) * 8 / (l.Mbit * 1e6))
}

// maxQueueDelay bounds the queue in front of the link. Like a typical router's, it holds the bandwidth-delay product, but at
// least 100 ms and 32 packets. With less, a few dozen connections would spend their time in retransmission timeouts.
func (l Link) maxQueueDelay() Seconds {
	return max(l.RTT, 0.1, l.transmission(32*l.mtu()))
}

func (l Link) String() string {
	if l == (Link{}) {
		return "direct"
	}
	text := fmt.Sprintf("%.0f ms", l.RTT*1000)
	if l.Mbit > 0 {
		text += fmt.Sprintf(" %.3g Mbit/s", l.Mbit)
	}
	if l.Loss > 0 {
		text += fmt.Sprintf(" %.2g%% loss", l.Loss*100)
	}
	return text
}

// A wire carries packets in one direction of a link: through a drop-tail queue, at the link's rate, and then with its delay.
//
// The queue is not a data structure of its own. The wire only remembers when it will have transmitted all that it has
// accepted, from which a new packet's arrival time follows. The rate therefore stays exact if the emulator is scheduled late.
type wire struct {
	link     Link
	limited  *atomic.Bool // whether the rate and the loss apply; the delay always does
	inFlight chan packet

	mutex     sync.Mutex
	busyUntil time.Time
}

type packet struct {
	data    []byte
	arrival time.Time
}

// maxInFlight exceeds the packets of the largest bandwidth-delay product that TCP's buffers can fill.
const maxInFlight = 1 << 15

// newWire starts a wire that passes each packet to deliver when it arrives.
func newWire(link Link, limited *atomic.Bool, sleep func(time.Duration), deliver func([]byte)) *wire {
	w := &wire{link: link, limited: limited, inFlight: make(chan packet, maxInFlight)}
	go func() {
		for p := range w.inFlight {
			if wait := time.Until(p.arrival); wait > 0 {
				sleep(wait)
			}
			deliver(p.data)
		}
	}()
	return w
}

// sleepCoarsely lets one wakeup deliver several packets.
func sleepCoarsely(duration time.Duration) { time.Sleep(max(duration, time.Millisecond)) }

// send copies the packet onto the wire, or drops it. It never blocks.
func (w *wire) send(data []byte) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if arrival, ok := w.schedule(len(data), time.Now()); ok {
		select {
		case w.inFlight <- packet{append([]byte(nil), data...), arrival}:
		default:
		}
	}
}

// schedule returns when a packet that is sent now arrives, or false if it is dropped.
func (w *wire) schedule(bytes int, now time.Time) (time.Time, bool) {
	if w.busyUntil.Before(now) {
		w.busyUntil = now
	}
	if w.limited.Load() {
		if w.busyUntil.Sub(now) > w.link.maxQueueDelay().duration() || rand.Float64() < w.link.Loss {
			return time.Time{}, false
		}
		w.busyUntil = w.busyUntil.Add(w.link.transmission(bytes).duration())
	}
	return w.busyUntil.Add((w.link.RTT / 2).duration()), true
}
