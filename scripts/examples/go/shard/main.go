// SPDX-License-Identifier: BSD-3-Clause

// A service that shards work: shard IP SEED KEYFILE. It sends 100 jobs a second, each to the member
// that owns it, and prints the sender of each job that it gets. A member's name is its address.
package main

import (
	"fmt"
	"log"
	"net"
	"os"
	"time"
)

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func main() {
	jobs := must(net.ListenPacket("udp", os.Args[1]+":7900"))
	ownerOf := join(os.Args[1], os.Args[2], os.Args[3])
	go func() {
		for now := range time.Tick(10 * time.Millisecond) {
			if owner, ok := ownerOf(uint64(now.UnixNano())); ok {
				jobs.WriteTo([]byte(os.Args[1]), &net.UDPAddr{IP: net.ParseIP(owner), Port: 7900})
			}
		}
	}()
	for job := make([]byte, 64); ; {
		size, _, err := jobs.ReadFrom(job)
		fmt.Printf("%s\n", job[:must(size, err)])
	}
}
