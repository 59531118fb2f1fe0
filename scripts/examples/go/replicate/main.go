// SPDX-License-Identifier: BSD-3-Clause

// Replicate shares a set of records that are too large for gossip and must outlive their writer.
// Starling finds the peers and shows whose copy differs; TCP transfers the data.
//
// Usage: replicate NAME HOST:PORT KEYFILE [SEED...]
//
// Each line on standard input adds a record. The TCP port is neither encrypted nor authenticated,
// so use mutual TLS in production.
package main

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/gob"
	"io"
	"log"
	"net"
	"os"
	"sync"
	"time"

	"starling.invalid/starling"
)

const (
	maxTransferBytes = 64 << 20
	transferTimeout  = 5 * time.Second
)

// replica is a grow-only set, so merges can be repeated and reordered.
type replica struct {
	mu      sync.Mutex
	records []string // append-only
	known   map[string]bool
	digest  [sha256.Size]byte // XOR of the records' hashes, which is independent of their order
}

func (r *replica) merge(records ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, record := range records {
		if r.known[record] {
			continue
		}
		r.known[record] = true
		r.records = append(r.records, record)
		for i, b := range sha256.Sum256([]byte(record)) {
			r.digest[i] ^= b
		}
		log.Printf("stored %.20q (%d bytes)", record, len(record))
	}
}

func (r *replica) snapshot() ([]string, [sha256.Size]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.records, r.digest
}

func (r *replica) readInput() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, maxTransferBytes)
	for lines.Scan() {
		r.merge(lines.Text())
	}
}

func (r *replica) serve(listener net.Listener) {
	for {
		conn := must(listener.Accept())
		go func() {
			defer conn.Close()
			conn.SetDeadline(time.Now().Add(transferTimeout))
			records, _ := r.snapshot()
			if err := gob.NewEncoder(conn).Encode(records); err != nil {
				log.Print(err)
			}
		}()
	}
}

func (r *replica) fetch(address string) error {
	conn, err := net.DialTimeout("tcp", address, transferTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(transferTimeout))
	var records []string
	if err := gob.NewDecoder(io.LimitReader(conn, maxTransferBytes)).Decode(&records); err != nil {
		return err
	}
	r.merge(records...)
	return nil
}

// reconcile compares state instead of following events, so the next round repairs any failure.
func (r *replica) reconcile(node *starling.Node) {
	self := node.LocalMember().Name
	for _, member := range node.Members() {
		_, ours := r.snapshot()
		theirs, ok := node.Get(member.Name, "digest")
		if !member.Up || !ok || bytes.Equal(theirs, ours[:]) || member.Name == self {
			continue
		}
		if err := r.fetch(node.Tags(member.Name)["sync"]); err != nil {
			log.Printf("cannot fetch from %s: %v", member.Name, err)
		}
	}
	_, digest := r.snapshot()
	if published, _ := node.Get(self, "digest"); bytes.Equal(published, digest[:]) {
		return
	}
	if err := node.Set("digest", digest[:]); err != nil {
		log.Print(err)
	}
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: replicate NAME HOST:PORT KEYFILE [SEED...]")
	}
	listener := must(net.Listen("tcp", os.Args[2]))
	node := must(starling.Start(starling.Config{
		Cluster: "replicate",
		Name:    os.Args[1],
		Listen:  os.Args[2],
		KeyFile: os.Args[3],
		Seeds:   os.Args[4:],
		Tags:    map[string]string{"sync": listener.Addr().String()},
		Log:     func(level, message string) { log.Println(level, message) },
	}))
	r := &replica{known: map[string]bool{}}
	go r.serve(listener)
	go r.readInput()
	for range time.Tick(500 * time.Millisecond) {
		r.reconcile(node)
	}
}
