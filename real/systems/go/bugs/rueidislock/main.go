// Shows two holders of a rueidislock lock, and a waiter that misses a free lock, without fencepost.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"example.com/systems/bugs/native"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

// connect adds the options of the README.
func connect(options rueidislock.LockerOption, network *native.Network) rueidislock.Locker {
	options.KeyMajority, options.NoLoopTracking = 1, true
	options.ClientOption.InitAddress = []string{native.Socket()}
	options.ClientOption.DialCtxFn = func(ctx context.Context, socket string, _ *net.Dialer, _ *tls.Config) (net.Conn, error) {
		return network.Dial(ctx, socket)
	}
	return native.Must(rueidislock.NewLocker(options))
}

func hasTwoHolders(wayRound bool) bool {
	// TryNextAfter is raised to avoid the other bug. Renewals do not use it.
	options := rueidislock.LockerOption{TryNextAfter: time.Second}
	if wayRound {
		const short = 300 * time.Millisecond
		options.ClientOption = rueidis.ClientOption{
			DisableRetry: true, ConnWriteTimeout: short, Dialer: net.Dialer{Timeout: short, KeepAlive: short},
		}
	}
	lock := func(network *native.Network) context.Context {
		held, _, err := connect(options, network).WithContext(context.Background(), fmt.Sprint("orders-", wayRound))
		return native.Must(held, err)
	}
	network := new(native.Network)
	first := lock(network)
	// The cut comes just before the first renewal, which leaves the least time to notice it.
	time.Sleep(2300 * time.Millisecond)
	network.Cut()
	second := lock(new(native.Network))
	return native.Overlaps(first, second)
}

func missesFreeLock(wayRound bool) bool {
	options, network := rueidislock.LockerOption{}, new(native.Network)
	if wayRound {
		options.TryNextAfter = time.Second
	}
	locker := connect(options, network)
	defer locker.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 12*time.Second)
	defer cancel()
	network.DelayNextReply(50 * time.Millisecond)
	_, _, err := locker.WithContext(ctx, fmt.Sprint("unused-", wayRound))
	return err == context.DeadlineExceeded
}

func main() {
	native.Compare("two holders after the first is cut off", hasTwoHolders)
	native.Compare("no grant of a free lock for 12 s after one late reply", missesFreeLock)
}
