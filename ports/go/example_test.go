// SPDX-License-Identifier: BSD-3-Clause

package starling_test

import (
	"context"
	"fmt"
	"log"

	"starling.invalid/starling"
)

// A node that is alone gets all jobs. Real nodes have Seeds and a KeyFile.
func Example() {
	node, err := starling.Start(starling.Config{Cluster: "jobs", Name: "one", Listen: "127.0.0.1:0", Insecure: true})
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
	// Output: one true
}

func ExampleNode_Send() {
	node, err := starling.Start(starling.Config{Cluster: "jobs", Name: "one", Listen: "127.0.0.1:0", Insecure: true})
	if err != nil {
		log.Fatal(err)
	}
	if err := node.Send(context.Background(), "one", []byte("job 42")); err != nil {
		log.Fatal(err)
	}
	event := <-node.Messages()
	fmt.Printf("%s from %s\n", event.Payload, event.Member)
	node.Close()
	// Output: job 42 from one
}
