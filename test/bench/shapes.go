package main

import (
	"context"
	_ "embed"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

var (
	//go:embed shapes/schema.sql
	shapesSchema string
	// shapesText lists the statement shapes. Each follows a comment with its name, and may be preceded by untimed
	// statements that end with a semicolon. #N stands for a random number from 1 to N, and $[text] for a parameter with
	// that value. @N repeats the number or the parenthesized list before it, with commas.
	//
	//go:embed shapes/statements.sql
	shapesText string
	//go:embed introductions/shapes.md
	shapesIntroduction string
)

// shape is a statement with placeholders, and the statements that prepare each execution.
type shape struct {
	name, text string
	before     []string
}

func parseShapes() (all []shape) {
	for _, entry := range strings.Split("\n"+shapesText, "\n-- ")[1:] {
		name, text, _ := strings.Cut(entry, "\n")
		statements := strings.Split(text, ";\n")
		last := len(statements) - 1
		all = append(all, shape{name, statements[last], statements[:last]})
	}
	return all
}

var (
	shapeRepetition = regexp.MustCompile(`(\([^()]*\)|#\d+) @(\d+)`)
	shapeNumber     = regexp.MustCompile(`#\d+`)
	shapeParameter  = regexp.MustCompile(`\$\[[^]]*]`)
)

// instantiate returns a statement of the shape and its parameters.
func (s *shape) instantiate(random *rand.Rand) (text string, parameters [][]byte) {
	text = shapeRepetition.ReplaceAllStringFunc(s.text, func(found string) string {
		item, count, _ := strings.Cut(found, " @")
		n, _ := strconv.Atoi(count) // The pattern has matched digits.
		return item + strings.Repeat(","+item, n-1)
	})
	text = shapeNumber.ReplaceAllStringFunc(text, func(found string) string {
		n, _ := strconv.Atoi(found[1:])
		return strconv.Itoa(1 + random.IntN(n))
	})
	text = shapeParameter.ReplaceAllStringFunc(text, func(found string) string {
		parameters = append(parameters, []byte(found[2:len(found)-1]))
		return fmt.Sprint("$", len(parameters))
	})
	return text, parameters
}

// A shape runs at least minShapeRuns times, and then until shapeTime has passed.
const (
	minShapeRuns = 3
	shapeTime    = 60 * time.Millisecond
)

// prepare runs the untimed statements that precede an execution.
func (s *shape) prepare(ctx context.Context, conn *pgx.Conn) error {
	for _, text := range s.before {
		if _, err := conn.Exec(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// measure returns the median time of the shape in milliseconds, and the rows that one further execution reads. It sends
// unnamed statements, as most drivers do.
func (s *shape) measure(ctx context.Context, on *server, conn *pgx.Conn) (sample, error) {
	random := rand.New(rand.NewPCG(1, 1))
	explained, values := s.instantiate(random) // The servers get the same one, however many runs they have time for.
	var times []float64
	for began := time.Now(); len(times) < minShapeRuns || time.Since(began) < shapeTime; {
		if err := s.prepare(ctx, conn); err != nil {
			return sample{}, err
		}
		text, parameters := s.instantiate(random)
		sent := time.Now()
		if _, err := conn.PgConn().ExecParams(ctx, text, parameters, nil, nil, nil).Close(); err != nil {
			return sample{}, err
		}
		times = append(times, time.Since(sent).Seconds()*1000)
	}
	if err := s.prepare(ctx, conn); err != nil {
		return sample{}, err
	}
	read, err := rowsRead(ctx, on, conn, explained, values)
	return sample{value: middle(times), count: int64(len(times) + 1), rowsRead: read}, err
}

// shapes returns the family that measures the kinds of statements that applications send.
func shapes(limit time.Duration) family {
	f := family{name: "Statement shapes", nodes: 1, load: func(ctx context.Context, s *server) error {
		return s.execute(ctx, strings.Split(strings.TrimSuffix(shapesSchema, ";\n"), ";\n")...)
	}}
	sessions := sessions{}
	for _, shape := range parseShapes() {
		f.workloads = append(f.workloads, job{name: shape.name, unit: milliseconds, clients: []int{1},
			run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
				conn, err := sessions.connect(ctx, s, limit)
				if err != nil {
					return sample{}, err
				}
				return shape.measure(ctx, s, conn)
			}})
	}
	return f
}
