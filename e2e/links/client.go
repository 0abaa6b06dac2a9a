package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A client is etcd's Go client with its default settings, and an HTTP/1 client, for one member and from one address.
type client struct {
	*clientv3.Client
	url      string
	address  netip.Addr
	http     *http.Client
	recorder *recorder
	// established makes it a fault if the member closes the client's connection.
	established atomic.Bool
}

// newClient does not wait for a connection. The client reports its received bytes and its watch resets to the recorder.
func (t *trial) newClient(member int, address netip.Addr, r *recorder) (*client, error) {
	c := &client{url: t.clientURL(member), address: address, recorder: r}
	c.http = &http.Client{Transport: &http.Transport{
		DialContext:     func(ctx context.Context, _, target string) (net.Conn, error) { return c.dial(ctx, target) },
		TLSClientConfig: t.certificate.clientConfig,
	}}
	var err error
	c.Client, err = clientv3.New(clientv3.Config{
		Endpoints: []string{c.url},
		TLS:       t.certificate.clientConfig,
		Logger:    zap.NewNop(),
		DialOptions: []grpc.DialOption{
			grpc.WithContextDialer(c.dial),
			grpc.WithChainUnaryInterceptor(c.interceptAttempt),
			grpc.WithChainStreamInterceptor(c.interceptStream),
		},
	})
	return c, err
}

func (c *client) dial(ctx context.Context, target string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: c.address.AsSlice()}}
	connection, err := dialer.DialContext(ctx, "tcp", target)
	if err != nil {
		return nil, err
	}
	return &observedConnection{connection, c}, nil
}

// An observedConnection counts what the member sends, including TLS and HTTP/2 framing, but not TCP's retransmissions.
type observedConnection struct {
	net.Conn
	client *client
}

func (o *observedConnection) Read(buffer []byte) (int, error) {
	n, err := o.Conn.Read(buffer)
	o.client.recorder.bytes.Add(int64(n))
	return n, err
}

// Close is how gRPC reacts to every way of losing a connection: an end of file, a reset, and a GOAWAY frame.
func (o *observedConnection) Close() error {
	if o.client.established.Swap(false) {
		o.client.recorder.fault("connection", errors.New("closed after the client had been served"))
	}
	return o.Conn.Close()
}

// interceptAttempt runs below clientv3's retries, and therefore sees each attempt of a call.
func (c *client) interceptAttempt(ctx context.Context, method string, request, response any, connection *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, response, connection, options...)
	retryable := []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled}
	if ctx.Err() == nil && slices.Contains(retryable, status.Code(err)) {
		c.recorder.retryable(err)
	}
	return err
}

// interceptStream reveals the resets of watch streams, which clientv3 hides by opening a new stream.
func (c *client) interceptStream(ctx context.Context, description *grpc.StreamDesc, connection *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, description, connection, method, options...)
	if err != nil || method != pb.Watch_Watch_FullMethodName {
		return stream, err
	}
	return &observedWatchStream{stream, ctx, c.recorder}, nil
}

type observedWatchStream struct {
	grpc.ClientStream
	caller   context.Context // done once the client itself has closed the stream
	recorder *recorder
}

func (o *observedWatchStream) RecvMsg(message any) error {
	err := o.ClientStream.RecvMsg(message)
	if err != nil && o.caller.Err() == nil {
		o.recorder.fault("watch stream reset", err)
	}
	return err
}

// request sends an HTTP request, and returns the body of a successful response.
func (c *client) request(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %.200s", response.Status, content)
	}
	return content, err
}
