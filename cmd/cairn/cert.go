package main

import (
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/node"
)

const (
	defaultCertsDir = "certs"
	defaultCADir    = "cairn-ca"
)

func certCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cert",
		Short: "Create, list and revoke the certificates of a secure cluster",
		Long: `Create, list and revoke the certificates of a secure cluster. For one machine:

  cairn cert ca
  cairn cert node localhost 127.0.0.1
  cairn cert client postgres
  cairn start-single-node --certs-dir=certs

The first command creates a certificate authority (CA) in ./cairn-ca. Anyone with
its key can become superuser, so keep it away from the nodes. The others write
to ./certs. For several machines, give each node its own directory and
copy that to the machine:

  cairn cert node --certs-dir=db1 db1.example.org 10.0.0.1

To renew a certificate, repeat its command with --overwrite. A running node
loads new files when it receives SIGHUP.`,
	}
	cmd.AddCommand(certAuthorityCommand(), certListCommand(), certRevokeCommand(),
		certIssueCommand("node HOST...", "Create a node's certificate for its host names and IP addresses",
			cobra.MinimumNArgs(1), (*certs.Authority).CreateNode),
		certIssueCommand("client ROLE",
			"Create a certificate that logs in as a role (postgres also administers the cluster)",
			cobra.ExactArgs(1), func(a *certs.Authority, r certs.Request, role []string) error {
				return a.CreateClient(r, role[0])
			}))
	return cmd
}

func certAuthorityCommand() *cobra.Command {
	var request certs.Request
	var days uint16
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Create a certificate authority",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request.Lifetime = time.Duration(days) * 24 * time.Hour
			err := certs.CreateAuthority(request)
			if errors.Is(err, fs.ErrExist) {
				return &node.HintError{Err: err, Hint: "a CA is never overwritten; choose another --ca-dir"}
			}
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(),
					"Created a CA in %s. Keep ca.key secret; no node needs it.\n", request.Dir)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&request.Dir, "ca-dir", defaultCADir, "`directory` for ca.crt and ca.key")
	cmd.Flags().Uint16Var(&days, "days", 3650, "`number` of days for which the CA is valid")
	return cmd
}

func certIssueCommand(
	use, short string, args cobra.PositionalArgs, issue func(*certs.Authority, certs.Request, []string) error,
) *cobra.Command {
	var request certs.Request
	var authorityDir string
	var days uint16
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  args,
		RunE: func(cmd *cobra.Command, words []string) error {
			authority, err := certs.LoadAuthority(authorityDir)
			if err != nil {
				return &node.HintError{
					Err: err, Hint: "name the CA's directory with --ca-dir, or create one: cairn cert ca",
				}
			}
			request.Lifetime = time.Duration(days) * 24 * time.Hour
			err = issue(authority, request, words)
			if errors.Is(err, fs.ErrExist) {
				return &node.HintError{Err: err, Hint: "use --overwrite to replace it, or choose another --certs-dir"}
			}
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "Created a %s certificate for %s in %s.\n",
					cmd.Name(), strings.Join(words, ", "), request.Dir)
			}
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&request.Dir, "certs-dir", defaultCertsDir, "`directory` for the certificate, its key and ca.crt")
	f.StringVar(&authorityDir, "ca-dir", defaultCADir, "`directory` with ca.crt and ca.key")
	f.Uint16Var(&days, "days", 1825, "`number` of days for which the certificate is valid")
	f.BoolVar(&request.Overwrite, "overwrite", false, "replace an existing certificate")
	return cmd
}

func certListCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the certificates in a directory and check that they can be used",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			files, err := certs.List(dir)
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 8, 2, ' ', 0)
			fmt.Fprintln(w, "FILE\tCOMMON NAME\tHOSTS\tEXPIRES\tSERIAL")
			var problems []error
			for _, f := range files {
				if c := f.Certificate; c != nil {
					fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", f.Name, c.Subject.CommonName,
						strings.Join(certs.Hosts(c), ", "), c.NotAfter.Format(time.DateOnly), c.SerialNumber)
				}
				if f.Problem != nil {
					problems = append(problems, fmt.Errorf("%s cannot be used: %w", f.Name, f.Problem))
				}
			}
			return errors.Join(append(problems, w.Flush())...)
		},
	}
	cmd.Flags().StringVar(&dir, "certs-dir", defaultCertsDir, "`directory` of the certificates")
	return cmd
}

func certRevokeCommand() *cobra.Command {
	var dir string
	var numbers []string
	cmd := &cobra.Command{
		Use:   "revoke [FILE.crt...]",
		Args:  cobra.ArbitraryArgs,
		Short: "Add certificates to the CA's revocation list",
		RunE: func(cmd *cobra.Command, files []string) error {
			if len(files)+len(numbers) == 0 {
				return errors.New("name the file of a certificate, or give its number with --serial")
			}
			authority, err := certs.LoadAuthority(dir)
			if err != nil {
				return &node.HintError{Err: err, Hint: "name the CA's directory with --ca-dir"}
			}
			var serials []*big.Int
			for _, number := range numbers {
				serial, ok := new(big.Int).SetString(number, 10)
				if !ok || serial.Sign() <= 0 {
					return fmt.Errorf("--serial=%s is not a positive decimal number", number)
				}
				serials = append(serials, serial)
			}
			for _, file := range files {
				serial, err := authority.SerialOf(file)
				if err != nil {
					return err
				}
				serials = append(serials, serial)
			}
			if err := authority.Revoke(serials...); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(),
				"Wrote %s. It takes effect when you copy it to each node's --certs-dir and send SIGHUP.\n",
				certs.ListPath(dir))
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "ca-dir", defaultCADir, "`directory` with ca.crt, ca.key and ca.crl")
	cmd.Flags().StringSliceVar(&numbers, "serial", nil,
		"decimal serial `number` of a certificate, as in cairn cert list and pg_stat_ssl")
	return cmd
}
