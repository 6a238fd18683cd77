package postgres

/*
#define _GNU_SOURCE
#include <pthread.h>

// The grammar runs on the C stack of any of Go's threads, and guard.go assumes that this has 8 MiB. That is the usual
// size, but glibc chooses 2 MiB if "ulimit -s" is unlimited. This function runs before Go starts its first thread.
__attribute__((constructor)) static void ensure_thread_stack(void) {
	const size_t needed = 8 << 20;
	size_t size = 0;
	pthread_attr_t attributes;
	if (pthread_getattr_default_np(&attributes) != 0) {
		return;
	}
	if (pthread_attr_getstacksize(&attributes, &size) == 0 && size < needed) {
		pthread_attr_setstacksize(&attributes, needed);
		pthread_setattr_default_np(&attributes);
	}
	pthread_attr_destroy(&attributes);
}
*/
import "C"
