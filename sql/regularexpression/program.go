package regularexpression

// operation is what an instruction does with a place in the text.
type operation uint8

const (
	consume operation = iota // a character of the class, go on with the next instruction
	fork                     // go on at the next instruction and at the target
	jump                     // go on at the target
	hold                     // go on if the condition holds here
	look                     // go on if the look-around does
)

type instruction struct {
	operation operation
	target    int
	node      *node
}

// maximumProgram bounds what repetitions of repetitions expand to.
const maximumProgram = 100000

// compiler lays the instructions of each part between begin and end, so that a
// part can be run by itself: it matches when end is reached.
type compiler struct {
	program []instruction
	groups  []*node
	// copies counts within how many copies for repetitions and references a part
	// lies: a node keeps the place of its first.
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

// emit adds a part's instructions; false: there are too many.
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
		// Any text that the group could match: dividing the match compares it.
		c.copies, c.references = c.copies+1, c.references+1
		defer func() { c.copies, c.references = c.copies-1, c.references-1 }()
		return c.emit(c.groups[n.number-1].parts[0])
	case constraint:
		c.add(instruction{operation: hold, node: n})
	case lookAround:
		// The inner part lies beside the way.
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

// repeat writes a repetition out: the copies that must be there, then those that may.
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
