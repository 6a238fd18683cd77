package types

// declarations has the meanings and traits of the functions that come from PostgreSQL's catalogs, which do not say
// these things. Other functions are registered with theirs.
var declarations = []Declaration{
	{Add, Overflows, ofNumbers("pl") + "numeric_add"},
	{Subtract, Overflows, ofNumbers("mi") + "numeric_sub"},
	{Multiply, Overflows, ofNumbers("mul") + "numeric_mul"},
	{Divide, 0, ofNumbers("div") + "numeric_div"},
	{Modulo, 0, "int2mod int4mod int8mod numeric_mod"},
	{0, Overflows, `abs int2um int4um int8um float4um float8um numeric_uminus
		cash_pl cash_mi cash_mul_int2 cash_mul_int4 cash_mul_int8 cash_mul_flt8 int4_mul_cash flt8_mul_cash
		date_pli date_mii date_mi integer_pl_date date_pl_interval date_mi_interval interval_pl_date
		datetime_timestamp datetimetz_timestamptz timedate_pl time_pl_interval time_mi_interval time_mi_time
		timestamp_pl_interval timestamp_mi_interval timestamp_mi interval_pl_timestamp
		timestamptz_pl_interval timestamptz_mi_interval interval_pl_timestamptz
		interval_pl interval_mi interval_um interval_mul mul_d_interval`},
	{0, ChecksSecondArgument | Overflows, `interval_div cash_div_cash cash_div_flt4 cash_div_flt8 cash_div_int2
		cash_div_int4 cash_div_int8`},
	{0, ChecksFirstArgument, `date_part extract date_trunc(text,timestamp) date_trunc(text,timestamptz)
		date_trunc(text,interval)`},
	{0, Overflows, "date_part(text,date) date_trunc(text,timestamp) date_trunc(text,timestamptz)"},

	{0, Total, `lower upper btrim char_length length(text) length(bpchar) length(bytea) length(bit) length(tsvector)
		textcat byteacat bitcat tsvector_concat jsonb_concat xideq xidneq
		jsonb_object_field jsonb_object_field_text jsonb_array_element jsonb_array_element_text
		jsonb_contains jsonb_contained arraycontains arraycontained arrayoverlap network_overlap
		range_overlaps range_contains range_contained_by range_contains_elem elem_contained_by_range
		multirange_overlaps_multirange multirange_overlaps_range multirange_contains_elem multirange_contains_range
		multirange_contains_multirange multirange_contained_by_multirange multirange_contained_by_range
		range_contains_multirange range_contained_by_multirange range_overlaps_multirange elem_contained_by_multirange
		poly_overlap poly_contain poly_contained circle_overlap circle_contain circle_contained circle_contain_pt
		pt_contained_circle
		box_overlap box_contain box_contained box_contain_pt on_pb poly_contain_pt pt_contained_poly
		unnest generate_series(int4,int4) generate_series(int8,int8)`},
	{0, Total | CastsToText, "textanycat anytextcat"},
	{0, CastsToText, "quote_literal quote_nullable"},
	{0, FillsRows, `json_populate_record json_populate_recordset jsonb_populate_record jsonb_populate_recordset`},
	{0, Expensive, `to_tsvector json_to_tsvector jsonb_to_tsvector to_tsquery plainto_tsquery phraseto_tsquery
		websearch_to_tsquery ts_headline ts_match_tt ts_match_tq`},
	{ByteLength, Total, "octet_length(text) octet_length(bytea)"},
	{ArrayElements, 0, "unnest(anyarray)"},
	{IntegerSeries, 0, `generate_series(int4,int4) generate_series(int4,int4,int4) generate_series(int8,int8)
		generate_series(int8,int8,int8)`},

	{LikeMatch, SearchesLike | ChecksSecondArgument, "textlike namelike"},
	{0, SearchesLike | ChecksSecondArgument, "textnlike namenlike"},
	{ILikeMatch, SearchesILike | ChecksSecondArgument, "texticlike nameiclike"},
	{0, SearchesILike | ChecksSecondArgument, "texticnlike nameicnlike"},
	{RegexpMatch, SearchesRegexp, "textregexeq nameregexeq"},
	{0, SearchesRegexp, `textregexne nameregexne texticregexeq texticregexne nameicregexeq nameicregexne
		regexp_count regexp_instr regexp_like regexp_match regexp_matches regexp_replace regexp_split_to_array
		regexp_split_to_table regexp_substr substring(text,text) substring(text,text,text)`},
	{LikeMatch, 0, "bpcharlike"},
	{RegexpMatch, 0, "bpcharregexeq"},
	{StartsWith, SearchesSubstring | Total, "text_starts_with"},
	{0, SearchesSubstring, `strpos position(text,text) replace split_part string_to_array string_to_table`},

	{BytesLess, 0, "text_pattern_lt bpchar_pattern_lt"},
	{BytesLessOrEqual, 0, "text_pattern_le bpchar_pattern_le"},
	{BytesGreater, 0, "text_pattern_gt bpchar_pattern_gt"},
	{BytesGreaterOrEqual, 0, "text_pattern_ge bpchar_pattern_ge"},
	{Subnet, 0, "network_sub network_subeq"},
	{Supernet, 0, "network_sup network_supeq"},

	{Count, Total | IgnoresOrder | ZeroWithoutRows, "count"},
	{0, ZeroWithoutRows, "regr_count"},
	{Sum, Overflows | IgnoresOrder, "sum"},
	{Average, Overflows | IgnoresOrder, "avg"},
	{Min, Total | IgnoresOrder | Combines, "min"},
	{Max, Total | IgnoresOrder | Combines, "max"},
	{0, Total | IgnoresOrder | Combines, "bool_and bool_or every"},
	{0, Combines, "bit_and bit_or"},
	{0, Total | KeepsRows, "array_agg(anynonarray) string_agg json_agg jsonb_agg"},
	{0, KeepsRows, "array_agg(anyarray) json_object_agg jsonb_object_agg range_agg"},
	{RowPosition, Total | LooksOnlyBack, "row_number rank()"},
	{0, Total | LooksOnlyBack, "dense_rank() lag(anyelement)"},
	{Lead, Total, "lead"},
	{Lag, Total, "lag"},
	{0, Total, "first_value last_value"},

	{Now, FixedInStatement, "now transaction_timestamp statement_timestamp"},
	{0, FixedInStatement, "current_database"},
	{0, ReadsOnlySettings, `to_char date_part extract date_trunc date_add date_subtract timezone overlaps
		age(timestamp) age(timestamptz) date time timetz timestamp timestamptz
		timestamptz_pl_interval timestamptz_mi_interval interval_pl_timestamptz`},
	{0, UsesPrivileges, "nextval currval setval lastval lo_get set_config"},
	{0, ChangesSettings, "set_config"},
	{NextValue, 0, "nextval"},
	{0, RetrySafe | Stateless | ShowsClock, "clock_timestamp timeofday"},
	{0, RetrySafe | Stateless, `random gen_random_uuid`},

	// These have no effect.
	{0, RetrySafe, `current_query currval lastval pg_sequence_last_value uuidv4 uuidv7
		pg_sleep pg_sleep_for pg_sleep_until
		brin_desummarize_range brin_summarize_new_values brin_summarize_range gin_clean_pending_list
		pg_blocking_pids pg_safe_snapshot_blocking_pids pg_lock_status pg_prepared_xact pg_notification_queue_usage
		pg_xact_status txid_status pg_isolation_test_session_is_blocked
		pg_current_logfile pg_hba_file_rules pg_jit_available pg_stat_clear_snapshot pg_partition_ancestors
		pg_partition_tree pg_database_size pg_indexes_size pg_relation_size pg_table_size pg_tablespace_size
		pg_total_relation_size pg_is_in_recovery pg_is_wal_replay_paused pg_last_wal_receive_lsn pg_last_wal_replay_lsn
		pg_last_xact_replay_timestamp pg_current_wal_lsn pg_current_wal_insert_lsn pg_current_wal_flush_lsn
		suppress_redundant_updates_trigger tsvector_update_trigger tsvector_update_trigger_column
		pg_collation_actual_version pg_database_collation_actual_version
		pg_ls_archive_statusdir pg_ls_tmpdir pg_ls_waldir pg_restore_attribute_stats`},
	// These run other functions or queries, which are judged by themselves.
	{0, RetrySafe, "ts_rewrite ts_stat query_to_xml"},
	// These only write in the transaction.
	{0, RetrySafe, "lo_creat lo_create lo_from_bytea lo_get lo_put lo_unlink pg_restore_relation_stats"},
	// These change a part of the session that a retry rewinds.
	{0, RetrySafe, `nextval setseed set_config pg_notify
		random_normal array_sample array_shuffle
		lo_open lo_close lo_lseek lo_lseek64 lo_tell lo_tell64 lo_truncate lo_truncate64 loread lowrite
		pg_advisory_lock pg_advisory_lock_shared pg_advisory_xact_lock pg_advisory_xact_lock_shared pg_try_advisory_lock
		pg_try_advisory_lock_shared pg_try_advisory_xact_lock pg_try_advisory_xact_lock_shared`},
}
