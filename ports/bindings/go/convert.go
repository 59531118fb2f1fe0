// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <stdlib.h>
// #include <string.h>
// #include <starling/endpoint.h>
import "C"

import (
	"net/netip"
	"unsafe"
)

// copyToCString copies text into a longer, zeroed buffer. An embedded NUL would silently truncate the C
// string, so it becomes another control character, which the library rejects.
func copyToCString(buffer, text []byte) *C.char {
	for i, b := range text {
		if b == 0 {
			b = 1
		}
		buffer[i] = b
	}
	return (*C.char)(unsafe.Pointer(&buffer[0]))
}

// cString returns a C string in Go memory, for use as an argument.
func cString(s string) *C.char { return copyToCString(make([]byte, len(s)+1), []byte(s)) }

// cBytes copies b, because b may point into a struct that holds Go pointers, which cgo refuses to
// pass to C.
func cBytes(b []byte) unsafe.Pointer { return unsafe.Pointer(&append(b[:len(b):len(b)], 0)[0]) }

func goAddr(endpoint *C.struct_sl_endpoint) netip.AddrPort {
	if endpoint.port == 0 {
		return netip.AddrPort{}
	}
	ip := netip.AddrFrom16(*(*[16]byte)(unsafe.Pointer(&endpoint.ip)))
	return netip.AddrPortFrom(ip.Unmap(), uint16(endpoint.port))
}

// readAll calls a library function that fills an array and returns the number of elements copied,
// until the array has space to spare. The first element carries the structure's size.
func readAll[T any](first T, capacity int, read func(array *T, capacity C.uint) int) []T {
	for {
		array := make([]T, capacity)
		array[0] = first
		count := read(&array[0], C.uint(capacity))
		if count < 0 {
			return nil
		}
		if count < capacity {
			return array[:count]
		}
		capacity *= 4
	}
}

// arena owns C memory for structures and arrays, in which cgo forbids Go pointers, and for secrets.
type arena [][]byte

func (a *arena) alloc(size int) unsafe.Pointer {
	block := C.CBytes(make([]byte, size))
	*a = append(*a, unsafe.Slice((*byte)(block), size))
	return block
}

func (a *arena) text(text []byte) *C.char {
	size := len(text) + 1
	return copyToCString(unsafe.Slice((*byte)(a.alloc(size)), size), text)
}

// optional is like text, but returns NULL for an empty text.
func (a *arena) optional(text []byte) *C.char {
	if len(text) == 0 {
		return nil
	}
	return a.text(text)
}

// strings returns a NULL-terminated array.
func (a *arena) strings(list []string) **C.char {
	array := (**C.char)(a.alloc((len(list) + 1) * C.sizeof_uintptr_t))
	for i, s := range list {
		unsafe.Slice(array, len(list))[i] = a.text([]byte(s))
	}
	return array
}

// free wipes the memory first, because it can contain keys.
func (a *arena) free() {
	for _, block := range *a {
		C.explicit_bzero(unsafe.Pointer(&block[0]), C.size_t(len(block)))
		C.free(unsafe.Pointer(&block[0]))
	}
}
