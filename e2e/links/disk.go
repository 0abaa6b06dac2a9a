package main

import (
	"fmt"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A disk makes the members' syncs wait while it stalls.
//
// It intercepts fsync and fdatasync with a seccomp filter (see seccomp_unotify(2)), which treats both servers alike. A preloaded
// library would not reach etcd, a static binary. A frozen file system or a throttled cgroup would outlive a killed test.
type disk struct {
	stalledUntil atomic.Pointer[time.Time]
	syncs        atomic.Int64 // that were intercepted
}

// These mirror struct seccomp_notif and struct seccomp_notif_resp.
type (
	seccompNotification struct {
		id uint64
		_  [72]byte
	}
	seccompResponse struct {
		id    uint64
		_     int64
		_     int32
		flags uint32
	}
)

func (d *disk) stall(duration time.Duration) {
	end := time.Now().Add(duration)
	d.stalledUntil.Store(&end)
}

// attachThread intercepts the syncs of the calling thread, and of the processes that it starts. This cannot be undone.
func (d *disk) attachThread() error {
	listener, err := interceptSyncs()
	if err != nil {
		return err
	}
	go serveSyncs(listener, func() {
		d.syncs.Add(1)
		if end := d.stalledUntil.Load(); end != nil {
			time.Sleep(time.Until(*end))
		}
	})
	return nil
}

// interceptSyncs installs the filter on the calling thread, and returns the file descriptor that receives the syncs.
func interceptSyncs() (listener uintptr, err error) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // loads the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("installing a seccomp filter: %w", errno)
	}
	return listener, nil
}

// serveSyncs calls wait for each intercepted sync, and then lets the sync continue. It returns when the process has exited.
func serveSyncs(listener uintptr, wait func()) {
	for {
		events := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(events, -1); err != nil {
			continue // interrupted
		}
		if events[0].Revents&unix.POLLHUP != 0 {
			return
		}
		var call seccompNotification
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
			continue // a signal has interrupted the sync, which will be restarted
		}
		go func() {
			wait()
			response := seccompResponse{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			_, _, _ = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&response)))
		}()
	}
}
