package kvpb

// String returns the name that logs, system views and the console show.
func (c Condition) String() string {
	names := [...]string{"healthy", "slow processor", "slow disk", "damaged", "disk full", "disk stalled"}
	if uint(c) >= uint(len(names)) {
		return "unknown"
	}
	return names[c]
}
