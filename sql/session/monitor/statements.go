package monitor

import (
	"context"
	"fmt"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// The extension pg_stat_statements is a script that defines its views in terms of these.
func init() {
	feature.View{Name: "statements", Public: true, Rows: statementRows,
		Columns: `database text, username text,
		queryid int8, query text, calls int8, rows int8, total_exec_time float8, mean_exec_time float8,
		min_exec_time float8, max_exec_time float8, stddev_exec_time float8, errors int8, retries int8,
		contention_time float8, last_executed timestamptz, plan text, dbid oid, userid oid,
		first_executed timestamptz`}.Register()
	feature.View{Name: "statements_info", Public: true, Rows: statementsInfoRow,
		Columns: "dealloc int8, stats_reset timestamptz"}.Register()
	feature.Function{
		OID: 9150, Name: "reset_statements", Parameters: "userid oid, dbid oid, queryid int8", Public: true,
		Defaults: []types.Datum{types.Int(0), types.Int(0), types.Int(0)}, Result: types.Void,
		Call: func(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
			user, database, query := a.Get("userid"), a.Get("dbid"), a.Get("queryid")
			if user.Null || database.Null || query.Null {
				return types.DNull, nil
			}
			pattern := querystats.Key{Database: uint32(database.I), User: uint32(user.I), Query: query.I}
			return types.Datum{}, resetStatements(ctx, s, pattern)
		},
	}.Register()
}

// gather returns the answers of all live nodes, and warns the client of those that are missing.
func gather(ctx context.Context, s feature.Session, r *peer.Request) []*peer.Answer {
	answers, silent := s.Node().Peers.AskOthers(ctx, r)
	warnOfSilentNodes(s, "statistics", silent)
	return append(answers, s.Node().Peers.Local(ctx, r))
}

func warnOfSilentNodes(s feature.Session, omitted string, silent []kvpb.NodeID) {
	for _, node := range silent {
		s.Notice("WARNING", pgerror.Warning,
			fmt.Sprintf("the %s of node %d are omitted because it did not answer", omitted, node))
	}
}

func statementRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	names, err := roleAndDatabaseNames(ctx, s)
	if err != nil {
		return err
	}
	var all []querystats.Statement
	for _, a := range gather(ctx, s, &peer.Request{Statements: true}) {
		all = append(all, a.Statements...)
	}
	text := systemtable.TextOrNull
	for _, q := range querystats.Merge(all) {
		id := types.Int(q.Query)
		if names[q.User] != s.CurrentUser() && !rights.Has(catalog.ReadAllStats) {
			id, q.Text, q.Plan = types.DNull, hiddenQuery, ""
		}
		if err := emit(text(names[q.Database]), text(names[q.User]), id, text(q.Text), types.Int(q.Calls),
			types.Int(q.Rows), types.Float(q.Time), types.Float(q.Mean()), types.Float(q.Min), types.Float(q.Max),
			types.Float(q.Deviation()), types.Int(q.Errors), types.Int(q.Retries), types.Float(q.Contention),
			systemtable.TimeOrNull(q.Last), text(q.Plan), types.Int(int64(q.Database)),
			types.Int(int64(q.User)), systemtable.TimeOrNull(q.First)); err != nil {
			return err
		}
	}
	return nil
}

func roleAndDatabaseNames(ctx context.Context, s feature.Session) (map[uint32]string, error) {
	roles, err := s.Transaction().Roles(ctx)
	if err != nil {
		return nil, err
	}
	names := map[uint32]string{}
	for _, r := range roles {
		names[uint32(r.ID)] = r.Name
	}
	databases, err := s.Transaction().Databases(ctx)
	for _, d := range databases {
		names[uint32(d.ID)] = d.Name
	}
	return names, err
}

func statementsInfoRow(ctx context.Context, s feature.Session, emit feature.Emit) error {
	var total querystats.Info
	for _, a := range gather(ctx, s, &peer.Request{StatementsInfo: true}) {
		if info := a.StatementsInfo; info != nil {
			total.Evictions += info.Evictions
			if info.Reset.After(total.Reset) {
				total.Reset = info.Reset
			}
		}
	}
	return emit(types.Int(total.Evictions), systemtable.TimeOrNull(total.Reset))
}

// resetStatements discards the statistics that match a pattern on all nodes.
func resetStatements(ctx context.Context, s feature.Session, pattern querystats.Key) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if !rights.Superuser() {
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied for function reset_statements")
	}
	request := &peer.Request{ResetStatements: &pattern}
	s.Node().Peers.Local(ctx, request)
	_, silent := s.Node().Peers.AskOthers(ctx, request)
	if len(silent) > 0 && ctx.Err() == nil {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"could not reset the statement statistics of node %d because it did not answer", silent[0]).
			WithHint("The nodes that answered have been reset. Try again in a few seconds.")
	}
	return ctx.Err()
}
