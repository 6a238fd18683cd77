package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/types"
)

// replicationConnection implements replication.Sender, which documents the methods.
type replicationConnection struct{ *sessionFunctions }

// run runs the text of a Query message, unless it is SQL.
func (s replicationConnection) run(ctx context.Context, text string) (ran bool, _ error) {
	tag, err := replication.RunCommand(ctx, s, text)
	if tag != "" && err == nil {
		s.client.Complete(CommandTag{Name: tag})
	}
	return tag != "" || err != nil, err
}

func (s replicationConnection) BeginCommand() error {
	if s.tx.state == failedBlock {
		return errInFailedBlock()
	}
	s.tx.replay.abandon()
	s.activity.restartTimeout(0)
	return nil
}

func (s replicationConnection) InBlock() bool { return s.tx.state == inBlock }

func (s replicationConnection) CheckSnapshot(action string) error {
	rule := ""
	switch use := action == "use"; {
	case action == "export" && s.tx.state == inBlock:
		rule = "must not be called inside a transaction"
	case use && s.tx.state != inBlock:
		rule = "must be called inside a transaction"
	case use && isolationLevel(s.tx.isolation) == kvpb.ReadCommitted:
		rule = "must be called in REPEATABLE READ isolation mode transaction"
	case use && (s.tx.kv != nil || !s.tx.asOf.IsEmpty() || len(s.tx.savepoints) > 0):
		rule = "must be called before any query"
	}
	if rule != "" {
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "CREATE_REPLICATION_SLOT ... (SNAPSHOT '%s') %s", action,
			rule)
	}
	return nil
}

func (s replicationConnection) ExportHistory(at hlc.Timestamp) (string, error) {
	return s.activity.exportSnapshot(s.pid,
		peer.ExportedSnapshot{Timestamp: at, Database: s.request.Database, Serializable: true, Historical: true})
}

func (s replicationConnection) ForgetExports() { s.activity.forgetSnapshots() }

func (s replicationConnection) ReadHistory(at hlc.Timestamp) { s.tx.asOf, s.tx.readOnly = at, true }

func (s replicationConnection) SendRow(declarations string, row ...types.Datum) error {
	names, columnTypes := feature.ParseDeclarations(declarations)
	columns := make([]plan.ResultColumn, len(names))
	for i, name := range names {
		columns[i] = plan.ResultColumn{Name: name, Type: columnTypes[i]}
	}
	out := &output{session: s.Session, describe: true}
	out.columns(columns)
	return out.rows(columns, [][]types.Datum{row})
}

func (s replicationConnection) Send(ctx context.Context, stream *replication.Stream, claim *replication.Claim) error {
	s.client.CopyBoth()
	err := stream.Send(ctx, s.client, claim, s.settings.current.WALSenderTimeout, s.Terminate)
	if err == nil {
		s.client.CopyOutDone()
		s.client.Complete(CommandTag{Name: "COPY", Counted: true})
	}
	return err
}
