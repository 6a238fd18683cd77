//go:build !linux

package child

import "syscall"

// EndWithParent returns the attributes unchanged. The new process ends only if the test's cleanup runs.
func EndWithParent(_ syscall.Signal, attributes syscall.SysProcAttr) *syscall.SysProcAttr {
	return &attributes
}
