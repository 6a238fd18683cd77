// Package faults injects faults into real processes, each of which has its own network namespace and file system, and
// checks what their clients experience. Its tests need root and assert speed, so they run only on request and should
// have the machine to themselves: see "make drill NAME=faults" and "make drill NAME=soak".
//
// Each test saves a Result, which test/sim/report puts on the reliability page. A test that fails leaves the logs of
// its nodes in bin/drill-failures.
package faults

// Result is the outcome of one drill. Times are in seconds since its clients began.
type Result struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Passed      bool   `json:"passed"`
	// Impact is set by the drills that inject one kind of fault.
	Impact *Impact `json:"impact,omitempty"`
	// Findings has the measurements of the other drills, as sentences.
	Findings []string `json:"findings,omitempty"`
	Faults   []Period `json:"faults,omitempty"`
	Charts   []Chart  `json:"charts,omitempty"`
}

// Impact describes the requests through the healthy nodes.
type Impact struct {
	Requests int     `json:"requests"`
	Failed   int     `json:"failed"`
	Longest  float64 `json:"longest"`
	// P99Before and P99During cover the ten seconds before the fault and its last ten seconds.
	P99Before float64 `json:"p99Before"`
	P99During float64 `json:"p99During"`
	// Victim says whether the faulty node was ready and served its own clients.
	Victim string `json:"victim"`
}

// Period is an interval of time.
type Period struct {
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// Chart shows a quantity over time, with a line for each node.
type Chart struct {
	Title string    `json:"title"`
	Times []float64 `json:"times"`
	Lines []Line    `json:"lines"`
}

// Line has a value for each of the times of its chart.
type Line struct {
	Name   string    `json:"name"`
	Values []float64 `json:"values"`
}
