// Connect opens many connections to a server with TLS, and closes each as soon as the server has greeted it in HTTP/2. Both
// sides present certificates. benchmarks/compare runs it on the machine of the server, so it takes as little time as it can:
// it uses one core, and does not check who has signed the server's certificate. The server's work is the same.
//
//	connect -endpoint 127.0.0.1:2379 -cert tls.crt -key tls.key -rate 1000 -seconds 5
//
// It prints how many connections succeeded per second. If the server is too slow for the rate, the connections wait for it.
package main

import (
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"log"
	"runtime"
	"runtime/debug"
	"sync"
	"time"
)

// How many connections may be under way at the same time.
const most = 64

// What clients of HTTP/2 say first: the preface, and empty settings.
const greeting = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"

const frameHeadBytes = 9

func main() {
	endpoint := flag.String("endpoint", "127.0.0.1:2379", "host:port of the server")
	cert := flag.String("cert", "", "file with the certificate of the client")
	key := flag.String("key", "", "file with its key")
	rate := flag.Int("rate", 1000, "new connections per second")
	seconds := flag.Int("seconds", 5, "how long")
	flag.Parse()

	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	config := configuration(*cert, *key)
	due := make(chan struct{})
	var workers sync.WaitGroup
	for range most {
		workers.Go(func() {
			for range due {
				connect(*endpoint, config)
			}
		})
	}
	begin := time.Now()
	length := time.Duration(*seconds) * time.Second
	done := 0
	for time.Since(begin) < length {
		time.Sleep(time.Until(begin.Add(time.Duration(done) * time.Second / time.Duration(*rate))))
		due <- struct{}{}
		done++
	}
	close(due)
	workers.Wait()
	fmt.Printf("%.1f\n", float64(done)/time.Since(begin).Seconds())
}

func configuration(cert, key string) *tls.Config {
	own, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		log.Fatal(err)
	}
	return &tls.Config{
		Certificates:       []tls.Certificate{own},
		InsecureSkipVerify: true,
		NextProtos:         []string{"h2"},
		// By default, Go adds a key exchange that resists quantum computers. It costs both sides a third more time.
		CurvePreferences: []tls.CurveID{tls.X25519},
	}
}

func connect(endpoint string, config *tls.Config) {
	connection, err := tls.Dial("tcp", endpoint, config)
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	if _, err := io.WriteString(connection, greeting); err != nil {
		log.Fatal(err)
	}
	if _, err := io.ReadFull(connection, make([]byte, frameHeadBytes)); err != nil {
		log.Fatal(err)
	}
}
