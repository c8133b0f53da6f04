package native

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

// Network injects faults into the connections of one client.
type Network struct {
	isCut atomic.Bool
	delay atomic.Int64
}

// Cut drops all that the client sends from now on.
func (n *Network) Cut() {
	n.isCut.Store(true)
}

// DelayNextReply holds back the next data that arrives.
func (n *Network) DelayNextReply(delay time.Duration) {
	n.delay.Store(int64(delay))
}

// Dial connects to the server's socket, whatever the address is.
func (n *Network) Dial(ctx context.Context, _ string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", Socket())
	return faultyConn{conn, n}, err
}

type faultyConn struct {
	net.Conn
	*Network
}

func (c faultyConn) Write(data []byte) (int, error) {
	if c.isCut.Load() {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

func (c faultyConn) Read(data []byte) (int, error) {
	count, err := c.Conn.Read(data)
	time.Sleep(time.Duration(c.delay.Swap(0)))
	return count, err
}
