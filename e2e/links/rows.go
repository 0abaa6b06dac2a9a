package main

import "fmt"

// rows are the situations in which a server that defends itself with clocks and rates refuses honest clients.
var rows = []Case{
	{ // One large event for many watchers, which share a narrow link.
		ClientLink: Link{RTT: 0.02, Mbit: 40},
		Workloads:  []Workload{{Kind: Watch, Clients: 120, Calls: 1, Keys: 1, ValueBytes: 1_000_000, Rounds: 1, Timeout: 80}},
	},
	{ // The same clients all list at once.
		ClientLink: Link{RTT: 0.02, Mbit: 40},
		Workloads:  []Workload{{Kind: Range, Clients: 120, Calls: 1, Keys: 150, ValueBytes: 10_000, Rounds: 1, Timeout: 100}},
	},
	{ // Large puts from far away, which need a window that grows with the link.
		ClientLink: Link{RTT: 0.08, Mbit: 50},
		Workloads:  []Workload{{Kind: Put, Clients: 1, Calls: 12, Keys: 1, ValueBytes: 1_000_000, Rounds: 1, Timeout: 5}},
	},
	{ // A burst of puts that spends half of its timeout on the link, with small reads beside it.
		ClientLink: Link{RTT: 0.02, Mbit: 10},
		Workloads: []Workload{
			{Kind: Put, Clients: 1, Calls: 300, Keys: 1, ValueBytes: 10_000, Rounds: 1, Timeout: 5},
			{Kind: Range, Clients: 1, Calls: 1, Keys: 1, ValueBytes: 100, Rounds: 40, Interval: 0.1, Timeout: 5},
		},
	},
	{ // One disk stall under steady writes.
		StallAt: 3, Stall: 2.5,
		Workloads: []Workload{{Kind: Put, Clients: 1, Calls: 1, Keys: 1, ValueBytes: 300_000, Rounds: 200, Interval: 0.05, Timeout: 5}},
	},
	{ // More clients than the member has room for.
		MemoryMiB: 512,
		Workloads: []Workload{{Kind: Crowd, Clients: 2000, Calls: 1, Rounds: 1, Timeout: 30}},
	},
	{ // Values that each occupy the members' link for two election timeouts, with small calls at every member.
		Members: 3, PeerLink: Link{RTT: 0.02, Mbit: 4},
		Workloads: []Workload{
			{Kind: Put, Clients: 1, Calls: 1, Keys: 1, ValueBytes: 1_000_000, Rounds: 3, Interval: 6, Timeout: 12},
			{Kind: Put, Clients: 3, Calls: 1, Keys: 1, ValueBytes: 100, Rounds: 60, Interval: 0.25, Timeout: 12},
			{Kind: Range, Clients: 3, Calls: 1, Keys: 1, ValueBytes: 100, Rounds: 60, Interval: 0.25, Timeout: 12},
		},
	},
}

// row returns a row by its number, from 1. Its deadlines are given, so etcd only has to meet them.
func row(number int) Case {
	c := rows[number-1]
	c.Name, c.EtcdShare, c.Members, c.Warm = fmt.Sprintf("row-%d", number), 1, max(c.Members, 1), true
	return c
}
