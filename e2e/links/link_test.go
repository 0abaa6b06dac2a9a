package main

import (
	"sync/atomic"
	"testing"
	"time"
)

func limitedWire(link Link) *wire {
	w := &wire{link: link, limited: &atomic.Bool{}}
	w.limited.Store(true)
	return w
}

func TestBurstArrivesAtTheRateUntilTheQueueIsFull(t *testing.T) {
	w, now := limitedWire(Link{RTT: 0.02, Mbit: 8}), time.Now() // a packet of 1,000 bytes takes 1 ms, and the queue holds 100 ms

	accepted := 0
	for range 200 {
		if arrival, ok := w.schedule(1000, now); ok {
			accepted++
			if want := time.Duration(10+accepted) * time.Millisecond; (arrival.Sub(now) - want).Abs() > time.Microsecond {
				t.Fatalf("packet %d arrives after %v, want %v", accepted, arrival.Sub(now), want)
			}
		}
	}

	if accepted != 101 {
		t.Errorf("accepted %d packets, want 100 in the queue and one in transmission", accepted)
	}
}

func TestLossDropsItsShareOfThePackets(t *testing.T) {
	w, now := limitedWire(Link{Loss: 0.02}), time.Now()

	dropped := 0
	for range 100_000 {
		if _, ok := w.schedule(1000, now); !ok {
			dropped++
		}
	}

	if dropped < 1700 || dropped > 2300 {
		t.Errorf("dropped %d packets, want about 2,000", dropped)
	}
}
