// SPDX-License-Identifier: BSD-3-Clause
// Joins an encrypted cluster and prints its events: member NAME HOST:PORT KEYFILE [SEED...]
package main

import (
	"log"
	"os"

	"starling.invalid/starling"
)

func main() {
	node, err := starling.Start(starling.Config{Cluster: "demo", Name: os.Args[1], Listen: os.Args[2],
		KeyFile: os.Args[3], Seeds: os.Args[4:]})
	if err != nil {
		log.Fatal(err)
	}
	for event := range node.Events() {
		log.Println(event.Type, event.Member)
	}
}
