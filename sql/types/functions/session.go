package functions

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// sessionFunc implements a function that needs the session.
type sessionFunc func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error)

// Session defines a scalar function that needs the session.
func (d Definitions) Session(signature string, f sessionFunc) {
	d.Scalar(signature, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := SessionOf(ctx)
		if err != nil {
			return types.DNull, err
		}
		return f(ctx, s, a)
	})
}

// textOrNull converts the result of a lookup to a text datum, or to NULL if ok is false.
func textOrNull(s string, ok bool, err error) (types.Datum, error) {
	if err != nil || !ok {
		return types.DNull, err
	}
	return types.String(s), nil
}

func defineSequences(d Definitions) {
	d.Session("nextval(regclass)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			v, err := s.NextValue(ctx.Ctx, types.OID(a[0].I), ctx.Call)
			return types.Int(v), err
		})
	d.Session("currval(regclass)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			v, err := s.CurrentValue(ctx.Ctx, types.OID(a[0].I))
			return types.Int(v), err
		})
	d.Session("lastval()", func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		v, err := s.LastValue(ctx.Ctx)
		return types.Int(v), err
	})
	set := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		called := len(a) < 3 || a[2].Bool()
		return a[1], s.SetValue(ctx.Ctx, types.OID(a[0].I), a[1].I, called)
	}
	d.Session("setval(regclass,int8)", set)
	d.Session("setval(regclass,int8,bool)", set)
	d.Session("pg_sequence_last_value(regclass)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			if err := s.RequireSequenceAccess(ctx.Ctx, types.OID(a[0].I)); err != nil {
				return types.DNull, err
			}
			v, called, err := s.LastSequenceValue(ctx.Ctx, types.OID(a[0].I))
			if err != nil || !called {
				return types.DNull, err
			}
			return types.Int(v), nil
		})
	d.Session("pg_sequence_parameters(oid)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			p, err := s.SequenceParameters(ctx.Ctx, types.OID(a[0].I))
			if err != nil {
				return types.DNull, err
			}
			return types.TupleOf(&types.Tuple{
				Types: []*types.T{types.Int8, types.Int8, types.Int8, types.Int8, types.Boolean, types.Int8,
					types.OIDType},
				Elems: []types.Datum{
					types.Int(p.Start), types.Int(p.Minimum), types.Int(p.Maximum), types.Int(p.Increment),
					types.Bool(p.Cycle), types.Int(p.Cache), types.Int(int64(p.Type)),
				},
			}), nil
		})
	d.Session("pg_get_serial_sequence(text,text)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			return textOrNull(s.SerialSequence(ctx.Ctx, a[0].S, a[1].S))
		})
}

func defineSession(d Definitions) {
	defineIdentity(d)
	defineSettings(d)
	defineConnection(d)
	defineTransactions(d)
	defineServer(d)
}

func defineIdentity(d Definitions) {
	for _, name := range []string{"current_user", "getpgusername"} {
		d.Session(name+"()", func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.String(s.CurrentUser()), nil
		})
	}
	d.Session("session_user()", func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		return types.String(s.SessionUser()), nil
	})
	d.Session("system_user()", func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		identity := s.SystemUser()
		return types.Datum{S: identity, Null: identity == ""}, nil
	})
	d.Session("current_database()",
		func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.String(s.CurrentDatabase()), nil
		})
	d.Session("current_schema()",
		func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			path, err := s.SearchPath(ctx.Ctx, false)
			if err != nil || len(path) == 0 {
				return types.DNull, err
			}
			return types.String(path[0]), nil
		})
	d.Session("current_schemas(bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			path, err := s.SearchPath(ctx.Ctx, a[0].Bool())
			if err != nil {
				return types.DNull, err
			}
			elements := make([]types.Datum, len(path))
			for i, name := range path {
				elements[i] = types.String(name)
			}
			return arrayOf(types.Name, elements), nil
		})
	d.Session("version()", func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		return types.String(s.Version()), nil
	})
	d.Session("current_query()",
		func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.String(s.CurrentQuery()), nil
		})
}

func defineSettings(d Definitions) {
	current := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		value, ok := s.Setting(ctx.Ctx, a[0].S)
		switch {
		case ok:
			return types.String(value), nil
		case len(a) > 1 && a[1].Bool():
			return types.DNull, nil
		}
		return types.DNull, pgerror.Newf(pgerror.UndefinedObject, "unrecognized configuration parameter \"%s\"", a[0].S)
	}
	d.Session("current_setting(text)", current)
	d.Session("current_setting(text,bool)", current)
	d.Session("set_config(text,text,bool)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "SET requires parameter name")
			}
			value, err := s.SetSetting(ctx.Ctx, a[0].S, a[1], !a[2].Null && a[2].Bool())
			return types.String(value), err
		})
}

func defineConnection(d Definitions) {
	d.Session("pg_backend_pid()",
		func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.Int(int64(s.BackendPID())), nil
		})
	for end, of := range map[string]func(types.SessionFunctions) netip.AddrPort{
		"client": types.SessionFunctions.ClientAddress, "server": types.SessionFunctions.ServerAddress,
	} {
		d.Session("inet_"+end+"_port()",
			func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
				if !of(s).IsValid() {
					return types.DNull, nil
				}
				return types.Int(int64(of(s).Port())), nil
			})
		d.Session("inet_"+end+"_addr()",
			func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
				if !of(s).IsValid() {
					return types.DNull, nil
				}
				address := of(s).Addr().Unmap()
				return types.Network{Prefix: netip.PrefixFrom(address, address.BitLen())}.Datum(), nil
			})
	}
	d.Session("pg_cancel_backend(int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			found, err := s.CancelBackend(ctx.Ctx, int32(a[0].I))
			return backendAnswer(s, a[0].I, found, err)
		})
	d.Session("pg_terminate_backend(int4,int8)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			if a[1].I < 0 {
				return types.DNull, pgerror.New(pgerror.NumericValueOutOfRange, "\"timeout\" must not be negative")
			}
			found, err := s.TerminateBackend(ctx.Ctx, int32(a[0].I))
			if found && err == nil && a[1].I > 0 {
				timeout := time.Duration(min(a[1].I, math.MaxInt32)) * time.Millisecond
				ended, err := s.AwaitTermination(ctx.Ctx, int32(a[0].I), timeout)
				return types.Bool(ended), err
			}
			return backendAnswer(s, a[0].I, found, err)
		})
	d.Session("pg_blocking_pids(int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			pids, err := s.BlockingPIDs(ctx.Ctx, int32(a[0].I))
			return pidArray(pids), err
		})
	d.Session("pg_isolation_test_session_is_blocked(int4,_int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			pids, err := s.BlockingPIDs(ctx.Ctx, int32(a[0].I))
			blocks := func(pid types.Datum) bool { return !pid.Null && slices.Contains(pids, int32(pid.I)) }
			return types.Bool(slices.ContainsFunc(a[1].Array().Elems, blocks) ||
				len(s.SafeSnapshotBlockers(ctx.Ctx, int32(a[0].I))) > 0), err
		})
	d.Session("pg_safe_snapshot_blocking_pids(int4)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			return pidArray(s.SafeSnapshotBlockers(ctx.Ctx, int32(a[0].I))), nil
		})
}

func pidArray(pids []int32) types.Datum {
	list := make([]types.Datum, len(pids))
	for i, pid := range pids {
		list[i] = types.Int(int64(pid))
	}
	return arrayOf(types.Int4, list)
}

func backendAnswer(s types.SessionFunctions, pid int64, found bool, err error) (types.Datum, error) {
	if err == nil && !found {
		s.Notice("WARNING", pgerror.Warning, "PID "+strconv.FormatInt(pid, 10)+" is not a PostgreSQL backend process")
	}
	return types.Bool(found), err
}

func defineTransactions(d Definitions) {
	current := func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		id, err := s.ShownTransactionID(ctx.Ctx, true)
		return types.Int(int64(id)), err
	}
	assigned := func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
		id, err := s.ShownTransactionID(ctx.Ctx, false)
		if err != nil || id == 0 {
			return types.DNull, err
		}
		return types.Int(int64(id)), nil
	}
	d.Session("txid_current()", current)
	d.Session("pg_current_xact_id()", current)
	d.Session("txid_current_if_assigned()", assigned)
	d.Session("pg_current_xact_id_if_assigned()", assigned)
	status := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		return textOrNull(s.TransactionStatus(ctx.Statement(), uint64(a[0].I)))
	}
	d.Session("txid_status(int8)", status)
	d.Session("pg_xact_status(xid8)", status)
	d.Session("age(xid)", func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		const firstNormalID = 3
		if a[0].I < firstNormalID {
			return types.Int(math.MaxInt32), nil
		}
		now, err := s.RecentTransactionID(ctx.Ctx)
		return types.Int(int64(int32(uint32(now) - uint32(a[0].I)))), err
	})
	d.Scalar("xid8cmp(xid8,xid8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(types.Xid8, a[0], a[1]))), nil
	})
	d.Session("pg_export_snapshot()",
		func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			id, err := s.ExportSnapshot(ctx.Ctx)
			return types.String(id), err
		})
	defineSnapshots(d)
	defineAdvisoryLocks(d)
	defineNotifications(d)
	defineEventTriggers(d)
}

// defineSnapshots defines the functions on pg_snapshot and txid_snapshot.
func defineSnapshots(d Definitions) {
	for _, names := range [][]string{
		{"pg_snapshot", "pg_visible_in_snapshot(xid8,", "pg_current_snapshot()"},
		{"txid_snapshot", "txid_visible_in_snapshot(int8,", "txid_current_snapshot()"},
	} {
		t := names[0]
		d.Scalar(t+"_xmin("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int64(a[0].Snapshot().Minimum)), nil
		})
		d.Scalar(t+"_xmax("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(int64(a[0].Snapshot().Maximum)), nil
		})
		d.Rows(t+"_xip("+t+")", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			rows := &ValueRows{}
			for _, id := range a[0].Snapshot().Running {
				rows.Values = append(rows.Values, types.Int(int64(id)))
			}
			return rows, nil
		})
		d.Scalar(names[1]+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(a[1].Snapshot().Sees(uint64(a[0].I))), nil
		})
		d.Session(names[2], func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			snapshot, err := s.CurrentSnapshot(ctx.Statement())
			if err != nil {
				return types.DNull, err
			}
			return snapshot.Datum(), nil
		})
	}
}

func defineAdvisoryLocks(d Definitions) {
	named := func(l types.AdvisoryLock, a []types.Datum) types.AdvisoryLock {
		l.Form, l.Number = 1, a[0].I
		if len(a) == 2 {
			l.Form, l.Number = 2, a[0].I<<32|int64(uint32(a[1].I))
		}
		return l
	}
	for _, l := range []types.AdvisoryLock{{}, {Shared: true}, {Transaction: true}, {Shared: true, Transaction: true}} {
		suffix := "lock"
		if l.Transaction {
			suffix = "xact_lock"
		}
		if l.Shared {
			suffix += "_shared"
		}
		wait := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			_, err := s.AdvisoryLock(ctx.Ctx, named(l, a))
			return types.Datum{}, err
		}
		try := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			l := named(l, a)
			l.Try = true
			taken, err := s.AdvisoryLock(ctx.Ctx, l)
			return types.Bool(taken), err
		}
		unlock := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			held, err := s.AdvisoryUnlock(ctx.Ctx, named(l, a))
			return types.Bool(held), err
		}
		for _, arguments := range []string{"(int8)", "(int4,int4)"} {
			d.Session("pg_advisory_"+suffix+arguments, wait)
			d.Session("pg_try_advisory_"+suffix+arguments, try)
			if !l.Transaction {
				d.Session("pg_advisory_un"+suffix+arguments, unlock)
			}
		}
	}
	d.Session("pg_advisory_unlock_all()",
		func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			s.AdvisoryUnlockAll(ctx.Ctx)
			return types.Datum{}, nil
		})
}

// ownTemporarySchema returns the OID of the session's temporary schema, or 0 if it has none.
func ownTemporarySchema(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
	oid, _, err := s.ObjectByName(ctx.Ctx, types.Regnamespace, "pg_temp")
	return types.Int(int64(oid)), err
}

func isOtherTemporarySchema(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
	own, err := ownTemporarySchema(ctx, s, nil)
	if err != nil {
		return types.DNull, err
	}
	name, _, err := s.ObjectName(ctx.Ctx, types.Regnamespace, types.OID(a[0].I))
	return types.Bool(a[0].I != own.I && strings.HasPrefix(name, "pg_temp_")), err
}

func defineServer(d Definitions) {
	d.Session("pg_is_other_temp_schema(oid)", isOtherTemporarySchema)
	d.Session("pg_my_temp_schema()", ownTemporarySchema)
	defineTriggers(d)
	d.Session("pg_postmaster_start_time()",
		func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.Int(s.ServerStartTime()), nil
		})
	defineIndexProperties(d)
	d.Rows("pg_timezone_names()", func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
		rows := &SliceRows{}
		for _, name := range datetime.TimeZoneNames() {
			location, err := datetime.LoadLocation(name)
			if err != nil {
				continue
			}
			moment := datetime.TimeOf(ctx.StatementTime).In(location)
			abbreviation, offset := moment.Zone()
			rows.Rows = append(rows.Rows, []types.Datum{
				types.String(name), types.String(abbreviation),
				types.IntervalOf(datetime.Interval{Micros: int64(offset) * microsPerSecond}),
				types.Bool(moment.IsDST()),
			})
		}
		return rows, nil
	})
	d.Rows("pg_timezone_abbrevs()", func(*types.Context, []types.Datum) (types.RowSource, error) {
		rows := &SliceRows{}
		for _, z := range datetime.TimeZoneAbbreviations() {
			rows.Rows = append(rows.Rows, []types.Datum{types.String(z.Name),
				types.IntervalOf(datetime.Interval{Micros: int64(z.Offset) * microsPerSecond}), types.Bool(z.Summer)})
		}
		return rows, nil
	})
	d.Session("pg_conf_load_time()",
		func(_ *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.Int(s.SettingsLoadTime()), nil
		})
}

// defineIndexProperties defines the functions that report index capabilities.
func defineIndexProperties(d Definitions) {
	answer := func(has, known bool, err error) (types.Datum, error) {
		if !known {
			return types.DNull, err
		}
		return types.Bool(has), err
	}
	d.Session("pg_indexam_has_property(oid,text)",
		func(_ *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			has, known := s.IndexMethodProperty(types.OID(a[0].I), a[1].S)
			return answer(has, known, nil)
		})
	d.Session("pg_index_has_property(regclass,text)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			return answer(s.IndexProperty(ctx.Ctx, types.OID(a[0].I), 0, a[1].S))
		})
	d.Session("pg_index_column_has_property(regclass,int4,text)",
		func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			if a[1].I <= 0 {
				return types.DNull, nil
			}
			return answer(s.IndexProperty(ctx.Ctx, types.OID(a[0].I), int(a[1].I), a[2].S))
		})
	// Cairn's indexes have no pending lists and no unsummarized ranges, so these functions find nothing to do.
	for _, signature := range []string{
		"gin_clean_pending_list(regclass)", "brin_summarize_new_values(regclass)",
		"brin_summarize_range(regclass,int8)", "brin_desummarize_range(regclass,int8)",
	} {
		method, _, _ := strings.Cut(signature, "_")
		d.Session(signature, func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			const lastBlock = 1<<32 - 1
			if len(a) > 1 && (a[1].I < 0 || a[1].I > lastBlock) {
				return types.DNull, pgerror.Newf(pgerror.NumericValueOutOfRange,
					"block number out of range: %d", a[1].I)
			}
			return types.Int(0), s.CheckIndexMaintenance(ctx.Ctx, types.OID(a[0].I), method)
		})
	}
}
