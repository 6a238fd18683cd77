package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// ControlGroup returns the directory of this process's group for a cgroup v1 controller, or "".
func ControlGroup(controller string) string {
	groups, _ := os.ReadFile("/proc/self/cgroup") // The kernel may have no control groups.
	match := regexp.MustCompile(`[:,]` + controller + `(?:,\w+)*:(.*)`).FindSubmatch(groups)
	if match == nil {
		return ""
	}
	return filepath.Join("/sys/fs/cgroup", controller, string(match[1]))
}

// StartConfined is StartSingle in a new control group, in which the kernel kills the node if it needs more than some
// bytes of memory. It returns nil if this process cannot create such a group.
func StartConfined(t Owner, store string, bytes int64) *Node {
	t.Helper()
	parent := ControlGroup("memory")
	if parent == "" {
		return nil
	}
	group, err := os.MkdirTemp(parent, "cairn-test-")
	if err != nil {
		return nil
	}
	t.Cleanup(func() {
		if err := os.Remove(group); err != nil {
			t.Errorf("removing the control group: %v", err)
		}
	})
	for setting, value := range map[string]int64{"memory.limit_in_bytes": bytes, "memory.swappiness": 0} {
		if err := os.WriteFile(filepath.Join(group, setting), fmt.Append(nil, value), 0); err != nil {
			t.Fatal(err)
		}
	}
	n := newNode(t, store)
	n.within = []string{"sh", "-c", `echo $$ > "$0" && exec "$@"`, filepath.Join(group, "cgroup.procs")}
	return n.startSingle(t)
}
