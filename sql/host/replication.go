package host

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// replicationConnection implements replication.Sender, which documents the methods.
type replicationConnection struct{ *Host }

// RunReplicationCommand runs the text of a Query message as a command of the replication protocol, unless it is SQL. It
// returns the errors of replication.RunCommand.
func (h *Host) RunReplicationCommand(ctx context.Context, text string) (ran bool, _ error) {
	tag, err := replication.RunCommand(ctx, replicationConnection{h}, text)
	if tag != "" && err == nil {
		h.Client.Complete(client.CommandTag{Name: tag})
	}
	return tag != "" || err != nil, err
}

func (h replicationConnection) BeginCommand() error {
	if h.Tx.State == transaction.FailedBlock {
		return transaction.InFailedBlock()
	}
	h.Tx.PreventReplay()
	h.OwnActivity.RestartTimeout(0)
	return nil
}

func (h replicationConnection) InBlock() bool { return h.Tx.State == transaction.InBlock }

func (h replicationConnection) CheckSnapshot(action string) error {
	rule := ""
	switch use := action == "use"; {
	case action == "export" && h.Tx.State == transaction.InBlock:
		rule = "must not be called inside a transaction"
	case use && h.Tx.State != transaction.InBlock:
		rule = "must be called inside a transaction"
	case use && transaction.IsolationLevel(h.Tx.Isolation) == kvpb.ReadCommitted:
		rule = "must be called in REPEATABLE READ isolation mode transaction"
	case use && (h.Tx.KV != nil || !h.Tx.AsOf.IsEmpty() || h.Tx.HasSavepoints):
		rule = "must be called before any query"
	}
	if rule != "" {
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "CREATE_REPLICATION_SLOT ... (SNAPSHOT '%s') %s", action,
			rule)
	}
	return nil
}

func (h replicationConnection) ExportHistory(at hlc.Timestamp) (string, error) {
	return h.OwnActivity.ExportSnapshot(peer.ExportedSnapshot{
		Timestamp: at, Database: h.Request.Database, Serializable: true, Historical: true,
	})
}

func (h replicationConnection) ForgetExports() { h.OwnActivity.ForgetSnapshots() }

func (h replicationConnection) ReadHistory(at hlc.Timestamp) { h.Tx.ReadHistory(at) }

func (h replicationConnection) SendRow(declarations string, row ...types.Datum) error {
	names, columnTypes := feature.ParseDeclarations(declarations)
	columns := make([]plan.ResultColumn, len(names))
	for i, name := range names {
		columns[i] = plan.ResultColumn{Name: name, Type: columnTypes[i]}
	}
	out := &execution.Output{Env: h.Env, Describe: true}
	out.SendColumns(columns)
	return out.SendRows(columns, [][]types.Datum{row})
}

func (h replicationConnection) Send(ctx context.Context, stream *replication.Stream, claim *replication.Claim) error {
	h.Client.CopyBoth()
	err := stream.Send(ctx, h.Client, claim, h.Settings.Current.WALSenderTimeout, h.OwnActivity.Terminate)
	if err == nil {
		h.Client.CopyOutDone()
		h.Client.Complete(client.CommandTag{Name: "COPY", Counted: true})
	}
	return err
}
