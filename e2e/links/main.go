// Links checks that Kvorum serves every client that etcd serves on a slow, distant, or lossy network.
//
// A Case (case.go) describes links, members, and workloads. It is one of the fixed rows (rows.go), or comes from a seed
// (generator.go). The comparer (comparison.go) runs it on etcd and on Kvorum, and the oracle (oracle.go) judges the two results.
//
// Each of these runs is a trial (trial.go), in a process with its own namespaces (sandbox.go). That process carries all packets
// between its clients and the members (network.go, link.go), stalls the members' disks (disk.go), and drives the workloads
// (workload.go).
//
// The benchmarks borrow the link (mirror.go) and the disk (slowdisk.go), and have a cloud volume here (volume.go).
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// As the first argument, these select another task than comparing the servers.
const (
	mirrorArgument     = "--mirror"
	slowDiskArgument   = "--slow-disk"
	syncServerArgument = "--serve-syncs"
	volumeArgument     = "--volume"
)

func run(arguments []string) error {
	switch {
	case slices.Equal(arguments, []string{sandboxArgument}):
		return sandboxMain()
	case slices.Equal(arguments, []string{mirrorArgument}):
		return mirrorMain()
	case len(arguments) > 0 && arguments[0] == slowDiskArgument:
		return slowDiskMain(arguments[1:])
	case len(arguments) == 2 && arguments[0] == syncServerArgument:
		return syncServerMain(arguments[1])
	case len(arguments) > 0 && arguments[0] == volumeArgument:
		return volumeMain(arguments[1:])
	}
	return compareMain()
}

func compareMain() error {
	var c comparer
	var cases []Case
	flag.Func("row", "run the fixed case `N`, from 1 to 7, or \"all\"; can be repeated", func(value string) error {
		before := len(cases)
		for number := 1; number <= len(rows); number++ {
			if value == "all" || value == strconv.Itoa(number) {
				cases = append(cases, row(number))
			}
		}
		if len(cases) == before {
			return errors.New("no such row")
		}
		return nil
	})
	flag.Func("seed", "run the case of seed `N`; can be repeated", func(value string) error {
		seed, err := strconv.ParseUint(value, 10, 64)
		cases = append(cases, generate(seed))
		return err
	})
	flag.Func("file", "run the case in this `file`, such as an edited case.json from the logs", func(file string) error {
		cases = append(cases, Case{})
		if err := readJSON(file, &cases[len(cases)-1]); err != nil {
			return err
		}
		return cases[len(cases)-1].validate()
	})
	base := flag.Uint64("base", 1, "the first seed of --cases")
	count := flag.Uint64("cases", 0, "run this many consecutive seeds")
	concurrency := flag.Int("parallel", 1, "run this many cases at once")
	stretch := flag.Float64("stretch", 1, "multiply all times by this `factor`, and divide all rates by it")
	onlyPrint := flag.Bool("print", false, "describe the cases, and run nothing")
	flag.StringVar(&c.cache, "cache", "", "keep etcd's results in this `directory`, and reuse them")
	flag.BoolVar(&c.keepLogs, "keep-logs", false, "keep the logs of cases that pass, too")
	pathFlag(&c.logs, "logs", "the `directory` for the logs")
	pathFlag(&c.launcher, "kvorum", "Kvorum's `launcher`")
	pathFlag(&c.etcdDir, "etcd-dir", "the `directory` that contains etcd and etcdctl")
	flag.Parse()
	for i := range *count {
		cases = append(cases, generate(*base+i))
	}
	if len(cases) == 0 || flag.NArg() > 0 || *concurrency < 1 || *stretch <= 0 || c.logs == "" {
		flag.Usage()
		os.Exit(2)
	}
	for i := range cases {
		cases[i] = cases[i].stretched(*stretch)
	}
	if *onlyPrint {
		for _, testCase := range cases {
			fmt.Printf("%s: %s\n\n", testCase.Name, testCase)
		}
		return nil
	}
	return compareAll(c, cases, *concurrency)
}

func pathFlag(path *string, name, usage string) {
	flag.Func(name, usage, func(value string) (err error) {
		*path, err = filepath.Abs(value)
		return err
	})
}

// compareAll returns an error if a case fails, or if none counts.
func compareAll(c comparer, cases []Case, concurrency int) error {
	var mutex sync.Mutex
	counts := map[Verdict]int{}
	limitedParallel(len(cases), concurrency, func(i int) {
		verdict, text := c.compare(cases[i])
		mutex.Lock()
		defer mutex.Unlock()
		counts[verdict]++
		fmt.Print(text)
	})
	summary := fmt.Sprintf("%d cases: %d passed, %d failed, %d inconclusive", len(cases), counts[Passed], counts[Failed], counts[Inconclusive])
	if counts[Failed] > 0 || counts[Passed] == 0 {
		return errors.New(summary)
	}
	fmt.Println(summary)
	return nil
}
