// The Locker of rueidislock, with the options of its README. The argument is the host of Redis.
package main

import (
	"context"
	"sync"
	"time"

	"example.com/systems/protocol"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"
)

var (
	connecting sync.Mutex
	shared     rueidislock.Locker
)

// connect creates the Locker at its first use, because that fails while Redis is down.
func connect(ttl time.Duration) (_ rueidislock.Locker, err error) {
	connecting.Lock()
	defer connecting.Unlock()
	if shared == nil {
		shared, err = rueidislock.NewLocker(rueidislock.LockerOption{
			ClientOption:   rueidis.ClientOption{InitAddress: protocol.Addresses("6379")},
			KeyValidity:    ttl,
			KeyMajority:    1,
			NoLoopTracking: true,
		})
	}
	return shared, err
}

func acquire(ctx context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
	locker, err := connect(ttl)
	if err != nil {
		return nil, err
	}
	// A deadline on the context would also end the lock, so a timer ends the wait.
	ctx, cancel := context.WithCancel(ctx)
	timeout := time.AfterFunc(wait, cancel)
	held, unlock, err := locker.WithContext(ctx, name)
	if !timeout.Stop() {
		return nil, protocol.ErrRefused
	}
	if err != nil {
		return nil, err
	}
	return &protocol.Grant{Lost: held.Done(), Release: func() error {
		unlock()
		return nil
	}}, nil
}

func main() {
	protocol.Serve(acquire)
}
