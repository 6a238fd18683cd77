// Package conformance runs PostgreSQL's clients against Cairn, and writes the report in docs/clients.md.
//
// "make drill NAME=conformance" runs everything, and ONLY=regexp selects tests by name. Without the flag -conformance,
// which that target passes, only TestReport and one quick sample run.
//
// # Suites
//
// A suite is a Go test in a file of its own. It installs the client, and then calls [Run] with a function that runs the
// client's tests against one server and returns the outcome of each:
//
//	func TestExample(t *testing.T) {
//		Require(t)
//		source, version := DebianSource(t, "example")
//		Debian(t, "python3-example", "python3-pytest")
//		Run(t, Suite{
//			Name: "example", Client: "Example", Language: "Python", Version: version,
//			Description: "the whole suite", ReadCommitted: true,
//		}, func(t *testing.T, s *Server) Outcomes {
//			report := filepath.Join(t.TempDir(), "report.xml")
//			s.Run(t, Command{Dir: source, Arguments: []string{Python, "-m", "pytest", "--junitxml", report}})
//			return ReadJUnit(t, report)
//		})
//	}
//
// Run calls the function first with PostgreSQL and then with a new cluster of three Cairn nodes. Both require TLS
// and SCRAM. Only the tests that pass on PostgreSQL count. One of those fails on Cairn if it has any other outcome
// there, or none. A command that exceeds its time limit fails the whole suite, so a hang is never an outcome.
//
// PostgreSQL is the version that Cairn reports by default. Each result records the version that it was compared with.
//
// A suite that no package registry provides is run in the same way from a checkout outside the repository, by a test
// that is not committed. It sets [Suite.External], and only its failures and its result are committed.
//
// # Scenarios
//
// TestFirstUse and TestApplications run programs of our own, which lie in testdata. A program finds the nodes in
// libpq's environment variables, in DATABASE_URL, or in ADDRESSES (host:port, separated by commas), and tries them in
// order. It talks to the harness in lines on its standard output:
//
//	ok STEP    The step has succeeded. A program exits at its first failure.
//	kill       Kill the first node, which is the one in use. Every program asks for this once.
//	restart    Start that node again. A program may omit this.
//
// After a request, the program waits for a line on its standard input. Every step must succeed on PostgreSQL, which is
// restarted in place of the kill. ONLY=FirstUse/gorm selects one program.
//
// # Files
//
// The file failures/NAME.txt lists the remaining failures of a suite. A line that begins in the first column states a
// cause, and the indented lines after it name the tests that fail for that cause. In a name, * matches any text. A
// failure that is not listed fails the run.
//
//	Cairn has no physical replication.
//		tests.test_replication.*
//		tests.test_connection.test_standby
//
// Run writes results/NAME.json, which is committed, and regenerates docs/clients.md from all result files. TestReport,
// which is part of CI, checks that the page matches them. After a merge, its flag -rewrite regenerates the
// page.
//
// Everything else is kept in bin/conformance, and can be deleted at any time:
//
//	packages/  the packages that DebianSource, NPM, GoModule and Conda installed
//	baseline/  the outcomes on PostgreSQL, which are reused until the suite's version or description changes
//	logs/      the output of each suite's commands on each server, and the details of its failures
//
// [Debian] is the exception: it installs packages on the machine, and therefore needs root or sudo.
package conformance
