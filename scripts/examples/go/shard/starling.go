// SPDX-License-Identifier: BSD-3-Clause

package main

import "starling.invalid/starling"

func join(ip, seed, keyFile string) (ownerOf func(job uint64) (string, bool)) {
	node := must(starling.Start(starling.Config{
		Cluster: "shard", Name: ip, Listen: ip + ":7947", Seeds: []string{seed}, KeyFile: keyFile}))
	return must(node.NewPool(starling.PoolConfig{})).Pick
}
