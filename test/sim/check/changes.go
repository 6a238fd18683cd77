package check

import (
	"cmp"
	"encoding/json"
	"slices"
)

// FeedMessage is a message of a changefeed in Cairn's envelope, with before images.
type FeedMessage struct {
	Op, Timestamp, Table string
	// Key is an array of names in a message about the schema.
	Key           json.RawMessage
	Before, After FeedRow
	Columns       []FeedColumn
}

// FeedColumn describes a column in a message about the schema.
type FeedColumn struct {
	ID      int
	Name    string
	Initial any
}

// FeedRow is a row in the form of to_json.
type FeedRow map[string]any

// String returns the row as JSON with sorted keys.
func (r FeedRow) String() string {
	text, _ := json.Marshal(r) // It was parsed from JSON.
	return string(text)
}

// FeedState has the rows of each table in the form of FeedRow.String, sorted.
type FeedState map[string][]string

// replica is a consumer's copy of a table.
type replica struct {
	columns []FeedColumn
	rows    map[string]FeedRow
}

// ReplayFeed checks the messages of a feed in the order of their arrival, and returns the tables that a consumer has at
// each resolved timestamp for which sample returns true. A message may be repeated, but its first arrival must follow
// those of the row's earlier versions, and precede the resolved timestamps that cover it. Each before image must equal
// the previous version, except in a message that accompanies a change of the schema.
func ReplayFeed(messages []FeedMessage, sample func(resolved string) bool) (map[string]FeedState, *Anomaly) {
	seen, latest, states := map[string]bool{}, map[string]string{}, map[string]FeedState{}
	tables, reshaped := map[string]*replica{}, map[string]bool{}
	var resolved string
	var pending []FeedMessage
	for _, m := range messages {
		row := m.Table + " " + string(m.Key)
		switch id := m.Op + " " + m.Timestamp + " " + row; {
		case seen[id]:
			continue
		case m.Op == "resolved":
		case m.Timestamp <= resolved:
			return nil, found("late change", "%s arrived after the resolved timestamp %s", id, resolved)
		case m.Timestamp < latest[row]:
			return nil, found("changes out of order", "%s arrived after the version at %s", id, latest[row])
		default:
			seen[id], latest[row], pending = true, m.Timestamp, append(pending, m)
			reshaped[m.Timestamp] = reshaped[m.Timestamp] || m.Op == "schema"
			continue
		}
		if m.Timestamp <= resolved {
			continue
		}
		resolved = m.Timestamp
		slices.SortStableFunc(pending, func(a, b FeedMessage) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
		for ; len(pending) > 0 && pending[0].Timestamp <= resolved; pending = pending[1:] {
			if a := apply(tables, &pending[0], reshaped[pending[0].Timestamp]); a != nil {
				return nil, a
			}
		}
		if sample(resolved) {
			states[resolved] = stateOf(tables)
		}
	}
	return states, nil
}

func apply(tables map[string]*replica, m *FeedMessage, reshaped bool) *Anomaly {
	t := tables[m.Table]
	if t == nil {
		t = &replica{rows: map[string]FeedRow{}}
		tables[m.Table] = t
	}
	old, exists := t.rows[string(m.Key)]
	switch m.Op {
	case "schema":
		t.reshape(m.Columns)
		return nil
	case "truncate":
		clear(t.rows)
		return nil
	case "drop":
		delete(tables, m.Table)
		return nil
	case "delete":
		delete(t.rows, string(m.Key))
	default:
		t.rows[string(m.Key)] = m.After
	}
	if exists != (m.Before != nil) || (exists && !reshaped && old.String() != m.Before.String()) {
		return found("wrong before image", "the %s of %s %s at %s has %s, but the previous version is %s",
			m.Op, m.Table, m.Key, m.Timestamp, m.Before, old)
	}
	return nil
}

// reshape gives the rows new columns.
func (t *replica) reshape(columns []FeedColumn) {
	for key, old := range t.rows {
		row := FeedRow{}
		for _, c := range columns {
			row[c.Name] = c.Initial
			if i := slices.IndexFunc(t.columns, func(o FeedColumn) bool { return o.ID == c.ID }); i >= 0 {
				row[c.Name] = old[t.columns[i].Name]
			}
		}
		t.rows[key] = row
	}
	t.columns = columns
}

func stateOf(tables map[string]*replica) FeedState {
	state := FeedState{}
	for name, t := range tables {
		for _, row := range t.rows {
			state[name] = append(state[name], row.String())
		}
		slices.Sort(state[name])
	}
	return state
}

// CompareFeed returns an anomaly unless a consumer's copy of a table has the rows that the table had at that time.
func CompareFeed(table, at string, replayed []string, actual []FeedRow) *Anomaly {
	var want []string
	for _, row := range actual {
		want = append(want, row.String())
	}
	if slices.Sort(want); slices.Equal(replayed, want) {
		return nil
	}
	i := 0
	for i < min(len(replayed), len(want)) && replayed[i] == want[i] {
		i++
	}
	return found("feed and table differ",
		"at %s the feed has %d rows of %s and the table %d; they differ at %v and %v",
		at, len(replayed), table, len(want), replayed[i:min(i+1, len(replayed))], want[i:min(i+1, len(want))])
}
