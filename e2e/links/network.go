package main

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// The address plan. Each member has a network namespace. The clients and the operator live in this process's.
var (
	memberSubnet = netip.MustParsePrefix("10.0.0.0/24")
	clientSubnet = netip.MustParsePrefix("10.1.0.0/16")
	// The operator prepares and checks a case. Its packets bypass the links.
	operatorAddress = netip.MustParseAddr("10.2.0.1")
)

func memberAddress(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}) }

func clientAddress(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 1, byte(i / 250), byte(i%250 + 1)})
}

// A network carries IP packets between TUN devices. All clients share one link to the members, and each pair of members has
// a link of its own. The kernel's TCP runs end to end, so both sides see real flow control and congestion control.
type network struct {
	clients *host
	members []*host
	// limited turns on the rates and the losses. It is off while the operator fills the store.
	limited atomic.Bool

	toClients, fromClients *wire             // nil if the link is direct
	betweenMembers         map[[2]byte]*wire // by the last bytes of the source and the destination
}

func newNetwork(clientLink, peerLink Link, members int) (*network, error) {
	n := &network{betweenMembers: map[[2]byte]*wire{}}
	var err error
	n.clients, err = newHost(false, operatorAddress,
		fmt.Sprintf("route add local %s dev lo", clientSubnet), route(memberSubnet.String(), clientLink))
	if err != nil {
		return nil, err
	}
	for i := range members {
		member, err := newHost(true, memberAddress(i), route(memberSubnet.String(), peerLink), route("default", clientLink))
		if err != nil {
			return nil, err
		}
		n.members = append(n.members, member)
		for j := range members {
			if i != j && peerLink != (Link{}) {
				n.betweenMembers[[2]byte{byte(i + 1), byte(j + 1)}] = newWire(peerLink, &n.limited, sleepCoarsely, n.deliver)
			}
		}
	}
	if clientLink != (Link{}) {
		n.toClients = newWire(clientLink, &n.limited, sleepCoarsely, n.deliver)
		n.fromClients = newWire(clientLink, &n.limited, sleepCoarsely, n.deliver)
	}
	go n.forwardFrom(n.clients)
	for _, member := range n.members {
		go n.forwardFrom(member)
	}
	return n, nil
}

// route returns an iproute2 command. It selects CUBIC, because BBR mistakes a busy machine for a narrow link. A route can do
// that even if the machine does not allow CUBIC as a namespace's default.
func route(destination string, link Link) string {
	return fmt.Sprintf("route replace %s dev tun0 mtu %d congctl cubic", destination, link.mtu())
}

func sourceOf(packet []byte) netip.Addr      { return netip.AddrFrom4([4]byte(packet[12:16])) }
func destinationOf(packet []byte) netip.Addr { return netip.AddrFrom4([4]byte(packet[16:20])) }

// readPackets passes each IPv4 packet from a TUN device to handle, which must not keep it.
func readPackets(tun *os.File, handle func(packet []byte)) {
	buffer := make([]byte, maxMTU)
	for {
		length, err := tun.Read(buffer)
		if err != nil {
			panic(err)
		}
		if length >= 20 && buffer[0]>>4 == 4 {
			handle(buffer[:length])
		}
	}
}

func (n *network) forwardFrom(h *host) {
	readPackets(h.tun, func(packet []byte) {
		if w := n.wireBetween(sourceOf(packet), destinationOf(packet)); w != nil {
			w.send(packet)
		} else {
			n.deliver(packet)
		}
	})
}

// wireBetween returns nil if the path is direct.
func (n *network) wireBetween(source, destination netip.Addr) *wire {
	switch {
	case clientSubnet.Contains(source):
		return n.fromClients
	case clientSubnet.Contains(destination):
		return n.toClients
	case memberSubnet.Contains(source) && memberSubnet.Contains(destination):
		return n.betweenMembers[[2]byte{source.As4()[3], destination.As4()[3]}]
	}
	return nil
}

func (n *network) deliver(packet []byte) {
	destination, target := destinationOf(packet), n.clients
	if i := int(destination.As4()[3]) - 1; memberSubnet.Contains(destination) && i >= 0 && i < len(n.members) {
		target = n.members[i]
	}
	_, _ = target.tun.Write(packet) // a packet that the kernel refuses is lost
}

// A host is a network namespace whose only way out is a TUN device. The namespace has no name, so it ends with this process.
type host struct {
	namespace *os.File
	tun       *os.File
}

// newHost configures a new namespace, or this process's, with an address and further iproute2 commands.
func newHost(newNamespace bool, address netip.Addr, commands ...string) (*host, error) {
	h := &host{}
	return h, onDisposableThread(func() (err error) {
		if newNamespace {
			if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("creating a network namespace: %w", err)
			}
		}
		if h.namespace, err = os.Open("/proc/thread-self/ns/net"); err != nil {
			return err
		}
		if h.tun, err = openTun("tun0"); err != nil {
			return fmt.Errorf("creating a TUN device: %w", err)
		}
		// The long queue keeps the kernel from dropping packets while the emulator waits for the CPU.
		return ip(append([]string{
			"link set lo up",
			fmt.Sprintf("link set tun0 mtu %d txqueuelen 10000 up", maxMTU),
			fmt.Sprintf("address add %s/32 dev tun0", address),
		}, commands...)...)
	})
}

// enter calls f on a thread in the host's namespace. Processes that f starts inherit the namespace.
func (h *host) enter(f func() error) error {
	return onDisposableThread(func() error {
		if err := unix.Setns(int(h.namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("entering a network namespace: %w", err)
		}
		return f()
	})
}

// onDisposableThread calls f on a thread that exits afterward, so f may change the thread's attributes.
func onDisposableThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		result <- f()
	}()
	return <-result
}

func openTun(name string) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// ip runs iproute2 commands in the calling thread's namespace.
func ip(commands ...string) error {
	command := exec.Command("ip", "-batch", "-")
	command.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %q: %w: %s", commands, err, output)
	}
	return nil
}
