// SPDX-License-Identifier: BSD-3-Clause

//go:build starling_static

// This is a separate file because the build cache ignores conditions on pkg-config directives.

package starling

// #cgo pkg-config: --static starling
import "C"
