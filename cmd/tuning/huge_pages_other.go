//go:build !linux

package tuning

func adviseHugePages() {}
