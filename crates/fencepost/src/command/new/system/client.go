// A client for fencepost. Put your own library into acquire and release.
//
// Standard output is for answers only. If the library reports that a lock is gone or was renewed,
// print {"lost": name} or {"renewed": name, "valid_ms": 9000} at any time.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand"
	"net"
	"os"
	"strings"
	"time"
)

type answer map[string]any

const deleteOwn = `"return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0"`

var hosts = strings.Split(os.Args[1], ",")
var held = map[string]uint64{}

func redis(command string) (string, error) {
	connection, err := net.DialTimeout("tcp", net.JoinHostPort(hosts[0], "6379"), time.Second/2)
	if err != nil {
		return "", err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(time.Second / 2))
	fmt.Fprintf(connection, "%s\r\n", command)
	reply, err := bufio.NewReader(connection).ReadString('\n')
	return strings.TrimSpace(reply), err
}

// A grant may have a "token". "valid_ms" says for how long from now it can be relied on.
func acquire(name string, ttl, wait time.Duration) (answer, error) {
	value := rand.Uint64()
	for until := time.Now().Add(wait); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		asked := time.Now()
		reply, err := redis(fmt.Sprintf("SET %s %d NX PX %d", name, value, ttl.Milliseconds()))
		if err != nil {
			return nil, err
		}
		if reply == "+OK" {
			held[name] = value
			return answer{"ok": true, "valid_ms": (ttl - time.Since(asked)).Milliseconds()}, nil
		}
	}
	return answer{"ok": false}, nil
}

func release(name string) (answer, error) {
	reply, err := redis(fmt.Sprintf("EVAL %s 1 %s %d", deleteOwn, name, held[name]))
	return answer{"ok": reply == ":1"}, err
}

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var request struct {
			ID       int64
			Op, Lock string
			TTL      time.Duration `json:"ttl_ms"`
			Wait     time.Duration `json:"wait_ms"`
		}
		if input.Decode(&request) != nil {
			return
		}
		var result answer
		var err error
		if request.Op == "acquire" {
			result, err = acquire(request.Lock, request.TTL*time.Millisecond, request.Wait*time.Millisecond)
		} else {
			result, err = release(request.Lock)
		}
		if err != nil {
			result = answer{"error": err.Error()}
		}
		result["id"] = request.ID
		json.NewEncoder(os.Stdout).Encode(result)
	}
}
