// SPDX-License-Identifier: BSD-3-Clause

//go:build ignore

package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/memberlist"
)

func join(ip, seed, keyFile string) (ownerOf func(job uint64) (string, bool)) {
	key := sha256.Sum256(must(os.ReadFile(keyFile)))
	config := memberlist.DefaultLANConfig()
	config.Name, config.BindAddr, config.SecretKey, config.LogOutput = ip, ip, key[:16], io.Discard
	list := must(memberlist.Create(config))
	must(list.Join([]string{seed}))
	return func(job uint64) (owner string, ok bool) {
		best := ""
		for _, member := range list.Members() { // rendezvous hashing
			if hash := sha256.Sum256([]byte(fmt.Sprint(job, member.Name))); string(hash[:]) > best {
				best, owner = string(hash[:]), member.Name
			}
		}
		return owner, owner != ""
	}
}
