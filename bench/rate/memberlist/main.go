// SPDX-License-Identifier: BSD-3-Clause

// Runs a HashiCorp memberlist node on loopback with the default LAN configuration, as a ping target
// for `starling-bench compare`. It prints its UDP port at startup, and its total CPU time in
// nanoseconds for each line on standard input.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"io/ioutil"
	"os"
	"syscall"

	"github.com/hashicorp/memberlist"
)

func main() {
	secret := flag.String("secret", "", "16 bytes: encrypt with AES-128-GCM")
	flag.Parse()
	config := memberlist.DefaultLANConfig()
	config.Name = "bench"
	config.BindAddr = "127.0.0.1"
	config.BindPort = 0
	config.AdvertisePort = 0
	config.LogOutput = ioutil.Discard
	if *secret != "" {
		config.SecretKey = []byte(*secret)
	}
	list, err := memberlist.Create(config)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(list.LocalNode().Port)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			os.Exit(1)
		}
		fmt.Println(usage.Utime.Nano() + usage.Stime.Nano())
	}
}
