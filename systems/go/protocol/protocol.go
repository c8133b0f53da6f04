// Package protocol answers fencepost's lines of JSON for the Go clients.
package protocol

import (
	"encoding/json"
	"os"
	"sync"
	"time"
)

// Message is an answer or a notice.
type Message map[string]any

// Grant is a lock that the client holds.
type Grant struct {
	// Token is the fencing token, or 0 if there is none.
	Token int64
	// Until is the end of the lease, or zero if the library does not tell it.
	Until   time.Time
	Release func() error
}

// Acquire takes a lock. It returns no grant and no error if the wait is over.
type Acquire func(name string, ttl, wait time.Duration) (*Grant, error)

var output sync.Mutex

// Say prints a message. Any goroutine may call it.
func Say(message Message) {
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(message); err != nil {
		panic(err)
	}
}

// Serve answers requests until the standard input ends.
func Serve(acquire Acquire) {
	held := map[string]*Grant{}
	for input := json.NewDecoder(os.Stdin); ; {
		var request struct {
			ID     int64  `json:"id"`
			Op     string `json:"op"`
			Lock   string `json:"lock"`
			TTLMs  int64  `json:"ttl_ms"`
			WaitMs int64  `json:"wait_ms"`
		}
		if input.Decode(&request) != nil {
			return
		}
		answer := Message{"id": request.ID, "ok": true}
		var err error
		if request.Op == "acquire" {
			ttl, wait := time.Duration(request.TTLMs), time.Duration(request.WaitMs)
			held[request.Lock], err = acquire(request.Lock, ttl*time.Millisecond, wait*time.Millisecond)
			describe(held[request.Lock], answer)
		} else {
			err = held[request.Lock].Release()
		}
		if err != nil {
			answer = Message{"id": request.ID, "error": err.Error()}
		}
		Say(answer)
	}
}

func describe(grant *Grant, answer Message) {
	if grant == nil {
		answer["ok"] = false
		return
	}
	if grant.Token != 0 {
		answer["token"] = grant.Token
	}
	if !grant.Until.IsZero() {
		answer["valid_ms"] = time.Until(grant.Until).Milliseconds()
	}
}
