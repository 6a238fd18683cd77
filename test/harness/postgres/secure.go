package postgres

import (
	"fmt"
	"os"
	"path/filepath"
)

// StartSecure is Start for a server that requires TLS and SCRAM. The certificate and its key are PEM files. The
// password is that of the superuser, and must not need escaping in a URL.
func StartSecure(certificate, key, password string, settings ...string) (*Server, error) {
	s, err := newServer(Major, append([]string{
		"ssl=on", "ssl_cert_file=../server.crt", "ssl_key_file=../server.key", "hba_file=hba.conf",
	}, settings...))
	if err != nil {
		return nil, err
	}
	s.URL = fmt.Sprintf("postgresql://postgres:%s@127.0.0.1:%d/postgres?sslmode=require", password, s.port)
	if err := s.startSecure(certificate, key, password); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

func (s *Server) startSecure(certificate, key, password string) error {
	files := map[string][]byte{"password": []byte(password), "hba.conf": []byte("hostssl all all all scram-sha-256\n")}
	for name, source := range map[string]string{"server.crt": certificate, "server.key": key} {
		content, err := os.ReadFile(source)
		if err != nil {
			return err
		}
		files[name] = content
	}
	for name, content := range files {
		path := filepath.Join(s.dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			return err
		}
		if err := HandOver(path); err != nil {
			return err
		}
	}
	if err := s.initialize("--auth=scram-sha-256", "--pwfile=password"); err != nil {
		return err
	}
	return s.Resume()
}
