// SPDX-License-Identifier: BSD-3-Clause

//go:build !starling_static

package starling

// #cgo pkg-config: starling
import "C"
