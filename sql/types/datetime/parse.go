package datetime

import (
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// datetimeDecoder assembles a date and time from fields, like PostgreSQL's DecodeDateTime.
type datetimeDecoder struct {
	env                    Settings
	have                   uint32
	year, month, day       int
	dayOfYear              int
	hour, minute, second   int
	micros                 int64
	offset                 int // seconds east of UTC; valid if haveZone is set and location is nil
	location               *time.Location
	twoDigitYear           bool
	bc                     bool
	afternoon              int // 1 for PM, 0 for AM, -1 if unspecified
	textMonth              bool
	special                int // a special value such as epoch or infinity, or -1
	julian, timeMark       bool
	daylight               bool
	julianDays, hasJulian  int64
	onlyTime, daylightZone bool
}

func (d *datetimeDecoder) markSeen(parts uint32) error {
	if d.have&parts != 0 {
		return errBadFormat
	}
	d.have |= parts
	return nil
}

// decodeDatetime decodes all fields of the input. The result's have mask says which parts were present.
func decodeDatetime(env Settings, text string, onlyTime bool) (*datetimeDecoder, error) {
	fields, err := splitDatetime(text)
	if err != nil {
		return nil, err
	}
	if len(fields) == 0 {
		return nil, errBadFormat
	}
	d := &datetimeDecoder{env: env, afternoon: -1, special: -1, onlyTime: onlyTime}
	for i, f := range fields {
		if err := d.field(f, i, fields); err != nil {
			return nil, err
		}
	}
	return d, d.finish()
}

func (d *datetimeDecoder) field(f datetimeField, i int, fields []datetimeField) error {
	switch f.kind {
	case dateField:
		return d.dateField(f.text, i == 0 && len(fields) > 1)
	case timeField:
		if d.julian {
			return errBadFormat
		}
		d.timeMark = false
		if err := d.markSeen(haveTime); err != nil {
			return err
		}
		return d.setClock(f.text)
	case signedField:
		return d.zoneField(f.text)
	case numberField:
		return d.numberField(f.text)
	}
	return d.word(f.text)
}

// isPastEndOfDay reports whether the time is later than 24:00:00.
func (d *datetimeDecoder) isPastEndOfDay() bool {
	if d.hour == 24 {
		return d.minute > 0 || d.second > 0 || d.micros > 0
	}
	return d.hour > 24
}

func (d *datetimeDecoder) setClock(text string) (err error) {
	d.hour, d.minute, d.second, d.micros, err = clock(text, false)
	if err == nil && d.isPastEndOfDay() {
		err = errFieldOverflow
	}
	return err
}

func (d *datetimeDecoder) zoneField(text string) error {
	if err := d.markSeen(haveZone); err != nil {
		return err
	}
	if strings.ContainsAny(text[1:], "-.") {
		return errBadFormat
	}
	offset, err := decodeZone(text)
	if d.location != nil || d.daylightZone {
		return errBadFormat
	}
	d.offset = offset
	return err
}

// dateField decodes a token that the tokenizer classified as a date because it contains punctuation, such as
// 1999-01-08. If the date has already been decoded, such a token is instead a time zone name (America/New_York), or a
// time without colons followed by an offset (040506-08).
func (d *datetimeDecoder) dateField(text string, first bool) error {
	if d.julian { // a Julian day followed by a zone offset, as in j2451187-08
		d.julian = false
		n := ascii.SpanOf(text, ascii.IsDigit)
		if err := d.setJulian(text[:n], ""); err != nil {
			return err
		}
		return d.zoneField(text[n:])
	}
	hasMonthAndDay := d.have&(haveMonth|haveDay) == haveMonth|haveDay
	leadsWithDigit := first && ascii.IsDigit(text[0])
	if hasMonthAndDay || d.timeMark || (d.onlyTime && !leadsWithDigit) {
		if ascii.IsDigit(text[0]) || d.timeMark {
			d.timeMark = false
			sign := strings.IndexByte(text, '-')
			if sign < 0 {
				return errBadFormat
			}
			if err := d.digits(text[:sign]); err != nil {
				return err
			}
			return d.zoneField(text[sign:])
		}
		return d.zoneName(text)
	}
	if d.have&haveTime != 0 {
		return errBadFormat
	}
	return d.date(text)
}

func (d *datetimeDecoder) zoneName(name string) error {
	if err := d.markSeen(haveZone); err != nil {
		return err
	}
	location, err := LoadLocation(name)
	if err != nil {
		return err
	}
	d.location = location
	return nil
}

// date decodes a date with punctuation, which consists of numbers and possibly a month name.
func (d *datetimeDecoder) date(text string) error {
	parts := strings.FieldsFunc(text, func(r rune) bool { return !ascii.IsDigit(byte(r)) && !ascii.IsAlpha(byte(r)) })
	var numbers []string
	var pieces []string
	for _, p := range parts { // Split each part where digits meet letters, as in 08jan1999.
		for p != "" {
			n := ascii.SpanOf(p, ascii.IsDigit)
			if n == 0 {
				n = ascii.SpanOf(p, ascii.IsAlpha)
			}
			pieces = append(pieces, p[:n])
			p = p[n:]
		}
	}
	if len(pieces) > 3 {
		return errBadFormat
	}
	for _, p := range pieces {
		if ascii.IsDigit(p[0]) {
			numbers = append(numbers, p)
			continue
		}
		w, ok := datetimeWords[p]
		if !ok || w.kind != monthWord {
			return errBadFormat
		}
		if err := d.markSeen(haveMonth); err != nil {
			return err
		}
		d.month, d.textMonth = w.value, true
	}
	for _, p := range numbers {
		if err := d.number(p); err != nil {
			return err
		}
	}
	if d.have&haveDate != haveDate && d.have&(haveYear|haveDayOfYear) != haveYear|haveDayOfYear {
		return errBadFormat
	}
	return nil
}

// number assigns a number to a part of the date, based on its length, the DateOrder and the parts already seen.
func (d *datetimeDecoder) number(text string) error {
	v, err := atoi(text)
	if err != nil {
		return err
	}
	order := d.env.DateOrder
	if len(text) == 3 && d.have&haveDate == haveYear && v >= 1 && v <= 366 {
		d.dayOfYear = v
		return d.markSeen(haveDayOfYear | haveMonth | haveDay)
	}
	part := haveDay
	switch d.have & haveDate {
	case 0:
		switch {
		case len(text) >= 3 || order == YearMonthDay:
			part = haveYear
		case order == MonthDayYear:
			part = haveMonth
		}
	case haveYear, haveDay:
		part = haveMonth
	case haveMonth:
		if d.textMonth && (len(text) >= 3 || order == YearMonthDay) {
			part = haveYear
		}
	case haveYear | haveMonth:
		// In 08-Jan-1999, 08 was first taken for a two-digit year. This longer number is the real year, so 08 becomes
		// the day.
		if d.textMonth && len(text) >= 3 && d.twoDigitYear {
			d.day, d.year, d.twoDigitYear = d.year, v, false
			return d.markSeen(haveDay)
		}
	case haveMonth | haveDay:
		part = haveYear
	case haveDate:
		return d.digits(text)
	default:
		return errBadFormat
	}
	switch part {
	case haveYear:
		d.year, d.twoDigitYear = v, len(text) <= 2
	case haveMonth:
		d.month = v
	case haveDay:
		d.day = v
	}
	return d.markSeen(part)
}

// digits decodes a date or time without punctuation, such as 19990108 or 040506.789.
func (d *datetimeDecoder) digits(text string) error {
	if i := strings.IndexByte(text, '.'); i >= 0 {
		micros, err := fractionMicros(text[i:])
		if err != nil {
			return err
		}
		d.micros, text = micros, text[:i]
	} else if (d.have&haveDate != haveDate && !d.onlyTime) || (d.onlyTime && len(text) == 8) {
		if len(text) < 6 {
			return errBadFormat
		}
		n := len(text)
		var err error
		if d.day, err = atoi(text[n-2:]); err == nil {
			if d.month, err = atoi(text[n-4 : n-2]); err == nil {
				d.year, err = atoi(text[:n-4])
			}
		}
		if err != nil {
			return err
		}
		d.twoDigitYear = n-4 == 2
		return d.markSeen(haveDate)
	}
	if d.have&haveTime != 0 || (len(text) != 6 && len(text) != 4) {
		return errBadFormat
	}
	text += "00"
	var err error
	if d.hour, err = atoi(text[:2]); err == nil {
		if d.minute, err = atoi(text[2:4]); err == nil {
			d.second, err = atoi(text[4:6])
		}
	}
	if err == nil && (d.minute > 59 || d.second > 60 || d.isPastEndOfDay()) {
		err = errFieldOverflow
	}
	if err != nil {
		return err
	}
	return d.markSeen(haveTime)
}

func (d *datetimeDecoder) setJulian(whole, fraction string) error {
	v, err := atoi(whole)
	if err != nil {
		return err
	}
	if err := d.markSeen(haveDate); err != nil {
		return err
	}
	d.julianDays, d.hasJulian = int64(v)+MinDate, 1
	if fraction != "" {
		micros, err := fractionMicros(fraction)
		if err != nil {
			return err
		}
		if err := d.markSeen(haveTime); err != nil {
			return err
		}
		micros *= 86400
		d.hour, d.minute, d.second, d.micros = int(micros/3600e6), int(micros/60e6%60), int(micros/1e6%60), micros%1e6
	}
	return nil
}

func (d *datetimeDecoder) numberField(text string) error {
	point := strings.IndexByte(text, '.')
	switch {
	case d.julian:
		d.julian = false
		if point >= 0 {
			return d.setJulian(text[:point], text[point:])
		}
		return d.setJulian(text, "")
	case d.timeMark:
		d.timeMark = false
		return d.digits(text)
	case d.onlyTime && d.have&haveTime == 0 && (len(text) == 4 || len(text) == 6 || point == 4 || point == 6):
		return d.digits(text)
	case point >= 0 && d.have&haveDate == 0 && !d.onlyTime && strings.Count(text, ".") == 1 && point <= 4 &&
		len(text)-point-1 <= 3:
		return d.date(text)
	case point >= 0 && len(text)-point > 3:
		return d.digits(text)
	case len(text) >= 6 && (d.have&haveDate != haveDate || d.have&haveTime == 0):
		return d.digits(text)
	case point >= 0:
		return errBadFormat
	}
	return d.number(text)
}

func (d *datetimeDecoder) word(text string) error {
	w, ok := datetimeWords[text]
	if !ok {
		if offset, ok := zoneAbbreviation(text); ok {
			if err := d.markSeen(haveZone); err != nil {
				return err
			}
			d.offset, d.location = offset, abbreviationHistory(text)
			return nil
		}
		if _, ok := namedZones()[text]; ok {
			return d.zoneName(text)
		}
		return errBadFormat
	}
	if d.onlyTime && (w.kind == monthWord || w.kind == weekdayWord) {
		return errBadFormat
	}
	switch w.kind {
	case monthWord:
		// In "8 Jan 1999", the 8 was first taken for the month. Now that a month name follows, it becomes the day.
		if d.have&haveMonth != 0 && !d.textMonth && d.have&haveDay == 0 && d.month >= 1 && d.month <= 31 {
			d.day = d.month
			d.have |= haveDay
			d.have &^= haveMonth
		}
		d.month, d.textMonth = w.value, true
		return d.markSeen(haveMonth)
	case weekdayWord:
		return d.markSeen(haveWeekday)
	case meridianWord:
		d.afternoon = w.value
		return d.markSeen(haveMeridian)
	case eraWord:
		d.bc = w.value == 1
		return d.markSeen(haveBC)
	case timeMarkWord:
		if (d.have&haveDate != haveDate && !d.onlyTime) || d.timeMark {
			return errBadFormat
		}
		d.timeMark = true
	case julianWord:
		if d.julian {
			return errBadFormat
		}
		d.julian = true
	case daylightWord:
		if d.have&haveZone == 0 || d.daylight {
			return errBadFormat
		}
		d.daylight = true
		d.offset += 3600
	case specialWord:
		return d.setSpecial(w.value)
	}
	return nil
}

func (d *datetimeDecoder) setSpecial(moment int) error {
	location := d.env.location()
	now := d.env.Now
	local := ToLocal(location, now)
	days, micros := FloorDivide(local, MicrosPerDay)
	switch moment {
	case specialNow:
		d.hour, d.minute, d.second, d.micros = int(micros/3600e6), int(micros/60e6%60), int(micros/1e6%60), micros%1e6
		d.year, d.month, d.day = DateOf(days)
		d.offset = OffsetAt(location, now)
		return d.markSeen(haveDate | haveTime | haveZone)
	case specialToday, specialTomorrow, specialYesterday:
		if moment == specialTomorrow {
			days++
		} else if moment == specialYesterday {
			days--
		}
		d.year, d.month, d.day = DateOf(days)
		return d.markSeen(haveDate)
	case specialAllballs:
		d.hour, d.minute, d.second, d.micros, d.offset = 0, 0, 0, 0, 0
		return d.markSeen(haveTime | haveZone)
	}
	d.special = moment
	return d.markSeen(haveDate | haveTime | haveZone)
}

// finish validates and normalizes the decoded parts.
func (d *datetimeDecoder) finish() error {
	if d.julian || d.timeMark {
		return errBadFormat
	}
	if d.special >= 0 {
		return nil
	}
	if d.have&haveYear != 0 && d.hasJulian == 0 {
		switch {
		case d.bc:
			if d.year <= 0 {
				return errFieldOverflow
			}
			d.year = 1 - d.year
		case d.twoDigitYear && d.year < 70:
			d.year += 2000
		case d.twoDigitYear && d.year < 100:
			d.year += 1900
		case d.year <= 0:
			return errFieldOverflow
		}
	}
	if d.have&haveDayOfYear != 0 {
		d.year, d.month, d.day = DateOf(DaysOf(d.year, 1, 1) + int64(d.dayOfYear) - 1)
	}
	if d.hasJulian != 0 {
		d.year, d.month, d.day = DateOf(d.julianDays)
	}
	if d.have&haveMonth != 0 && (d.month < 1 || d.month > 12) {
		return errMonthDayOverflow
	}
	if d.have&haveDay != 0 && (d.day < 1 || d.day > 31) {
		return errMonthDayOverflow
	}
	if d.have&haveDate == haveDate && d.day > daysInMonth(d.year, d.month) {
		return errFieldOverflow
	}
	if d.afternoon >= 0 {
		if d.hour > 12 {
			return errFieldOverflow
		}
		if d.afternoon == 0 && d.hour == 12 {
			d.hour = 0
		} else if d.afternoon == 1 && d.hour != 12 {
			d.hour += 12
		}
	}
	if date := d.have & haveDate; date != haveDate && (date != 0 || !d.onlyTime) {
		return errBadFormat
	}
	return nil
}

func (d *datetimeDecoder) timeOfDay() int64 {
	return int64(d.hour)*3600e6 + int64(d.minute)*60e6 + int64(d.second)*1e6 + d.micros
}

// local returns the decoded date and time as a timestamp, ignoring the zone.
func (d *datetimeDecoder) local() int64 {
	return DaysOf(d.year, d.month, d.day)*MicrosPerDay + d.timeOfDay()
}

// yearFits reports whether the year is small enough for timestamp arithmetic not to overflow.
func (d *datetimeDecoder) yearFits() bool { return d.year > -4800 && d.year < 294300 }

// ParseDate reads a date. The error is 22007, 22008 or 22009, or 22023 for an unknown time zone.
func ParseDate(env Settings, text string) (int64, error) {
	if days, ok := plainDate(text); ok {
		return days, nil
	}
	d, err := decodeDatetime(env, text, false)
	if err != nil {
		return 0, datetimeError(err, "date", text)
	}
	switch d.special {
	case specialInfinity:
		return Infinity, nil
	case specialNegativeInfinity:
		return NegativeInfinity, nil
	case specialEpoch:
		return -postgresEpoch / 86400, nil
	}
	days := DaysOf(d.year, d.month, d.day)
	if days < MinDate || days >= EndDate {
		return 0, pgerror.Newf(pgerror.DatetimeFieldOverflow, "date out of range: \"%s\"", text)
	}
	return days, nil
}

// plainTimestamp is the fast path for yyyy-mm-dd hh:mm:ss[.ffffff].
func plainTimestamp(s string) (int64, bool) {
	if len(s) < 19 || len(s) > 26 || s[10] != ' ' || s[13] != ':' || s[16] != ':' || (len(s) > 19 && s[19] != '.') {
		return 0, false
	}
	days, ok := plainDate(s[:10])
	if !ok {
		return 0, false
	}
	for _, i := range [...]int{11, 12, 14, 15, 17, 18} {
		if !ascii.IsDigit(s[i]) {
			return 0, false
		}
	}
	two := func(i int) int64 { return int64(s[i]-'0')*10 + int64(s[i+1]-'0') }
	hour, minute, second := two(11), two(14), two(17)
	if hour > 23 || minute > 59 || second > 59 {
		return 0, false
	}
	micros, unit := int64(0), int64(100000)
	for i := 20; i < len(s); i++ {
		if !ascii.IsDigit(s[i]) {
			return 0, false
		}
		micros += int64(s[i]-'0') * unit
		unit /= 10
	}
	return days*MicrosPerDay + hour*3600e6 + minute*60e6 + second*1e6 + micros, true
}

// plainDate is the fast path for yyyy-mm-dd.
func plainDate(s string) (int64, bool) {
	if len(s) != 10 || s[4] != '-' || s[7] != '-' {
		return 0, false
	}
	for _, i := range [...]int{0, 1, 2, 3, 5, 6, 8, 9} {
		if !ascii.IsDigit(s[i]) {
			return 0, false
		}
	}
	two := func(i int) int { return int(s[i]-'0')*10 + int(s[i+1]-'0') }
	year, month, day := two(0)*100+two(2), two(5), two(8)
	if year < 1 || month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month) {
		return 0, false
	}
	return DaysOf(year, month, day), true
}

// ParseTimestamp reads a timestamp. The error is 22007, 22008 or 22009, or 22023 for an unknown time zone.
func ParseTimestamp(env Settings, text string) (int64, error) {
	return parseTimestampOfType(env, "timestamp", text)
}

// ParseTimestampTZ reads a timestamptz. The error is 22007, 22008 or 22009, or 22023 for an unknown time zone.
func ParseTimestampTZ(env Settings, text string) (int64, error) {
	return parseTimestampOfType(env, timestampTZName, text)
}

const timestampTZName = "timestamp with time zone"

func parseTimestampOfType(env Settings, typeName, text string) (int64, error) {
	if v, ok := plainTimestamp(text); ok {
		if typeName == timestampTZName {
			v = ToUTC(env.location(), v)
		}
		return v, nil
	}
	d, err := decodeDatetime(env, text, false)
	if err != nil {
		return 0, datetimeError(err, typeName, text)
	}
	switch d.special {
	case specialInfinity:
		return Infinity, nil
	case specialNegativeInfinity:
		return NegativeInfinity, nil
	case specialEpoch:
		return -postgresEpoch * 1e6, nil
	}
	outOfRange := pgerror.Newf(pgerror.DatetimeFieldOverflow, "timestamp out of range: \"%s\"", text)
	if !d.yearFits() {
		return 0, outOfRange
	}
	v := d.local()
	if typeName == timestampTZName {
		if d.have&haveZone != 0 && d.location == nil {
			v -= int64(d.offset) * 1e6
		} else {
			location := d.location
			if location == nil {
				location = env.location()
			}
			v = ToUTC(location, v)
		}
	}
	if !ValidTimestamp(v) {
		return 0, outOfRange
	}
	return v, nil
}

// ParseTime reads a time. The error is 22007, 22008 or 22009, or 22023 for an unknown time zone.
func ParseTime(env Settings, text string) (int64, error) {
	d, err := decodeDatetime(env, text, true)
	if err == nil && d.have&haveTime == 0 {
		err = errBadFormat
	}
	if err == nil && (d.location != nil && d.have&haveDate == 0 && !fixedZone(d.location)) {
		err = errBadFormat
	}
	if err == nil && d.timeOfDay() > MicrosPerDay {
		err = errFieldOverflow
	}
	if err != nil {
		return 0, datetimeError(err, "time", text)
	}
	return d.timeOfDay(), nil
}

// ParseTimeTZ reads a timetz. The error is 22007, 22008 or 22009, or 22023 for an unknown time zone.
func ParseTimeTZ(env Settings, text string) (int64, error) {
	d, err := decodeDatetime(env, text, true)
	if err == nil && d.have&haveTime == 0 {
		err = errBadFormat
	}
	if err == nil && d.timeOfDay() > MicrosPerDay {
		err = errFieldOverflow
	}
	if err != nil {
		return 0, datetimeError(err, "time with time zone", text)
	}
	offset := d.offset
	if d.have&haveZone == 0 || d.location != nil {
		location := d.location
		if location == nil {
			location = env.location()
		} else if d.have&haveDate == 0 && !fixedZone(location) {
			return 0, datetimeError(errBadFormat, "time with time zone", text)
		}
		if d.have&haveDate == haveDate {
			offset = OffsetOfLocal(location, d.local())
		} else {
			now := env.Now
			days, _ := FloorDivide(ToLocal(location, now), MicrosPerDay)
			offset = OffsetOfLocal(location, days*MicrosPerDay+d.timeOfDay())
		}
	}
	return PackTimeTZ(d.timeOfDay(), offset), nil
}

// fixedZone reports whether a zone's offset never changes.
func fixedZone(location *time.Location) bool {
	start, end := time.Unix(postgresEpoch, 0).In(location).ZoneBounds()
	return start.IsZero() && end.IsZero()
}
