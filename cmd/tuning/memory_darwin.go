package tuning

import "golang.org/x/sys/unix"

// MachineMemory returns the machine's memory in bytes. It returns 4 GiB if that cannot be read.
func MachineMemory() int64 {
	memory, err := unix.SysctlUint64("hw.memsize")
	if err != nil {
		return 4 << 30
	}
	return int64(memory)
}
