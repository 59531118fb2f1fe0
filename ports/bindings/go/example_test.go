// SPDX-License-Identifier: BSD-3-Clause

package starling_test

import (
	"context"
	"fmt"
	"log"

	"starling.invalid/starling"
)

// A standalone node gets all jobs. In production, also set Seeds and KeyFile.
func Example() {
	node, err := starling.Start(starling.Config{Cluster: "jobs", Name: "node1", Listen: "127.0.0.1:0", Insecure: true})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	if err := node.WaitJoined(context.Background()); err != nil {
		log.Fatal(err)
	}
	workers, err := node.NewPool(starling.PoolConfig{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(workers.Pick(42))
	// Output: node1 true
}

func ExampleNode_Send() {
	node, err := starling.Start(starling.Config{Cluster: "jobs", Name: "node1", Listen: "127.0.0.1:0", Insecure: true})
	if err != nil {
		log.Fatal(err)
	}
	if err := node.Send(context.Background(), "node1", []byte("job 42")); err != nil {
		log.Fatal(err)
	}
	message := <-node.Messages()
	fmt.Printf("%s from %s\n", message.Payload, message.From)
	node.Close()
	// Output: job 42 from node1
}

func ExampleNode_Subscribe() {
	node, err := starling.Start(starling.Config{Cluster: "jobs", Name: "node1", Listen: "127.0.0.1:0", Insecure: true,
		Tags: map[string]string{"role": "cache"}})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	tags, err := node.Subscribe(starling.SubscriptionConfig{Prefix: "tag/"})
	if err != nil {
		log.Fatal(err)
	}
	for {
		changes, err := tags.Next(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		for _, change := range changes {
			if change.Type == starling.ChangeSet {
				fmt.Printf("%s has %s=%s\n", change.Member, change.Key, change.Value)
				return
			}
		}
	}
	// Output: node1 has tag/role=cache
}
