#include <stddef.h>
#include <stdint.h>

// Returns a lower bound for the unused bytes of the calling thread's stack.
size_t cairn_stack_available(void);

// Calls the Go function with the given handle on an idle worker, or on a new one with a stack of the given size, and
// waits for it. Returns 0, or the error number if no thread could be started.
int cairn_run_on_worker(uintptr_t handle, size_t stack_bytes);
