#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "_cgo_export.h"

size_t cairn_stack_available(void) {
#if defined(__linux__) && defined(__OPTIMIZE__)
	static __thread void *lowest;
	if (lowest == NULL) {
		pthread_attr_t attributes;
		size_t size;
		if (pthread_getattr_np(pthread_self(), &attributes) != 0) {
			return 0;
		}
		pthread_attr_getstack(&attributes, &lowest, &size);
		pthread_attr_destroy(&attributes);
	}
	return (char *)__builtin_frame_address(0) - (char *)lowest;
#else
	// The callers' needs have been measured only in optimized code on Linux, so other builds get a worker's ample stack.
	return 0;
#endif
}

struct worker {
	uintptr_t handle; // 0 while the worker has nothing to do
	pthread_cond_t changed;
	struct worker *next_idle;
};

// The mutex guards the list and all workers.
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct worker *idle;

static void *work(void *argument) {
	struct worker *w = argument;
	pthread_mutex_lock(&mutex);
	for (;;) {
		while (w->handle == 0) {
			pthread_cond_wait(&w->changed, &mutex);
		}
		uintptr_t handle = w->handle;
		pthread_mutex_unlock(&mutex);
		cairnCallHandle(handle);
		pthread_mutex_lock(&mutex);
		w->handle = 0;
		pthread_cond_broadcast(&w->changed);
	}
	return NULL;
}

static int start_thread(struct worker *w, size_t stack_bytes) {
	pthread_t thread;
	pthread_attr_t attributes;
	int status = pthread_attr_init(&attributes);
	if (status != 0) {
		return status;
	}
	status = pthread_attr_setstacksize(&attributes, stack_bytes);
	if (status == 0) {
		status = pthread_create(&thread, &attributes, work, w);
	}
	pthread_attr_destroy(&attributes);
	return status;
}

// The caller holds the mutex.
static int ensure_idle_worker(size_t stack_bytes) {
	if (idle != NULL) {
		return 0;
	}
	struct worker *w = calloc(1, sizeof *w);
	if (w == NULL) {
		return ENOMEM;
	}
	int status = pthread_cond_init(&w->changed, NULL);
	if (status == 0) {
		status = start_thread(w, stack_bytes);
	}
	if (status != 0) {
		free(w);
		return status;
	}
	idle = w;
	return 0;
}

int cairn_run_on_worker(uintptr_t handle, size_t stack_bytes) {
	pthread_mutex_lock(&mutex);
	int status = ensure_idle_worker(stack_bytes);
	if (status == 0) {
		struct worker *w = idle;
		idle = w->next_idle;
		w->handle = handle;
		pthread_cond_broadcast(&w->changed);
		while (w->handle != 0) {
			pthread_cond_wait(&w->changed, &mutex);
		}
		w->next_idle = idle;
		idle = w;
	}
	pthread_mutex_unlock(&mutex);
	return status;
}
