package regex

import "unicode/utf8"

// operation is the opcode of an NFA instruction.
type operation uint8

const (
	consume operation = iota // consume a character of the class
	fork                     // continue at both the next instruction and the target
	jump                     // continue at the target
	hold                     // continue if the condition holds
	look                     // continue at the target if the lookaround matches
)

type instruction struct {
	operation operation
	loops     int32 // the number of backward jumps before this instruction
	target    int
	node      *node
}

// maximumProgram limits the number of instructions, because nested repetitions multiply.
const maximumProgram = 100000

// compiler translates a syntax tree into NFA instructions. The instructions of each node n are contiguous,
// program[n.begin:n.end], so that a subexpression can be run on its own: it has matched when a thread reaches n.end.
type compiler struct {
	program []instruction
	groups  []*node
	// copies is positive while a node is being emitted for a second or later time, as in a{3} or for a back reference
	// to its group. Only the first copy sets the node's begin and end.
	copies int
	// references is positive while a group is being emitted again in place of a back reference. That copy omits the
	// group's constraints and lookarounds, because they apply only where the group itself matched. For example, in
	// (^a)\1 the second "a" need not be at the start.
	references int
	// emitted counts the calls of emit, to limit compile time. The limit on instructions is not enough, because nested
	// repetitions of an empty part, such as ((?:){255}){255}, take time but add no instructions.
	emitted int
	loops   int32
}

// mayTake reports whether a match of a node can be as long as some number of bytes.
func (e *Expression) mayTake(n *node, bytes int) bool {
	if bytes <= utf8.UTFMax*(n.end-n.begin) {
		return true
	}
	if n.begin == n.end {
		return false
	}
	last := &e.program[n.end-1]
	return last.operation == jump || last.loops > e.program[n.begin].loops
}

func (c *compiler) add(i instruction) int {
	i.loops = c.loops
	c.program = append(c.program, i)
	return len(c.program) - 1
}

// emit appends a node's instructions. It returns false if the program is too large.
func (c *compiler) emit(n *node) bool {
	if c.copies == 0 {
		n.begin = len(c.program)
		defer func() { n.end = len(c.program) }()
	}
	c.emitted++
	if len(c.program) > maximumProgram || c.emitted > 10*maximumProgram {
		return false
	}
	if c.references > 0 && (n.kind == constraint || n.kind == lookAround) {
		return true
	}
	switch n.kind {
	case characters:
		c.add(instruction{operation: consume, node: n})
	case sequence, group:
		for _, part := range n.parts {
			if !c.emit(part) {
				return false
			}
		}
	case alternatives:
		var exits []int
		for i, part := range n.parts {
			next := -1
			if i+1 < len(n.parts) {
				next = c.add(instruction{operation: fork})
			}
			if !c.emit(part) {
				return false
			}
			if next >= 0 {
				exits = append(exits, c.add(instruction{operation: jump}))
				c.program[next].target = len(c.program)
			}
		}
		for _, i := range exits {
			c.program[i].target = len(c.program)
		}
	case repetition:
		if n.split != nil {
			return c.emit(n.split)
		}
		return c.repeat(n)
	case reference:
		// An NFA cannot match a back reference exactly, so emit a copy of the referenced group, which accepts any text
		// that the group could match. matcher.assignCaptures later checks that the two texts are equal.
		c.copies, c.references = c.copies+1, c.references+1
		defer func() { c.copies, c.references = c.copies-1, c.references-1 }()
		return c.emit(c.groups[n.number-1].parts[0])
	case constraint:
		c.add(instruction{operation: hold, node: n})
	case lookAround:
		// The lookaround's subexpression is emitted right after the look instruction. It is run separately (see
		// looksAround), and the threads of the main search jump over it.
		at := c.add(instruction{operation: look, node: n})
		inner := *n.parts[0]
		outer := c.copies
		c.copies = 0
		ok := c.emit(&inner)
		c.copies = outer
		c.program[at].target = len(c.program)
		c.program[at].node = &node{kind: lookAround, behind: n.behind, negated: n.negated, parts: []*node{&inner}}
		return ok
	}
	return true
}

// repeat unrolls a repetition: first the required copies, then the optional ones.
func (c *compiler) repeat(n *node) bool {
	part := n.parts[0]
	written := 0
	once := func() bool {
		written++
		if written > 1 {
			c.copies++
			defer func() { c.copies-- }()
		}
		return c.emit(part)
	}
	for range n.least {
		if !once() {
			return false
		}
	}
	if n.most == unbounded {
		begin := c.add(instruction{operation: fork})
		if !once() {
			return false
		}
		c.add(instruction{operation: jump, target: begin})
		c.loops++
		c.program[begin].target = len(c.program)
		return true
	}
	var exits []int
	for range n.most - n.least {
		exits = append(exits, c.add(instruction{operation: fork}))
		if !once() {
			return false
		}
	}
	for _, i := range exits {
		c.program[i].target = len(c.program)
	}
	return true
}
