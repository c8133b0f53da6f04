// Shows two holders of a redsync lock without fencepost, and that WithTries(1) avoids them.
package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"example.com/systems/bugs/native"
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
		native.Check(c.SetDeadline(time.Now().Add(5 * time.Second)))
		native.Must(c.Conn.Write(request))
		native.Must(c.Read(make([]byte, 64)))
	}
	return len(data), nil
}

func (c slowConn) Close() error { return nil }

func hasTwoHolders(wayRound bool) bool {
	socket, tries := native.Socket(), 32
	if wayRound {
		tries = 1
	}
	mutex := func(options redis.Options) *redsync.Mutex {
		options.Network, options.Addr, options.ContextTimeoutEnabled = "unix", socket, true
		locks := redsync.New(goredis.NewPool(redis.NewClient(&options)))
		return locks.NewMutex(fmt.Sprint("orders-", tries), redsync.WithTries(tries))
	}
	hasDelayed, deliveries, granted := new(atomic.Bool), make(chan func()), make(chan bool)
	a := mutex(redis.Options{})
	b := mutex(redis.Options{Dialer: func(context.Context, string, string) (net.Conn, error) {
		return slowConn{native.Must(net.Dial("unix", socket)), hasDelayed, deliveries}, nil
	}})

	native.Check(a.Lock())
	go func() {
		for b.Lock() != nil {
			time.Sleep(50 * time.Millisecond)
		}
		close(granted)
	}()
	deliver := <-deliveries // b was refused, and has sent the release of that attempt.
	native.Must(a.Unlock())
	<-granted
	deliver()
	return a.TryLock() == nil && time.Now().Before(b.Until())
}

func main() {
	native.Compare("two holders after a late release", hasTwoHolders)
}
