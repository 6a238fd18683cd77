package check

import (
	"fmt"
	"slices"
	"sort"
)

// Operation is a read of a key's list, or an append to it.
type Operation struct {
	Key    int
	Append int64   // element to append, or 0 for a read
	List   []int64 // result of a read
}

// Transaction is a transaction in a list-append history. Each element is appended only once in the whole history, so a
// list reveals its writers and their order (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from
// Experimental Observations", 2020).
type Transaction struct {
	Operations []Operation
	Outcome    Outcome
	Client     int // only used in explanations
}

// dependency is the kind of an edge in the serialization graph.
type dependency int

const (
	writeWrite dependency = iota
	writeRead
	readWrite // anti-dependency: the reader did not see the write
)

type edge struct {
	from, to int
	kind     dependency
	why      string
}

// Lists looks for anomalies that level forbids. final holds the lists as read after all transactions had ended.
func Lists(history []Transaction, final map[int][]int64, level Level) *Anomaly {
	l := listHistory{
		transactions: history, final: final, writers: map[int64]int{}, place: map[int64]int{}, last: map[[2]int]int64{},
	}
	for _, look := range []func() *Anomaly{l.index, l.internal, l.dirty, l.versions, l.lost} {
		if a := look(); a != nil {
			return a
		}
	}
	return l.cycles(level)
}

// listHistory is a history with indexes that are derived from it.
type listHistory struct {
	transactions []Transaction
	final        map[int][]int64
	writers      map[int64]int    // appending transaction, by element
	place        map[int64]int    // index of each element in its final list
	last         map[[2]int]int64 // last element appended, by transaction and key
}

// index builds the indexes, and finds duplicate and unknown elements.
func (l *listHistory) index() *Anomaly {
	for id, t := range l.transactions {
		for _, o := range t.Operations {
			if o.Append == 0 {
				continue
			}
			l.writers[o.Append] = id
			l.last[[2]int{id, o.Key}] = o.Append
		}
	}
	seen := map[int64]int{}
	for _, key := range sortedKeys(l.final) {
		for i, e := range l.final[key] {
			if other, twice := seen[e]; twice {
				return found("written twice", "element %d is in list %d and again in list %d", e, other, key)
			}
			seen[e] = key
			l.place[e] = i
			if _, known := l.writers[e]; !known {
				return found("out of thin air", "element %d of list %d was appended by no transaction", e, key)
			}
		}
	}
	return nil
}

func sortedKeys[V any](m map[int]V) []int {
	all := make([]int, 0, len(m))
	for k := range m {
		all = append(all, k)
	}
	sort.Ints(all)
	return all
}

// internal checks that each transaction reads its own writes.
func (l *listHistory) internal() *Anomaly {
	for id, t := range l.transactions {
		if t.Outcome != Committed {
			continue
		}
		own := map[int][]int64{} // elements that the transaction has appended so far
		for _, o := range t.Operations {
			if o.Append != 0 {
				own[o.Key] = append(own[o.Key], o.Append)
				continue
			}
			tail := own[o.Key]
			if len(o.List) < len(tail) || !slices.Equal(o.List[len(o.List)-len(tail):], tail) {
				return found("internal", "%s appended %v to list %d and then read %v", l.name(id), tail, o.Key, o.List)
			}
		}
	}
	return nil
}

// others returns list without the trailing elements that transaction id appended.
func (l *listHistory) others(id int, list []int64) []int64 {
	for len(list) > 0 && l.writers[list[len(list)-1]] == id {
		list = list[:len(list)-1]
	}
	return list
}

// dirty looks for reads of aborted writes (G1a) and of intermediate writes (G1b).
func (l *listHistory) dirty() *Anomaly {
	for id, t := range l.transactions {
		if t.Outcome != Committed {
			continue
		}
		for _, o := range t.Operations {
			if o.Append != 0 {
				continue
			}
			list := l.others(id, o.List)
			for _, e := range list {
				writer, known := l.writers[e]
				if !known {
					return found("out of thin air", "%s read element %d in list %d, which no transaction appended",
						l.name(id), e, o.Key)
				}
				if l.transactions[writer].Outcome == Aborted {
					return found("G1a (aborted read)", "%s read element %d in list %d, which %s appended", l.name(id),
						e, o.Key, l.name(writer))
				}
			}
			if n := len(list); n > 0 {
				if writer := l.writers[list[n-1]]; l.last[[2]int{writer, o.Key}] != list[n-1] {
					return found("G1b (intermediate read)",
						"%s read list %d up to element %d, after which %s appended %d to it", l.name(id), o.Key,
						list[n-1], l.name(writer), l.last[[2]int{writer, o.Key}])
				}
			}
		}
	}
	return nil
}

// versions checks that every read returned a prefix of the final list.
func (l *listHistory) versions() *Anomaly {
	for id, t := range l.transactions {
		if t.Outcome != Committed {
			continue
		}
		for _, o := range t.Operations {
			if o.Append != 0 {
				continue
			}
			list, final := l.others(id, o.List), l.final[o.Key]
			if len(list) > len(final) || !slices.Equal(list, final[:len(list)]) {
				return found("lost write", "%s read list %d as %v; in the end it is %v", l.name(id), o.Key, list, final)
			}
		}
	}
	return nil
}

// lost looks for committed writes that are missing and for aborted writes that are present.
func (l *listHistory) lost() *Anomaly {
	for id, t := range l.transactions {
		for _, o := range t.Operations {
			if o.Append == 0 {
				continue
			}
			_, there := l.place[o.Append]
			switch {
			case t.Outcome == Committed && !there:
				return found("lost write", "%s appended %d to list %d; in the end it is %v", l.name(id), o.Append,
					o.Key, l.final[o.Key])
			case t.Outcome == Aborted && there:
				return found("undone write", "%s appended %d to list %d, which has it in the end", l.name(id),
					o.Append, o.Key)
			}
		}
	}
	return nil
}

// tookEffect reports whether a transaction committed. For an unknown outcome it checks the final lists.
func (l *listHistory) tookEffect(id int) bool {
	t := &l.transactions[id]
	if t.Outcome != Unknown {
		return t.Outcome == Committed
	}
	for _, o := range t.Operations {
		if _, there := l.place[o.Append]; o.Append != 0 && there {
			return true
		}
	}
	return false
}

// edges returns the dependencies between transactions that have committed.
func (l *listHistory) edges() [][]edge {
	all := make([][]edge, len(l.transactions))
	add := func(from, to int, kind dependency, why string, args ...any) {
		if from != to {
			all[from] = append(all[from], edge{from, to, kind, fmt.Sprintf(why, args...)})
		}
	}
	for _, key := range sortedKeys(l.final) {
		list := l.final[key]
		for i := 1; i < len(list); i++ {
			add(l.writers[list[i-1]], l.writers[list[i]], writeWrite, "appended %d to list %d before %d was",
				list[i-1], key, list[i])
		}
	}
	for id, t := range l.transactions {
		if !l.tookEffect(id) {
			continue
		}
		for _, o := range t.Operations {
			if o.Append != 0 {
				continue
			}
			list, final := l.others(id, o.List), l.final[o.Key]
			n := len(list)
			if n > len(final) || !slices.Equal(list, final[:n]) {
				continue // The transaction's outcome is unknown, and this read does not fit the final list.
			}
			if n > 0 {
				add(l.writers[list[n-1]], id, writeRead, "appended %d to list %d, which was read by", list[n-1], o.Key)
			}
			if n < len(final) {
				add(id, l.writers[final[n]], readWrite, "read list %d without %d, appended by", o.Key, final[n])
			}
		}
	}
	return all
}

func (l *listHistory) name(id int) string {
	t := &l.transactions[id]
	return fmt.Sprintf("transaction %d (%s, of client %d)", id, t.Outcome, t.Client)
}

// cycles looks for the simplest kind of cycle that level forbids.
func (l *listHistory) cycles(level Level) *Anomaly {
	all := l.edges()
	if path := cycle(all, func(e edge) bool { return e.kind == writeWrite }); path != nil {
		return l.explain("G0 (write cycle)", path)
	}
	information := func(e edge) bool { return e.kind != readWrite }
	if path := cycle(all, information); path != nil {
		return l.explain("G1c (circular information flow)", path)
	}
	if level == ReadCommitted {
		return nil
	}
	for _, class := range []struct {
		name string
		rest func(edge) bool
	}{
		{"G-single (one anti-dependency: read skew, lost update)", information},
		{"G2 (anti-dependencies: write skew)", func(edge) bool { return true }},
	} {
		if level == Snapshot && class.name[:2] == "G2" {
			return nil
		}
		for _, from := range all {
			for _, e := range from {
				if e.kind != readWrite {
					continue
				}
				if back := shortest(all, e.to, e.from, class.rest); back != nil {
					return l.explain(class.name, append([]edge{e}, back...))
				}
			}
		}
	}
	return nil
}

func (l *listHistory) explain(name string, path []edge) *Anomaly {
	a := &Anomaly{Name: name}
	for _, e := range path {
		a.Explanation = append(a.Explanation, fmt.Sprintf("%s %s %s", l.name(e.from), e.why, l.name(e.to)))
	}
	return a
}

// shortest returns the shortest path over the edges that may accepts, or nil if there is none.
func shortest(all [][]edge, from, to int, may func(edge) bool) []edge {
	by := map[int]edge{}
	queue := []int{from}
	for len(queue) > 0 {
		at := queue[0]
		queue = queue[1:]
		for _, e := range all[at] {
			if _, seen := by[e.to]; seen || e.to == from || !may(e) {
				continue
			}
			by[e.to] = e
			if e.to == to {
				var path []edge
				for at := to; at != from; at = by[at].from {
					path = append(path, by[at])
				}
				slices.Reverse(path)
				return path
			}
			queue = append(queue, e.to)
		}
	}
	return nil
}

// cycle returns a cycle over the edges that may accepts, or nil if there is none. It is the shortest cycle through the
// first back edge that a depth-first search finds.
func cycle(all [][]edge, may func(edge) bool) []edge {
	const (
		unseen = iota
		open
		done
	)
	state := make([]int, len(all))
	type frame struct{ node, next int }
	for root := range all {
		if state[root] != unseen {
			continue
		}
		stack := []frame{{node: root}}
		state[root] = open
		for len(stack) > 0 {
			top := &stack[len(stack)-1]
			if top.next == len(all[top.node]) {
				state[top.node] = done
				stack = stack[:len(stack)-1]
				continue
			}
			e := all[top.node][top.next]
			top.next++
			switch {
			case !may(e):
			case state[e.to] == unseen:
				state[e.to] = open
				stack = append(stack, frame{node: e.to})
			case state[e.to] == open:
				return append([]edge{e}, shortest(all, e.to, e.from, may)...)
			}
		}
	}
	return nil
}
