package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// A Verdict is the outcome of a case. .ci/report counts the first two by their text.
type Verdict string

const (
	Passed Verdict = "passed"
	Failed Verdict = "FAILED"
	// Inconclusive means that the case is too hard for etcd, so it says nothing about Kvorum.
	Inconclusive Verdict = "inconclusive"
)

const (
	maxByteRatio = 1.5
	// handshakeBytes is allowed for each client on top of the ratio. The servers' TLS handshakes and HTTP/2 settings differ in
	// size, which would otherwise decide a case in which the clients receive little else.
	handshakeBytes = 2048
)

// etcdFinishes returns whether the case counts.
func etcdFinishes(c Case, etcd Result) bool {
	return etcd.faultCount() == 0 && etcd.SlowestShare <= c.EtcdShare
}

// violations returns why Kvorum fails a case that etcd finishes. It passes if there are none.
func violations(c Case, etcd, kvorum Result) []string {
	found := mostFrequent(kvorum.Faults)
	if float64(kvorum.Bytes) > maxByteRatio*float64(etcd.Bytes)+float64(byteAllowance(c)) {
		found = append(found, fmt.Sprintf("sent %d bytes to the clients, where etcd sent %d", kvorum.Bytes, etcd.Bytes))
	}
	if c.MemoryMiB > 0 && kvorum.PeakMemoryMiB > c.MemoryMiB {
		found = append(found, fmt.Sprintf("used %d MiB of %d", kvorum.PeakMemoryMiB, c.MemoryMiB))
	}
	return found
}

// byteAllowance returns the bytes that do not count against the ratio. Apart from the handshakes, these are the writes that race
// with a backup, because one server's backup may contain them and the other's not.
func byteAllowance(c Case) int {
	bytes := handshakeBytes * c.clientCount()
	for _, w := range c.Workloads {
		if w.Kind == Backup {
			bytes += w.Clients * w.Calls * estimate(c).written
		}
	}
	return bytes
}

// mostFrequent returns a line for each of the ten texts with the highest counts.
func mostFrequent(counts map[string]int) []string {
	texts := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	texts = texts[:min(len(texts), 10)]
	for i, text := range texts {
		texts[i] = fmt.Sprintf("%d x %s", counts[text], text)
	}
	return texts
}
