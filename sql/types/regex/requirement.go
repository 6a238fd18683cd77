package regex

// Requirement describes text that every match of an expression contains. A trigram index uses it to find candidates.
// The zero Requirement is met by any string. If the expression ignores case, so does the Requirement.
type Requirement struct {
	// Literals must all occur.
	Literals []Literal
	// Choices are lists of alternatives. One alternative of each list must be met.
	Choices [][]Requirement
}

// Literal is a string that occurs in a text. AtStart and AtEnd say that it begins or ends the text or one of its lines.
type Literal struct {
	Text           string
	AtStart, AtEnd bool
}

// Requirement returns what a text must contain in order to match the expression.
func (e *Expression) Requirement() Requirement { return requirementOf(e.root, nil, false) }

// maxPrefixRunes limits how much of the literal before a list of alternatives is repeated in each of them.
const maxPrefixRunes = 2

// requirementOf returns the requirement of a node that follows the literal text before.
func requirementOf(n *node, before []rune, atStart bool) Requirement {
	c := requirementCollector{run: append([]rune(nil), before...), atStart: atStart}
	c.add(n)
	c.endRun(false)
	return c.Requirement
}

type requirementCollector struct {
	Requirement
	// run holds the characters that are known to precede the current position.
	run     []rune
	atStart bool
}

func (c *requirementCollector) endRun(atEnd bool) {
	if len(c.run) > 0 {
		c.Literals = append(c.Literals, Literal{string(c.run), c.atStart, atEnd})
	}
	c.run, c.atStart = c.run[:0], false
}

func (c *requirementCollector) add(n *node) {
	switch r := n.class.ranges; {
	case n.kind == characters && !n.class.negated && len(r) == 2 && r[0] == r[1]:
		c.run = append(c.run, r[0])
	case n.kind == sequence || n.kind == group || (n.kind == alternatives && len(n.parts) == 1):
		for _, part := range n.parts {
			c.add(part)
		}
	case n.kind == alternatives:
		before := c.run[max(len(c.run)-maxPrefixRunes, 0):]
		choice := make([]Requirement, len(n.parts))
		for i, part := range n.parts {
			choice[i] = requirementOf(part, before, c.atStart && len(before) == len(c.run))
		}
		c.Choices = append(c.Choices, choice)
		c.endRun(false)
	case n.kind == repetition && n.least > 0:
		c.add(n.parts[0])
		c.endRun(false)
	case n.kind == constraint && (n.condition == textBegins || n.condition == lineBegins):
		c.endRun(false)
		c.atStart = true
	case n.kind == constraint:
		c.endRun(n.condition == textEnds || n.condition == lineEnds)
	default:
		c.endRun(false)
	}
}
