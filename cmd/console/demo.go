package console

import "net/http"

// Demo controls a temporary cluster. Its methods are safe for concurrent use, and return before the change is complete.
type Demo interface {
	Status() DemoStatus
	// SetNodeRunning stops a node without draining it, or starts it again.
	SetNodeRunning(id int, running bool) error
	// SetWorkloadRunning starts or stops the sample workload.
	SetWorkloadRunning(running bool) error
}

// DemoStatus is the state of a Demo.
type DemoStatus struct {
	// Nodes maps each node ID to running, stopping, stopped or starting.
	Nodes    map[int]string `json:"nodes"`
	Workload bool           `json:"workload"`
	// Failure is the error of the last change, if it failed.
	Failure string `json:"failure,omitempty"`
}

func (c *Console) demoStatus(*http.Request) (any, error) { return c.config.Demo.Status(), nil }

func (c *Console) controlDemo(r *http.Request) (any, error) {
	var request struct {
		Node    int // 0 for the workload
		Running bool
	}
	err := readJSON(r, maxAnonymousBytes, &request)
	if err != nil {
		return nil, err
	}
	if request.Node == 0 {
		err = c.config.Demo.SetWorkloadRunning(request.Running)
	} else {
		err = c.config.Demo.SetNodeRunning(request.Node, request.Running)
	}
	if err != nil {
		return nil, refuse(http.StatusConflict, err.Error())
	}
	return c.demoStatus(r)
}
