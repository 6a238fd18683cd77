package types

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types/json"
)

// priority returns the precedence of an operation.
func (p *pathItem) priority() int {
	switch p.kind {
	case pathOr:
		return 0
	case pathAnd:
		return 1
	case pathComparison, pathStartsWith:
		return 2
	case pathArithmetic:
		if p.text == "+" || p.text == "-" {
			return 3
		}
		return 4
	case pathSign:
		return 5
	}
	return 6
}

// append formats the node and its successors. inKey is set if it follows another accessor.
func (p *pathItem) append(b []byte, inKey, parentheses bool) []byte {
	operand := func(b []byte, i *pathItem) []byte { return i.append(b, false, i.priority() <= p.priority()) }
	enclose := func(b []byte, inner func([]byte) []byte) []byte {
		if parentheses {
			return append(inner(append(b, '(')), ')')
		}
		return inner(b)
	}
	dot := func(b []byte) []byte {
		if inKey {
			return append(b, '.')
		}
		return b
	}
	switch p.kind {
	case pathNull:
		b = append(b, "null"...)
	case pathString:
		b = json.AppendString(b, p.text)
	case pathNumber:
		if p.next != nil {
			b = append(append(append(b, '('), p.text...), ')')
		} else {
			b = append(b, p.text...)
		}
	case pathBool, pathLast:
		b = append(b, strings.ToLower(p.text)...)
	case pathRoot:
		b = append(b, '$')
	case pathCurrent:
		b = append(b, '@')
	case pathVariable:
		b = json.AppendString(append(b, '$'), p.text)
	case pathKey:
		b = json.AppendString(dot(b), p.text)
	case pathAnyKey:
		b = append(dot(b), '*')
	case pathDeep:
		b = append(append(dot(b), "**"...), p.levels()...)
	case pathAnyIndex:
		b = append(b, "[*]"...)
	case pathIndexes:
		for n, index := range p.indexes {
			b = index[0].append(append(b, "[,"[min(n, 1)]), false, false)
			if index[1] != nil {
				b = index[1].append(append(b, " to "...), false, false)
			}
		}
		b = append(b, ']')
	case pathFilter:
		b = append(p.left.append(append(b, "?("...), false, false), ')')
	case pathMethod:
		b = append(append(append(b, '.'), p.text...), '(')
		if p.left != nil {
			b = json.AppendString(b, p.left.text)
		}
		b = append(append(b, strings.Join(p.modifiers, ",")...), ')')
	case pathNot:
		b = append(p.left.append(append(b, "!("...), false, false), ')')
	case pathIsUnknown:
		b = append(p.left.append(append(b, '('), false, false), ") is unknown"...)
	case pathExists:
		b = append(p.left.append(append(b, "exists ("...), false, false), ')')
	case pathSign:
		b = enclose(b, func(b []byte) []byte { return operand(append(b, p.text...), p.left) })
	case pathLikeRegex:
		b = enclose(b, func(b []byte) []byte {
			b = json.AppendString(append(operand(b, p.left), " like_regex "...), p.text)
			if p.flags != "" {
				b = append(append(append(b, ` flag "`...), p.flags...), '"')
			}
			return b
		})
	default:
		b = enclose(b, func(b []byte) []byte {
			return operand(append(append(append(operand(b, p.left), ' '), p.text...), ' '), p.right)
		})
	}
	if p.next != nil {
		b = p.next.append(b, true, true)
	}
	return b
}

// levels prints the levels of **.
func (p *pathItem) levels() string {
	name := func(level int64) string {
		if level == deepest {
			return "last"
		}
		return strconv.FormatInt(level, 10)
	}
	switch {
	case p.first == 0 && p.last == deepest:
		return ""
	case p.first == p.last:
		return "{" + name(p.first) + "}"
	}
	return "{" + name(p.first) + " to " + name(p.last) + "}"
}
