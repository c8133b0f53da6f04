// The Lock of Consul's own client. The argument lists the hosts of the servers.
package main

import (
	"cmp"
	"context"
	"errors"
	"time"

	"example.com/systems/protocol"
	"github.com/hashicorp/consul/api"
)

func acquire(client *api.Client, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
	options := api.LockOptions{Key: "locks/" + name, SessionTTL: ttl.String(), LockWaitTime: wait, LockTryOnce: true}
	lock, err := client.LockOpts(&options)
	if err != nil {
		return nil, err
	}
	// LockWaitTime does not limit the pause of 5 s during a lock delay.
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	lost, err := lock.Lock(ctx.Done())
	if lost == nil {
		return nil, cmp.Or(err, protocol.ErrRefused)
	}
	return &protocol.Grant{Lost: lost, Release: lock.Unlock}, nil
}

func main() {
	var clients []*api.Client
	for _, address := range protocol.Addresses("8500") {
		client, err := api.NewClient(&api.Config{Address: address})
		if err != nil {
			panic(err)
		}
		clients = append(clients, client)
	}
	current := 0
	protocol.Serve(func(_ context.Context, name string, ttl, wait time.Duration) (*protocol.Grant, error) {
		grant, err := acquire(clients[current], name, ttl, wait)
		if err != nil && !errors.Is(err, protocol.ErrRefused) {
			// The library talks to one agent, so the client has to move on to the next.
			current = (current + 1) % len(clients)
		}
		return grant, err
	})
}
