// The Lock of Consul's own client. The argument lists the hosts of the servers.
package main

import (
	"os"
	"strings"
	"time"

	"example.com/systems/protocol"
	"github.com/hashicorp/consul/api"
)

func acquire(host, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
	config := api.DefaultConfig()
	config.Address = host + ":8500"
	client, err := api.NewClient(config)
	if err != nil {
		return nil, err
	}
	options := api.LockOptions{Key: "locks/" + name, SessionTTL: ttl.String(), LockWaitTime: wait, LockTryOnce: true}
	lock, err := client.LockOpts(&options)
	if err != nil {
		return nil, err
	}
	lost, err := lock.Lock(nil)
	if lost == nil {
		return nil, err
	}
	released := make(chan struct{})
	go func() {
		select {
		case <-lost:
			protocol.Say(protocol.Message{"lost": name})
		case <-released:
		}
	}()
	release := func() error {
		close(released)
		return lock.Unlock()
	}
	return &protocol.Grant{Release: release}, nil
}

func main() {
	hosts, current := strings.Split(os.Args[1], ","), 0
	protocol.Serve(func(name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		grant, err := acquire(hosts[current], name, ttl, wait)
		if err != nil {
			// The library talks to one agent, so the client has to move on to the next.
			current = (current + 1) % len(hosts)
		}
		return grant, err
	})
}
