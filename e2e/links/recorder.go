package main

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A Result is what the clients have seen of one server in one case.
type Result struct {
	Calls  int
	Faults map[string]int // how often each one occurred
	// Retryable counts the errors that clientv3 may have hidden with a retry. They can explain a slow call or excess bytes.
	Retryable map[string]int
	// SlowestShare is the largest share of its deadline that a call has used, and SlowestCall the name of that call.
	SlowestShare  float64
	SlowestCall   string
	Bytes         int64   // that the clients have received
	Elapsed       Seconds // from the start of the workloads to their end
	PeakMemoryMiB int
	Notes         []string
}

func (r Result) faultCount() int {
	count := 0
	for _, n := range r.Faults {
		count += n
	}
	return count
}

func (r Result) String() string {
	text := fmt.Sprintf("%d faults in %d calls, %.1f s, %.2f MB, slowest %s at %.0f%% of its deadline",
		r.faultCount(), r.Calls, r.Elapsed, float64(r.Bytes)/1e6, r.SlowestCall, r.SlowestShare*100)
	for _, note := range r.Notes {
		text += ", " + note
	}
	return text
}

// A recorder collects a Result. It is safe for concurrent use.
type recorder struct {
	bytes atomic.Int64

	mutex  sync.Mutex
	result Result
}

func newRecorder() *recorder {
	return &recorder{result: Result{Faults: map[string]int{}, Retryable: map[string]int{}}}
}

// call runs f with a deadline, records its duration and its error, and returns whether it has succeeded.
func (r *recorder) call(ctx context.Context, name string, timeout Seconds, f func(context.Context) error) bool {
	return r.callSince(ctx, time.Now(), name, timeout, f)
}

// callSince is like call, for a timeout that has started earlier.
func (r *recorder) callSince(ctx context.Context, start time.Time, name string, timeout Seconds, f func(context.Context) error) bool {
	ctx, cancel := context.WithDeadline(ctx, start.Add(timeout.duration()))
	defer cancel()
	err := f(ctx)
	share := float64(secondsSince(start) / timeout)
	if err != nil {
		r.fault(name, err)
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.result.Calls++
	if share > r.result.SlowestShare {
		r.result.SlowestShare, r.result.SlowestCall = share, name
	}
	return err == nil
}

// socketAddress matches what would make equal errors of different clients look different.
var socketAddress = regexp.MustCompile(`\d+\.\d+\.\d+\.\d+:\d+`)

func (r *recorder) fault(name string, err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.result.Faults[name+": "+socketAddress.ReplaceAllString(err.Error(), "ADDRESS")]++
}

func (r *recorder) retryable(err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.result.Retryable[socketAddress.ReplaceAllString(err.Error(), "ADDRESS")]++
}

// note adds a fact that the oracle ignores.
func (r *recorder) note(format string, arguments ...any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.result.Notes = append(r.result.Notes, fmt.Sprintf(format, arguments...))
}

// snapshot returns a copy of what has been recorded so far.
func (r *recorder) snapshot() Result {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	result := r.result
	result.Faults, result.Retryable = maps.Clone(result.Faults), maps.Clone(result.Retryable)
	result.Notes, result.Bytes = slices.Clone(result.Notes), r.bytes.Load()
	return result
}
