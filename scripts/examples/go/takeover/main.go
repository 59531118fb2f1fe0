// SPDX-License-Identifier: BSD-3-Clause
// Continues a table for one term: takeover node1|node2|node3 HOST:PORT KEYFILE [SEED...]
package main

import (
	"context"
	"log"
	"os"
	"time"

	"starling.invalid/starling"
)

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func main() {
	name, address, keyFile, seeds, ctx := os.Args[1], os.Args[2], os.Args[3], os.Args[4:], context.Background()
	node := must(starling.Start(starling.Config{
		Cluster: "edge", Name: name, Listen: address, KeyFile: keyFile, Seeds: seeds,
		Voters: []string{"node1", "node2", "node3"},
		Groups: []starling.GroupConfig{{Name: "gateway", Candidates: []string{"node1", "node2"}, Table: "sessions"}},
	}))
	group := must(node.Group("gateway"))
	term := must(group.WaitOwned(ctx))       // blocks while this node is a standby
	log.Println("taking over", group.Keys()) // what earlier owners wrote
	for ; term.MayServe(); time.Sleep(time.Second) {
		if term.Set(name, []byte("was here")) == nil && term.Sync(ctx) == nil {
			log.Println("a standby has it") // so it survives a crash of this node
		}
	}
}
