//go:build integration

package conformance

import (
	"fmt"
	"testing"
)

// TestApplications installs real applications and uses them before, during and after the outage of a node.
func TestApplications(t *testing.T) {
	application := func(name, client, language, description string, packages ...string) scenario {
		return scenario{
			Suite:   Suite{Name: name, Kind: Application, Client: client, Language: language, Description: description},
			steps:   []string{"install", "use", "outage", "return", "maintain"},
			install: fromDebian(packages...),
			command: func(t *testing.T, s *Server, dir string) Command {
				// The argument is the port on which the application serves.
				return in("python", Python, "run_"+name+".py", fmt.Sprint(freePort(t)))(t, s, dir)
			},
		}
	}
	mediaWiki := application("mediawiki", "MediaWiki", "PHP",
		"the installer, edits, moves and searches through the API, jobs and the updater; through HAProxy",
		"mediawiki", "php-cli", "php-pgsql")
	mediaWiki.balanced = true
	runScenarios(t, []scenario{
		application("redmine", "Redmine", "Ruby",
			"all migrations, then projects, issues, time entries, the wiki, searches and reports over HTTP",
			"redmine", "redmine-pgsql", "dbconfig-no-thanks", "ruby-webrick"),
		mediaWiki,
		application("powerdns", "PowerDNS", "C++",
			"a signed zone, changes through the API and by dynamic updates, queries and zone transfers",
			"pdns-server", "pdns-backend-pgsql", "bind9-dnsutils"),
	})
}
