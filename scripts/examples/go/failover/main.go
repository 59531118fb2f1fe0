// SPDX-License-Identifier: BSD-3-Clause
// An active and a standby that share a table of sessions. The active one adds ten per second.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"starling.invalid/starling"
)

func addSession(term *starling.Term, name string) error {
	if _, err := term.WriteBatch([]starling.Write{{Key: name, Value: []byte("open"), TTL: time.Hour}}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	switch err := term.Sync(ctx); {
	case err == nil:
		log.Println("acknowledged", name)
	case errors.Is(err, starling.ErrNoStandby): // serve anyway; a standby gets it later
		log.Println("no standby has", name)
	default:
		return err
	}
	return nil
}

func serve(term *starling.Term) {
	for ; term.MayServe(); time.Sleep(100 * time.Millisecond) {
		name := fmt.Sprint("session/", time.Now().UnixMilli())
		if err := addSession(term, name); err != nil {
			log.Println(err)
		}
	}
}

type session struct {
	state      []byte
	generation int
}

// follow keeps a local map equal to the table, and serves in each of this node's terms.
func follow(table *starling.Subscription) {
	sessions, generation, ctx := map[string]session{}, 0, context.Background()
	for changes, err := table.Next(ctx); err == nil; changes, err = table.Next(ctx) {
		for _, change := range changes {
			switch change.Type {
			case starling.ChangeSet:
				sessions[change.Key] = session{change.Value, generation}
			case starling.ChangeDelete:
				delete(sessions, change.Key)
			case starling.ChangeSnapshotBegin:
				generation++
			case starling.ChangeSnapshotEnd, starling.ChangeTermBegin:
				for key, s := range sessions {
					if s.generation != generation {
						delete(sessions, key)
					}
				}
			}
			if change.Type == starling.ChangeTermBegin {
				log.Println("active with", len(sessions), "sessions")
				go serve(change.Term)
			}
		}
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
		log.Fatal("usage: failover node1|node2 HOST:PORT KEYFILE [SEED...]")
	}
	pair := []string{"node1", "node2"}
	node := must(starling.Start(starling.Config{
		Cluster: "failover", Name: os.Args[1], Listen: os.Args[2], KeyFile: os.Args[3], Seeds: os.Args[4:],
		ControlSocket: os.Getenv("STARLING_SOCKET"), // for starling and starling-web

		Voters: pair,
		Groups: []starling.GroupConfig{{Name: "gateway", Candidates: pair, QuorumOptional: true, Table: "sessions"}},
	}))
	group := must(node.Group("gateway"))
	go follow(must(group.Subscribe(starling.SubscriptionConfig{})))
	stop, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	<-stop.Done()
	if err := node.Close(); err != nil { // hands the group over, with all writes
		log.Fatal(err)
	}
}
