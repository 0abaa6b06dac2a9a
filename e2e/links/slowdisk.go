package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// slowDiskMain runs a command whose syncs are delayed. The benchmarks use it.
//
// The arguments are a control file and the command. The file is read for each sync, and holds two numbers of milliseconds: the
// delay, and the Unix time until which the disk stalls.
//
// The command replaces this process, so that its parent can signal and measure it. A child of it serves the syncs.
func slowDiskMain(arguments []string) error {
	if len(arguments) < 2 {
		return errors.New(slowDiskArgument + " takes a control file and a command")
	}
	program, err := exec.LookPath(arguments[1])
	if err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil { // lets any user install a filter
		return err
	}
	listener, err := interceptSyncs()
	if err != nil {
		return err
	}
	server := exec.Command("/proc/self/exe", syncServerArgument, arguments[0])
	server.Stdin, server.Stderr = os.NewFile(listener, "seccomp"), os.Stderr
	// On this thread, the child would inherit the filter, and never see its last user exit.
	if err := onDisposableThread(server.Start); err != nil {
		return err
	}
	return syscall.Exec(program, arguments[1:], os.Environ())
}

// syncServerMain is the child of slowDiskMain. Its standard input is the filter's listener.
func syncServerMain(controlFile string) error {
	serveSyncs(uintptr(unix.Stdin), func() {
		var delayMillis, stalledUntilMillis int64
		text, err := os.ReadFile(controlFile)
		if err == nil {
			_, err = fmt.Sscan(string(text), &delayMillis, &stalledUntilMillis)
		}
		if err != nil {
			panic(err)
		}
		sleepPrecisely(max(time.Duration(delayMillis)*time.Millisecond, time.Until(time.UnixMilli(stalledUntilMillis))))
	})
	return nil
}
