package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/feature/changefeed"
	"github.com/cairndb/cairn/txn"
)

// A backup of a cluster has the history of its settings, changefeeds and backup schedules. Their records also hold
// progress and secrets, so it keeps only a part of each, its definition.

// definitionSpan is a span of such records. define returns the definition in a record, or nil if there is none.
type definitionSpan struct {
	kvpb.Span
	define func(record []byte) ([]byte, error)
}

func definitionSpans(scope archive.Scope) []definitionSpan {
	if scope.Database != "" {
		return nil
	}
	return []definitionSpan{
		{spanOf(keys.ClusterState), settingsDefinition},
		{spanOf(keys.JobPrefix), changefeed.Definition},
		{spanOf(keys.SchedulePrefix), scheduleDefinition},
	}
}

func settingsDefinition(record []byte) ([]byte, error) {
	var state struct {
		Settings json.RawMessage `json:"settings"`
	}
	err := json.Unmarshal(record, &state)
	return state.Settings, err
}

// scheduleDefinition returns a paused schedule.
func scheduleDefinition(record []byte) ([]byte, error) {
	var c Schedule
	if err := json.Unmarshal(record, &c); err != nil {
		return nil, err
	}
	c.Request.Source, c.Request.Salt, c.Request.KeepHistory, c.Request.Objects = Source{}, nil, 0, nil
	return json.Marshal(Schedule{
		Request: c.Request, Recurrence: c.Recurrence, User: c.User, Slack: c.Slack, Destination: c.Destination,
		Encrypted: c.Encrypted,
	})
}

// addDefinitions adds the definitions of a scope that are visible at some time in [start, end].
func (h *history) addDefinitions(ctx context.Context, scope archive.Scope, start, end hlc.Timestamp) error {
	for _, d := range definitionSpans(scope) {
		first, known := len(h.versions), map[string][]byte{}
		if err := h.readDefinitions(ctx, d, hlc.Timestamp{}, start, nil); err != nil {
			return err
		}
		for _, v := range h.versions[first:] {
			known[string(v.Key)] = v.Value
		}
		if err := h.readDefinitions(ctx, d, start, end, known); err != nil {
			return err
		}
	}
	sortVersions(h.versions)
	return nil
}

// readDefinitions appends the versions of a txn.Export that change a definition. known has the definitions at since.
func (h *history) readDefinitions(
	ctx context.Context, d definitionSpan, since, until hlc.Timestamp, known map[string][]byte,
) error {
	var newer kvpb.KeyValue
	step := func(v kvpb.KeyValue) (err error) {
		if v.Value != nil {
			if v.Value, err = d.define(v.Value); err != nil {
				return err
			}
		}
		previous := known[string(newer.Key)]
		if bytes.Equal(v.Key, newer.Key) {
			previous = v.Value
		}
		if !bytes.Equal(newer.Value, previous) {
			err = h.add(newer)
		}
		newer = v
		return err
	}
	if err := h.service.each(ctx, txn.Export{Span: d.Span, Since: since, Until: until}, step); err != nil {
		return err
	}
	return step(kvpb.KeyValue{})
}

// chooseDefinitions sets restorePlan.Definitions.
func (p *restorePlanner) chooseDefinitions() {
	for _, d := range definitionSpans(p.request.Scope) {
		p.plan.Definitions = append(p.plan.Definitions, p.history.visible(d.Span, p.request.At)...)
	}
}

// restorePaused creates the schedules and feeds of a plan in t, and returns a note on each. They are paused, because
// the original cluster may still be writing to their destinations.
func (s *Service) restorePaused(ctx context.Context, t *txn.Txn, plan *restorePlan) (notes []string, _ error) {
	for _, d := range plan.Definitions {
		if bytes.HasPrefix(d.Key, keys.JobPrefix) {
			id, err := changefeed.Restore(ctx, s.node.Jobs, t, d.Value, plan.OIDs)
			if err != nil {
				return nil, err
			}
			notes = append(notes, fmt.Sprintf(`Changefeed %d is paused; see "cairn changefeed restart".`, id))
		}
		name, isSchedule := bytes.CutPrefix(d.Key, keys.SchedulePrefix)
		if !isSchedule {
			continue
		}
		outcome := "was left out, because this cluster has one with that name"
		existing, err := lockSchedule(ctx, t, string(name))
		if err == nil && existing == nil {
			outcome, err = `is paused; see "cairn backup schedule resume"`, insert(ctx, t, []kvpb.KeyValue{d})
		}
		if err != nil {
			return nil, err
		}
		notes = append(notes, fmt.Sprintf("Backup schedule %q %s.", name, outcome))
	}
	return notes, nil
}

// restoreSettings applies the cluster settings of a plan. They are not transactional, so it follows the commit.
func (s *Service) restoreSettings(ctx context.Context, plan *restorePlan) error {
	for _, d := range plan.Definitions {
		if bytes.Equal(d.Key, keys.ClusterState) && s.node.Topology != nil {
			return s.node.Topology.RestoreSettings(ctx, d.Value)
		}
	}
	return nil
}
