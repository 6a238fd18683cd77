package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/querystats"
	"github.com/cairndb/cairn/sql/types"
)

// The extension pg_stat_statements is a script that defines its views in terms of these.
func init() {
	feature.View{Name: "statements", Public: true, Rows: sessionRows((*Session).statementRows),
		Columns: `database text, username text,
		queryid int8, query text, calls int8, rows int8, total_exec_time float8, mean_exec_time float8,
		min_exec_time float8, max_exec_time float8, stddev_exec_time float8, errors int8, retries int8,
		contention_time float8, last_executed timestamptz, plan text, dbid oid, userid oid`}.Register()
	feature.View{Name: "statements_info", Public: true, Rows: sessionRows((*Session).statementsInfoRow),
		Columns: "dealloc int8, stats_reset timestamptz"}.Register()
}

// answerMonitoring serves the parts of a request that concern statement statistics and contention.
func (s *Server) answerMonitoring(ctx context.Context, r *PeerRequest, a *PeerAnswer) {
	if r.ResetStatements != nil {
		s.statistics.Reset(*r.ResetStatements)
	}
	if r.Statements {
		a.Statements = s.statistics.Statements()
	}
	if r.StatementsInfo {
		a.StatementsInfo = new(s.statistics.Info())
	}
	if r.Contention {
		a.Contention = s.contention.Recent(ctx)
	}
	if len(r.Blockers) > 0 {
		a.Blockers = s.findBlockers(r.Blockers)
	}
}

// gather returns the answers of all live nodes, and warns the client of those that are missing.
func (s *Session) gather(ctx context.Context, r *PeerRequest) []*PeerAnswer {
	answers, silent := s.server.askOthers(ctx, r)
	s.warnOfSilentNodes("statistics", silent)
	return append(answers, s.server.Answer(ctx, r))
}

func (s *Session) warnOfSilentNodes(omitted string, silent []kvpb.NodeID) {
	for _, node := range silent {
		s.notice("WARNING",
			pgerror.Newf(pgerror.Warning, "the %s of node %d are omitted because it did not answer", omitted, node))
	}
}

func (s *Session) statementRows(ctx context.Context, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	names, err := s.roleAndDatabaseNames(ctx)
	if err != nil {
		return err
	}
	var all []querystats.Statement
	for _, a := range s.gather(ctx, &PeerRequest{Statements: true}) {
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
			types.Int(int64(q.User))); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) roleAndDatabaseNames(ctx context.Context) (map[uint32]string, error) {
	roles, err := s.tx.catalog.Roles(ctx)
	if err != nil {
		return nil, err
	}
	names := map[uint32]string{}
	for _, r := range roles {
		names[uint32(r.ID)] = r.Name
	}
	databases, err := s.tx.catalog.Databases(ctx)
	for _, d := range databases {
		names[uint32(d.ID)] = d.Name
	}
	return names, err
}

func (s *Session) statementsInfoRow(ctx context.Context, emit feature.Emit) error {
	var total querystats.Info
	for _, a := range s.gather(ctx, &PeerRequest{StatementsInfo: true}) {
		if info := a.StatementsInfo; info != nil {
			total.Evictions += info.Evictions
			if info.Reset.After(total.Reset) {
				total.Reset = info.Reset
			}
		}
	}
	return emit(types.Int(total.Evictions), systemtable.TimeOrNull(total.Reset))
}

// ResetStatements implements types.SessionFunctions.
func (s *sessionFunctions) ResetStatements(ctx context.Context, user, database types.OID, query int64) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if !rights.Superuser() {
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied for function reset_statements")
	}
	pattern := querystats.Key{Database: uint32(database), User: uint32(user), Query: query}
	s.server.statistics.Reset(pattern)
	_, silent := s.server.askOthers(ctx, &PeerRequest{ResetStatements: &pattern})
	if len(silent) > 0 && ctx.Err() == nil {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"could not reset the statement statistics of node %d because it did not answer", silent[0]).
			WithHint("The nodes that answered have been reset. Try again in a few seconds.")
	}
	return ctx.Err()
}
