package geometry

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

func readFloat(text string) (float64, string, error) {
	text = space(text)
	end := strings.IndexAny(text, " \t\n\v\f\r,()[]{}<>")
	if end < 0 {
		end = len(text)
	}
	v, err := strconv.ParseFloat(text[:end], 64)
	if err != nil {
		err = pgerror.New(pgerror.InvalidTextRepresentation, err.Error())
	}
	return v, space(text[end:]), err
}

func appendFloat(b []byte, v float64) []byte { return strconv.AppendFloat(b, v, 'g', -1, 64) }

// FuzzShape checks that parsed shapes survive a round trip through the text and binary forms, and that no input breaks
// a procedure.
func FuzzShape(f *testing.F) {
	for _, text := range []string{
		"(1,2)", "[(1,2),(3,4)]", "((1,2),(3,4),(5,0))", "{1,-1,0}", "<(1,2),3>", "1,2,3", "(1,2),(0,NaN)",
		" ( 1 , 2 ) ", "[(1,2),(3,4)", "((((", "<(1,1),-1>",
	} {
		f.Add(text)
	}
	kinds := []string{"point", "lseg", "line", "box", "path", "polygon", "circle"}
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range kinds {
			if _, err := Check(kind, text); err != nil && pgerror.Code(err) == "" {
				t.Errorf("an error without a code: %v", err)
			}
			shape, err := Parse(kind, text, readFloat)
			if err != nil {
				continue
			}
			written := string(AppendText(nil, kind, shape, appendFloat))
			again, err := Parse(kind, written, readFloat)
			if err != nil || string(AppendText(nil, kind, again, appendFloat)) != written {
				t.Errorf("%s %q is written as %q, which is read as %q: %v", kind, text, written, again, err)
			}
			if checked, err := Check(kind, shape); err != nil || checked != shape {
				t.Errorf("%s %q: the binary form is %q, checked %q: %v", kind, text, shape, checked, err)
			}
		}
	})
}
