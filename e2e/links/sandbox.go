package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sandboxArgument makes this program run the trial on its standard input, and print the result.
const sandboxArgument = "--in-sandbox"

// maxTrialTime ends a trial that hangs although all of its calls have deadlines.
const maxTrialTime = 15 * time.Minute

// The main goroutine keeps the main thread, which could not be disposed of if another goroutine changed its namespace.
func init() { runtime.LockOSThread() }

// runInSandbox runs a trial in a copy of this program that has its own PID, network, and mount namespaces. However that copy
// or its parent ends, the kernel then kills the members and frees their networks and their data. There is nothing to clean up.
func runInSandbox(spec TrialSpec) (Result, error) {
	if err := os.MkdirAll(spec.Dir, 0o755); err != nil {
		return Result{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxTrialTime)
	defer cancel()
	command := exec.CommandContext(ctx, "/proc/self/exe", sandboxArgument)
	command.Stdin = bytes.NewReader(toJSON(spec))
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWNS,
		Pdeathsig:  unix.SIGKILL,
	}
	var stderr strings.Builder
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		return Result{}, fmt.Errorf("%s: %w: %s", spec.Server, err, strings.TrimSpace(stderr.String()))
	}
	var result Result
	return result, json.Unmarshal(output, &result)
}

// sandboxMain is the other side of runInSandbox.
func sandboxMain() error {
	if os.Getpid() != 1 {
		return errors.New(sandboxArgument + " is for internal use")
	}
	var spec TrialSpec
	if err := json.NewDecoder(os.Stdin).Decode(&spec); err != nil {
		return err
	}
	// The data is in memory, so that the only disk stalls are those of the case.
	if err := os.MkdirAll(spec.dataDir(), 0o700); err != nil {
		return err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("making the mounts private: %w", err)
	}
	if err := errors.Join(unix.Mount("proc", "/proc", "proc", 0, ""), unix.Mount("data", spec.dataDir(), "tmpfs", 0, "size=16g")); err != nil {
		return fmt.Errorf("mounting: %w", err)
	}
	if spec.Case.MemoryMiB > 0 {
		if err := announceMemoryLimit(spec.Case.MemoryMiB); err != nil {
			return err
		}
	}
	result, err := runTrial(spec)
	if err != nil {
		return err
	}
	_, err = os.Stdout.Write(toJSON(result))
	return err
}

// announceMemoryLimit covers a cgroup mount with a directory that states a limit, from which Kvorum's launcher sizes the member.
// Nothing enforces the limit, so the oracle compares it with the member's peak.
func announceMemoryLimit(mib int) error {
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(mounts)) {
		fields := strings.Fields(line)
		directory, kind, options := fields[1], fields[2], fields[3]
		if kind == "cgroup2" || kind == "cgroup" && strings.Contains(options, "memory") {
			if err := unix.Mount("limit", directory, "tmpfs", 0, ""); err != nil {
				return fmt.Errorf("covering %s: %w", directory, err)
			}
			return os.WriteFile(filepath.Join(directory, "memory.max"), []byte(strconv.Itoa(mib<<20)+"\n"), 0o644)
		}
	}
	return errors.New("a memory limit requires a mounted cgroup file system")
}
