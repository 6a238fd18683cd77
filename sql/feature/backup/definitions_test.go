package backup

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/cairndb/cairn/sql/feature/changefeed"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestDefinitionsHaveNoSecrets(t *testing.T) {
	schedule, err := json.Marshal(Schedule{User: "kept", Request: Request{Source: Source{"s3://b?k=secret", "secret"}}})
	if err != nil {
		t.Fatal(err)
	}
	const feed = `{"kind": "changefeed", "operation": {"user": "kept"}, "payload": {"sink": "https://host/secret"}}`
	for record, define := range map[string]func([]byte) ([]byte, error){
		string(schedule): scheduleDefinition, feed: changefeed.Definition,
	} {
		got, err := define([]byte(record))
		if err != nil || bytes.Contains(got, []byte("secret")) || !bytes.Contains(got, []byte("kept")) {
			t.Errorf("the definition of %s is %s (error %v)", record, got, err)
		}
	}
}
