package regularexpression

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
	target    int
	node      *node
}

// maximumProgram limits the number of instructions, because nested repetitions multiply.
const maximumProgram = 100000

// compiler emits each node's instructions contiguously, from its begin to its end, so that a node can be run on its
// own. It has matched when a thread reaches end.
type compiler struct {
	program []instruction
	groups  []*node
	// copies is the nesting depth of the copies that are being emitted for repetitions and back references. A node
	// records only the position of its first copy.
	copies int
	// references counts the back references that the part is being copied for. Such a copy omits the group's
	// constraints, because they apply where the group matched and not where its text is repeated.
	references int
	// emitted counts the calls of emit, because repetitions of an empty part take time but add no instructions.
	emitted int
}

func (c *compiler) add(i instruction) int {
	c.program = append(c.program, i)
	return len(c.program) - 1
}

// emit appends a node's instructions. It returns false if the program is too large.
func (c *compiler) emit(n *node) bool {
	if c.copies == 0 {
		n.begin = len(c.program)
		defer func() { n.end = len(c.program) }()
	}
	if c.emitted++; len(c.program) > maximumProgram || c.emitted > 10*maximumProgram {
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
		return c.repeat(n)
	case reference:
		// Accept any text that the group could match. divide compares the actual text later.
		c.copies, c.references = c.copies+1, c.references+1
		defer func() { c.copies, c.references = c.copies-1, c.references-1 }()
		return c.emit(c.groups[n.number-1].parts[0])
	case constraint:
		c.add(instruction{operation: hold, node: n})
	case lookAround:
		// The inner expression is emitted here, but threads jump over it.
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
		if written++; written > 1 {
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
