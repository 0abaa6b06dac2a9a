package main

import (
	"bufio"
	"fmt"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// The two ends of the mirror's link, in the range that RFC 2544 reserves for benchmarks.
var (
	nearAddress = netip.MustParseAddr("198.18.0.1")
	farAddress  = netip.MustParseAddr("198.18.0.2")
)

// mirrorMain puts a link between processes of this machine that share one network namespace. The benchmarks use it.
//
// A packet for the far address crosses the link, and comes back with its source and destination swapped. So a server that
// listens on the near address seems to be at the far address, one link away. The swap leaves all checksums valid.
//
// Each line of the standard input sets the round-trip time, such as "30ms", and is echoed once it applies. The link
// disappears at the end of the input.
func mirrorMain() error {
	const device = "mirror0"
	tun, err := openTun(device)
	if err != nil {
		return fmt.Errorf("creating a TUN device: %w", err)
	}
	err = ip(
		fmt.Sprintf("link set %s mtu %d txqueuelen 10000 up", device, maxMTU),
		fmt.Sprintf("address add %s/32 dev %s", nearAddress, device),
		fmt.Sprintf("route add %s dev %s src %s congctl cubic", farAddress, device, nearAddress))
	if err != nil {
		return err
	}
	connect := func(rtt time.Duration) *wire {
		return newWire(Link{RTT: Seconds(rtt.Seconds())}, &atomic.Bool{}, sleepPrecisely, func(packet []byte) {
			source, destination := sourceOf(packet), destinationOf(packet)
			copy(packet[12:16], destination.AsSlice())
			copy(packet[16:20], source.AsSlice())
			_, _ = tun.Write(packet) // a packet that the kernel refuses is lost
		})
	}
	var current atomic.Pointer[wire]
	current.Store(connect(0))
	go readPackets(tun, func(packet []byte) { current.Load().send(packet) })

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		rtt, err := time.ParseDuration(lines.Text())
		if err != nil {
			return err
		}
		current.Store(connect(rtt))
		fmt.Println(lines.Text())
	}
	return nil
}

// sleepPrecisely blocks the thread. Go's timers can be a millisecond late, which is the whole delay between two zones.
func sleepPrecisely(duration time.Duration) {
	remaining := unix.NsecToTimespec(duration.Nanoseconds())
	for duration > 0 && unix.Nanosleep(&remaining, &remaining) == unix.EINTR {
	}
}
