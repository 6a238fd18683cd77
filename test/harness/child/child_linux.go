package child

import "syscall"

// EndWithParent adds to the attributes of a new process that it receives a signal when this process dies.
func EndWithParent(signal syscall.Signal, attributes syscall.SysProcAttr) *syscall.SysProcAttr {
	attributes.Pdeathsig = signal
	return &attributes
}
