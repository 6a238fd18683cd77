//go:build !linux

package node

func adviseHugePages() {}
