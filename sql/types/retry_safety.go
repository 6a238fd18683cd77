package types

import "strings"

// retrySafe holds the names of the volatile built-in functions after which the session may retry a statement. A call of
// any other volatile built-in prevents the retry, so a new function that is missing here can cause error 40001, but
// never a repeated effect.
var retrySafe = nameSet(
	// These have no effect.
	`clock_timestamp timeofday current_query currval lastval pg_sequence_last_value is_called last_value
	gen_random_bytes gen_random_uuid gen_salt uuid_generate_v1 uuid_generate_v1mc uuid_generate_v4 uuidv4 uuidv7
	pgp_pub_encrypt pgp_pub_encrypt_bytea pgp_sym_encrypt pgp_sym_encrypt_bytea cairn_row_id
	pg_sleep pg_sleep_for pg_sleep_until mysql_rand mysql_sleep mysql_sysdate mysql_uuid
	brin_desummarize_range brin_summarize_new_values brin_summarize_range gin_clean_pending_list
	pg_blocking_pids pg_safe_snapshot_blocking_pids pg_lock_status pg_prepared_xact pg_notification_queue_usage
	pg_xact_status txid_status
	pg_isolation_test_session_is_blocked
	pg_current_logfile pg_hba_file_rules pg_jit_available pg_stat_clear_snapshot pg_partition_ancestors
	pg_partition_tree pg_database_size pg_indexes_size pg_relation_size pg_table_size pg_tablespace_size
	pg_total_relation_size pg_is_in_recovery pg_is_wal_replay_paused pg_last_wal_receive_lsn pg_last_wal_replay_lsn
	pg_last_xact_replay_timestamp pg_current_wal_lsn pg_current_wal_insert_lsn pg_current_wal_flush_lsn
	suppress_redundant_updates_trigger tsvector_update_trigger tsvector_update_trigger_column
	system_rows system_time
	row_security_check store pg_collation_actual_version pg_database_collation_actual_version
	pg_ls_archive_statusdir pg_ls_tmpdir pg_ls_waldir pg_restore_attribute_stats`,
	// These run other functions or queries, which are judged by themselves.
	`array_cast ts_rewrite ts_stat query_to_xml`,
	// These only write in the transaction.
	`lo_creat lo_create lo_from_bytea lo_get lo_put lo_unlink pg_restore_relation_stats`,
	// These change a part of the session that a retry rewinds.
	`nextval auto_increment mysql_last_insert_id random normal_rand setseed set_config set_limit pg_notify
	random_normal array_sample array_shuffle isn_weak
	lo_open lo_close lo_lseek lo_lseek64 lo_tell lo_tell64 lo_truncate lo_truncate64 loread lowrite
	pg_advisory_lock pg_advisory_lock_shared pg_advisory_xact_lock pg_advisory_xact_lock_shared pg_try_advisory_lock
	pg_try_advisory_lock_shared pg_try_advisory_xact_lock pg_try_advisory_xact_lock_shared`,
)

func nameSet(lists ...string) map[string]bool {
	set := map[string]bool{}
	for name := range strings.FieldsSeq(strings.Join(lists, " ")) {
		set[name] = true
	}
	return set
}

// PreventsRetry reports whether a call of the function keeps the session from retrying its statement. It is false for a
// user-defined function, because the calls and statements in its body are judged by themselves.
func (o *Overload) PreventsRetry() bool {
	return o.Volatility == 'v' && !o.UserDefined && !o.RetrySafe && !retrySafe[o.Name]
}

// CountIrreversibleCalls makes each call increment Context.Irreversible if the function prevents a retry. It must be
// called after Eval or Rows has been set.
func (b *Bound) CountIrreversibleCalls() {
	if !b.PreventsRetry() {
		return
	}
	if b.Eval != nil {
		b.Eval = counted(b.Eval)
	}
	if b.Rows != nil {
		b.Rows = counted(b.Rows)
	}
}

func counted[Result any](call func(*Context, []Datum) (Result, error)) func(*Context, []Datum) (Result, error) {
	return func(ctx *Context, args []Datum) (Result, error) {
		if ctx != nil && ctx.Irreversible != nil {
			ctx.Irreversible.Add(1)
		}
		return call(ctx, args)
	}
}
