// SPDX-License-Identifier: BSD-3-Clause

// `go run .` measures Pool.Pick among 20 members, beside an empty cgo call and the same pick in C.
// It is a program, because tests cannot use cgo.
package main

/*
#cgo pkg-config: starling
#include <starling/agent.h>
static void nothing(void) {}
static void pick_often(void *pool, int times) {
	struct sl_pool_member member = {.size_bytes = sizeof(member)};
	while (times-- > 0)
		sl_pool_pick(pool, times, &member, 1);
}
*/
import "C"

import (
	"fmt"
	"log"
	"reflect"
	"testing"
	"time"

	"starling.invalid/starling"
)

func main() {
	var node *starling.Node
	for i := 20; i > 0; i-- {
		var err error
		address := fmt.Sprintf("127.74.7.%d:7947", i)
		node, err = starling.Start(starling.Config{Cluster: "pick", Name: address, Listen: address,
			Seeds: []string{"127.74.7.20"}, Insecure: true})
		if err != nil {
			log.Fatal(err)
		}
	}
	for up := 0; up < 20; {
		if (<-node.Events()).Type == starling.EventUp {
			up++
		}
	}
	pool, _ := node.NewPool(starling.PoolConfig{})
	handle := reflect.ValueOf(pool).Elem().FieldByName("handle").UnsafePointer()
	const rounds, calls = 100, 100000
	var empty, inC, inGo time.Duration
	for round := 0; round < rounds; round++ {
		first := time.Now()
		for i := 0; i < calls; i++ {
			C.nothing()
		}
		second := time.Now()
		C.pick_often(handle, calls)
		third := time.Now()
		for i := uint64(0); i < calls; i++ {
			pool.Pick(i)
		}
		empty, inC, inGo = empty+second.Sub(first), inC+third.Sub(second), inGo+time.Since(third)
	}
	fmt.Printf("empty cgo call %v, pick in C %v, in Go %v: %.2f times their sum; %v allocations\n",
		empty/rounds/calls, inC/rounds/calls, inGo/rounds/calls, float64(inGo)/float64(empty+inC),
		testing.AllocsPerRun(calls, func() { pool.Pick(1) }))
}
