package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

const (
	// volumeLatency is what each read, write, and flush takes. A sync is a write and a flush.
	volumeLatency = time.Millisecond

	// bytesPerOperation is the largest request that counts as one operation.
	bytesPerOperation = 256 << 10

	// volumeBurst is how much unused time a volume may make up for. Threads wake up late on a busy machine.
	volumeBurst = 10 * time.Millisecond
)

// A volume is a file that is as slow as a cloud volume. Below a loop device, it slows down whatever misses the page cache,
// including page faults.
type volume struct {
	fs.Inode
	image               *os.File
	size                int64
	operationsPerSecond float64
	bytesPerSecond      float64

	mutex          sync.Mutex
	operationsDone time.Time // when the requests so far have used up their share of each limit
	bytesDone      time.Time
}

// volumeMain mounts a volume, prints a line, and unmounts it at the end of its input. The benchmarks use it.
//
// The arguments are the file with the data, a directory in which the file "volume" appears, and the operations and bytes per second.
func volumeMain(arguments []string) error {
	if len(arguments) != 4 {
		return errors.New(volumeArgument + " takes an image, a mount point, and two rates")
	}
	image, err := os.OpenFile(arguments[0], os.O_RDWR, 0)
	if err != nil {
		return err
	}
	v := &volume{image: image}
	var errs [3]error
	v.size, errs[0] = image.Seek(0, io.SeekEnd)
	v.operationsPerSecond, errs[1] = strconv.ParseFloat(arguments[2], 64)
	v.bytesPerSecond, errs[2] = strconv.ParseFloat(arguments[3], 64)
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	forever := time.Hour * 24
	root := &fs.Inode{}
	server, err := fs.Mount(arguments[1], root, &fs.Options{
		AttrTimeout: &forever,
		OnAdd: func(ctx context.Context) {
			root.AddChild("volume", root.NewPersistentInode(ctx, v, fs.StableAttr{}), false)
		},
		MountOptions: fuse.MountOptions{
			DirectMountStrict: true,
			ExtraCapabilities: fuse.CAP_ASYNC_DIO, // or the loop device would send one request at a time
			MaxBackground:     256,
			MaxWrite:          bytesPerOperation,
			DisableXAttrs:     true,
		},
	})
	if err != nil {
		return err
	}
	fmt.Println("mounted")
	_, err = io.Copy(io.Discard, os.Stdin)
	return errors.Join(err, server.Unmount())
}

// admit returns when a request that begins now is complete.
func (v *volume) admit(bytes int) time.Time {
	now := time.Now()
	v.mutex.Lock()
	defer v.mutex.Unlock()
	v.operationsDone = later(v.operationsDone, now.Add(-volumeBurst)).Add(time.Duration(1e9 / v.operationsPerSecond))
	v.bytesDone = later(v.bytesDone, now.Add(-volumeBurst)).Add(time.Duration(1e9 * float64(bytes) / v.bytesPerSecond))
	return later(now.Add(volumeLatency), later(v.operationsDone, v.bytesDone))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (v *volume) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = syscall.S_IFREG|0o600, uint64(v.size)
	return 0
}

func (v *volume) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO, 0
}

func (v *volume) Read(_ context.Context, _ fs.FileHandle, buffer []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	done := v.admit(len(buffer))
	n, err := v.image.ReadAt(buffer, offset)
	sleepPrecisely(time.Until(done))
	return fuse.ReadResultData(buffer[:n]), fs.ToErrno(err)
}

func (v *volume) Write(_ context.Context, _ fs.FileHandle, data []byte, offset int64) (uint32, syscall.Errno) {
	done := v.admit(len(data))
	n, err := v.image.WriteAt(data, offset)
	sleepPrecisely(time.Until(done))
	return uint32(n), fs.ToErrno(err)
}

// Fsync only takes its time, so that the real disk adds none.
func (v *volume) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	sleepPrecisely(volumeLatency)
	return 0
}
