//go:build integration

package streams

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

// TestSecureSinks sends a feed to Kafka with TLS and SCRAM, and another to S3 over HTTPS.
func TestSecureSinks(t *testing.T) {
	store := s3mem.New()
	if err := store.CreateBucket("lake"); err != nil {
		t.Fatal(err)
	}
	s3 := httptest.NewTLSServer(gofakes3.New(store).Server())
	defer s3.Close()
	authority := filepath.Join(t.TempDir(), "authority.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s3.Certificate().Raw})
	if err := os.WriteFile(authority, certificate, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", authority)
	broker := startKafka(t, 1, kfake.TLS(&tls.Config{Certificates: s3.TLS.Certificates}), kfake.EnableSASL(),
		kfake.Superuser("SCRAM-SHA-256", "feed", "secret"))

	db := connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	db.run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
	create := func(sink string) string {
		return db.run("SELECT cairn.create_changefeed('%s', initial_scan => true, checkpoint_interval => '500 ms')",
			sink)
	}
	create("kafka://feed:secret@" + broker + "?tls=true&sasl=scram-sha-256")
	create("s3://lake/shop?region=us-east-1&access_key_id=id&secret_access_key=secret&endpoint=" + s3.URL)
	refused := create("kafka://feed:wrong@" + broker + "?tls=true&sasl=scram-sha-256")
	db.run("INSERT INTO t VALUES (2)")

	db.await("SELECT problem IS NOT NULL, resolved IS NULL FROM cairn.changefeeds WHERE job_id = "+refused, "t|t")
	db.expect("SELECT count(*) FROM cairn.jobs j WHERE j::text LIKE '%=secret%' OR j::text LIKE '%:secret%'", "0")
	db.awaitReplay("t", func() []check.FeedMessage {
		client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.ConsumeTopics("public.t"),
			kgo.DialTLSConfig(s3.Client().Transport.(*http.Transport).TLSClientConfig),
			kgo.SASL(scram.Auth{User: "feed", Pass: "secret"}.AsSha256Mechanism()))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		ctx := wait.Context(t)
		lines := ""
		for _, record := range client.PollFetches(ctx).Records() {
			lines += string(record.Value) + "\n"
		}
		return parseMessages(t, lines)
	})
	db.awaitReplay("t", func() []check.FeedMessage {
		list, err := store.ListBucket("lake", nil, gofakes3.ListBucketPage{})
		if err != nil {
			t.Fatal(err)
		}
		var rows, resolved bytes.Buffer
		for _, entry := range list.Contents {
			into := map[string]*bytes.Buffer{".ndjson": &rows, ".resolved": &resolved}[path.Ext(entry.Key)]
			if object, err := store.GetObject("lake", entry.Key, nil); err == nil && into != nil {
				_, _ = into.ReadFrom(object.Contents) // The object is in memory.
			}
		}
		return parseMessages(t, rows.String()+resolved.String())
	})
}
