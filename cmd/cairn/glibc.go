//go:build cgo && linux

package main

// Pebble allocates cached blocks and memtables with malloc. By default, glibc creates several arenas and retains freed
// memtable-sized chunks in each. One arena and a low mmap threshold keep less unused memory resident. glibc reads the
// arena limit only once, when a second thread first allocates, so a constructor sets it before Go starts any threads.
//
// glibc gives threads 2 MiB of stack if "ulimit -s" is unlimited. Long statements would then be parsed on the threads
// of sql/parser/postgres/cstack, whose processor time is not charged to a role. So threads get the usual 8 MiB.

// #define _GNU_SOURCE
// #include <malloc.h>
// #include <pthread.h>
//
// static void __attribute__((constructor)) configure_glibc(void) {
// #ifdef __GLIBC__
// 	mallopt(M_ARENA_MAX, 1);
// 	mallopt(M_MMAP_THRESHOLD, 256 << 10);
//
// 	pthread_attr_t attributes;
// 	if (pthread_getattr_default_np(&attributes) == 0) {
// 		pthread_attr_setstacksize(&attributes, 8 << 20);
// 		pthread_setattr_default_np(&attributes);
// 		pthread_attr_destroy(&attributes);
// 	}
// #endif
// }
import "C"
