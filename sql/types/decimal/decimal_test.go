package decimal

import "testing"

func TestTextKeepsTheScaleAndTheOrder(t *testing.T) {
	ascending := [][2]string{
		{"-1e20", "-100000000000000000000"}, {"-0.50", "-0.50"}, {"-0.0", "0.0"}, {"15e-4", "0.0015"}, {"+1.5e1", "15"},
		{"12345678901234567890.10", "12345678901234567890.10"},
	}
	for i, c := range ascending {
		d, err := FromText(c[0])
		if err != nil {
			t.Fatal(err)
		}
		if got := string(AppendText(nil, d)); got != c[1] {
			t.Errorf("%s is printed as %s, want %s", c[0], got, c[1])
		}
		for _, earlier := range ascending[:i] {
			if less, _ := FromText(earlier[0]); Compare(less, d) >= 0 {
				t.Errorf("%s is not less than %s", earlier[0], c[0])
			}
		}
	}
	if _, err := FromText("1e200000"); err == nil {
		t.Error("a number beyond the range was accepted")
	}
}
