//go:build cgo && linux

package main

// Pebble allocates cached blocks and memtables with malloc. By default, glibc creates several arenas and retains freed
// memtable-sized chunks in each. One arena and a low mmap threshold keep less unused memory resident. glibc reads the
// arena limit only once, when a second thread first allocates, so a constructor sets it before Go starts any threads.

// #include <malloc.h>
//
// static void __attribute__((constructor)) keepTogether(void) {
// #ifdef __GLIBC__
// 	mallopt(M_ARENA_MAX, 1);
// 	mallopt(M_MMAP_THRESHOLD, 256 << 10);
// #endif
// }
import "C"
