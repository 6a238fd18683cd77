package console

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/cairndb/cairn/cmd/console/timeseries"
)

// sampleDelay is the time that all nodes get to take a sample, so that the newest totals are complete.
const sampleDelay = time.Second

type chartData struct {
	timeseries.Query
	Samples timeseries.ByNode `json:"samples"`
}

// readCharts returns the samples of some minutes up to end, which is in milliseconds since the Unix epoch. The default
// is the last hour. It needs the same privileges as cairn.nodes.
func (c *Console) readCharts(s *session, r *http.Request) (any, error) {
	if _, err := s.query(r.Context(), "SELECT id FROM pg_cairn.nodes"); err != nil {
		return nil, err
	}
	minutes, err := strconv.Atoi(cmp.Or(r.FormValue("minutes"), "60"))
	if err != nil || minutes < 1 || minutes > int(timeseries.Retention/time.Minute) {
		return nil, refuse(http.StatusBadRequest, "minutes must be positive and within the retention of the charts")
	}
	end, err := strconv.ParseInt(cmp.Or(r.FormValue("end"), "0"), 10, 64)
	if err != nil || end < 0 {
		return nil, refuse(http.StatusBadRequest, "end must be a number of milliseconds since 1970")
	}
	latest := time.Now().Add(-sampleDelay).UnixMilli()
	end = min(cmp.Or(end, latest), latest)
	q := timeseries.Window(time.UnixMilli(end), time.Duration(minutes)*time.Minute, c.config.ChartInterval)
	return chartData{q, c.config.Samples(r.Context(), q)}, nil
}
