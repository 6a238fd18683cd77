package container

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/sql/catalog"
)

// DefaultScripts is the directory in which PostgreSQL's image looks for scripts.
const DefaultScripts = "/docker-entrypoint-initdb.d"

// Environment is the configuration that PostgreSQL's image would read.
type Environment struct {
	// These apply only to a new cluster. TimeZone may be empty.
	User, Password, Database string
	Collate, CType, TimeZone string
	Scripts                  string // a directory, which need not exist

	Volume       string // PGDATA
	PasswordFile string // PGPASSFILE; may be empty
}

// ReadEnvironment reads the variables of this process. It replaces those that name a file with their values, so that
// they can still be read after the process has given up root and restarted itself.
func ReadEnvironment() (*Environment, error) {
	for _, name := range []string{"POSTGRES_USER", "POSTGRES_PASSWORD", "POSTGRES_DB", "POSTGRES_INITDB_ARGS"} {
		if err := loadVariable(name); err != nil {
			return nil, err
		}
	}
	e := &Environment{
		User:     cmp.Or(os.Getenv("POSTGRES_USER"), catalog.DefaultSuperuserName),
		Password: os.Getenv("POSTGRES_PASSWORD"), PasswordFile: os.Getenv("PGPASSFILE"), Scripts: DefaultScripts,
		Volume: filepath.Clean(cmp.Or(os.Getenv("PGDATA"), "/var/lib/postgresql/data")),
	}
	e.Database, e.TimeZone = cmp.Or(os.Getenv("POSTGRES_DB"), e.User), strings.TrimPrefix(os.Getenv("TZ"), ":")
	if e.Password == "" {
		return nil, &node.HintError{
			Err:  errors.New("the superuser has no password"),
			Hint: "set POSTGRES_PASSWORD, or POSTGRES_PASSWORD_FILE to a file that contains it",
		}
	}
	if err := checkMethod(os.Getenv("POSTGRES_HOST_AUTH_METHOD")); err != nil {
		return nil, fmt.Errorf("POSTGRES_HOST_AUTH_METHOD: %w", err)
	}
	if os.Getenv("POSTGRES_INITDB_WALDIR") != "" {
		return nil, errors.New("POSTGRES_INITDB_WALDIR is not supported, because a store is one directory; remove it")
	}
	if err := e.readInitdbOptions(os.Getenv("POSTGRES_INITDB_ARGS")); err != nil {
		return nil, fmt.Errorf("POSTGRES_INITDB_ARGS: %w", err)
	}
	return e, nil
}

// loadVariable sets a variable to the content of the file that its _FILE form names, if it has one.
func loadVariable(name string) error {
	path := os.Getenv(name + "_FILE")
	if path == "" {
		return nil
	}
	if os.Getenv(name) != "" {
		return fmt.Errorf("both %s and %[1]s_FILE are set; remove one", name)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("%s_FILE: %w", name, err)
	}
	return errors.Join(os.Setenv(name, strings.TrimRight(string(content), "\n")), os.Unsetenv(name+"_FILE"))
}

// checkMethod accepts the methods of authentication with which PostgreSQL checks a SCRAM verifier.
func checkMethod(method string) error {
	if method == "" || method == "scram-sha-256" || method == "md5" || method == "password" {
		return nil
	}
	return fmt.Errorf("the method %s is not supported; remove it, or give your own rules with --hba-file", method)
}

// readInitdbOptions sets the locale. It refuses the options of initdb that would make another difference.
func (e *Environment) readInitdbOptions(text string) error {
	f := pflag.NewFlagSet("initdb", pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	locale, noLocale := f.String("locale", "", ""), f.Bool("no-locale", false, "")
	collate, ctype := f.String("lc-collate", "", ""), f.String("lc-ctype", "", "")
	encoding := f.StringP("encoding", "E", "UTF8", "")
	method, hostMethod := f.StringP("auth", "A", "", ""), f.String("auth-host", "", "")
	f.String("auth-local", "", "")            // There are no local connections.
	f.BoolP("data-checksums", "k", false, "") // All data has checksums.
	if err := f.Parse(strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(text))); err != nil {
		return fmt.Errorf("%w; Cairn supports only the options for the locale, the encoding and passwords", err)
	}
	if f.NArg() > 0 {
		return fmt.Errorf("%s is not an option", f.Arg(0))
	}
	if !strings.EqualFold(strings.ReplaceAll(*encoding, "-", ""), "UTF8") {
		return fmt.Errorf("the encoding %s is not supported; use UTF8", *encoding)
	}
	if *noLocale {
		*locale = "C"
	}
	choose := func(option, variable string) string {
		return cmp.Or(option, *locale, os.Getenv("LC_ALL"), os.Getenv(variable), os.Getenv("LANG"), "en_US.utf8")
	}
	e.Collate, e.CType = choose(*collate, "LC_COLLATE"), choose(*ctype, "LC_CTYPE")
	return errors.Join(checkMethod(*method), checkMethod(*hostMethod))
}

// sizing matches the parameters that only fit PostgreSQL's memory, processes, log and planner to a machine.
var sizing = regexp.MustCompile(`^(shared_buffers|(maintenance_)?work_mem|(temp|wal)_buffers|huge_pages|` +
	`effective_(cache_size|io_concurrency)|(random|seq)_page_cost|jit|checkpoint_\w+|(min|max)_wal_size|` +
	`wal_(level|compression)|fsync|full_page_writes|autovacuum\w*|max_(connections|worker_processes|parallel_workers|` +
	`parallel_maintenance_workers|(pred_)?locks_per_transaction|wal_senders|replication_slots))$`)

// CheckSetting accepts an argument of PostgreSQL's option -c, as in "shared_buffers=1GB", only if omitting it changes
// nothing that clients rely on.
func CheckSetting(setting string) error {
	name, _, _ := strings.Cut(setting, "=")
	if sizing.MatchString(strings.ToLower(strings.ReplaceAll(name, "-", "_"))) || setting == "listen_addresses=*" {
		return nil
	}
	return &node.HintError{
		Err: fmt.Errorf("the option -c %s is not supported", name),
		Hint: "remove it; a script in " + DefaultScripts + " can set a parameter with ALTER ROLE ALL SET, and " +
			"built-in extensions need no preloading",
	}
}
