// Shows two holders of a redsync lock without fencepost, and that WithTries(1) avoids them.
// It starts its own redis-server, and delays one release. It fails if the result is another.
package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

// slowConn holds back the first script of its client. As with TCP, closing it does not recall what was sent.
type slowConn struct {
	net.Conn
	hasDelayed *atomic.Bool
	deliveries chan func()
}

func (c slowConn) Write(data []byte) (int, error) {
	if !bytes.Contains(data, []byte("evalsha")) || c.hasDelayed.Swap(true) {
		return c.Conn.Write(data)
	}
	request := bytes.Clone(data)
	c.deliveries <- func() {
		check(c.SetDeadline(time.Now().Add(5 * time.Second)))
		must(c.Conn.Write(request))
		must(c.Read(make([]byte, 64)))
	}
	return len(data), nil
}

func (c slowConn) Close() error { return nil }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func hasTwoHolders(socket string, tries int) bool {
	mutex := func(options redis.Options) *redsync.Mutex {
		options.Network, options.Addr, options.ContextTimeoutEnabled = "unix", socket, true
		locks := redsync.New(goredis.NewPool(redis.NewClient(&options)))
		return locks.NewMutex(fmt.Sprint("orders-", tries), redsync.WithTries(tries))
	}
	hasDelayed, deliveries, granted := new(atomic.Bool), make(chan func()), make(chan bool)
	a := mutex(redis.Options{})
	b := mutex(redis.Options{Dialer: func(context.Context, string, string) (net.Conn, error) {
		return slowConn{must(net.Dial("unix", socket)), hasDelayed, deliveries}, nil
	}})

	check(a.Lock())
	go func() {
		for b.Lock() != nil {
			time.Sleep(50 * time.Millisecond)
		}
		close(granted)
	}()
	deliver := <-deliveries // b was refused, and has sent the release of that attempt.
	must(a.Unlock())
	<-granted
	deliver()
	return a.TryLock() == nil && time.Now().Before(b.Until())
}

func main() {
	folder := must(os.MkdirTemp("", "redsync"))
	defer os.RemoveAll(folder)
	socket := folder + "/socket"
	server := exec.Command("redis-server", "--port", "0", "--unixsocket", socket, "--save", "", "--dir", folder)
	check(server.Start())
	defer server.Process.Kill()
	time.Sleep(time.Second)

	for _, tries := range []int{32, 1} {
		found := hasTwoHolders(socket, tries)
		fmt.Printf("WithTries(%d): two holders: %t\n", tries, found)
		if found != (tries > 1) {
			panic("unexpected result")
		}
	}
}
