# Prints the benchmarks whose time, memory or allocations per operation increased in benchstat's
# comparison. Differences that are not statistically significant are omitted.
/^pkg:/ { package = $2; sub(/^.*cairndb\/cairn\//, "", package) }
/ vs base/ { unit = $2; compared = 1 }
unit ~ /^(sec|B|allocs)\/op$/ && match($0, /\+[0-9.]+% \(p=/) {
	if (!slower++) print "Costs more than recorded:"
	printf "  %-20s %-36s %-10s %s\n", package, $1, unit, substr($0, RSTART, RLENGTH - 4)
}
END {
	if (!compared) print "Nothing to compare with: the record is of another kind of machine. make bench NAME=record makes a new one."
	else if (!slower) print "Nothing became slower."
}
