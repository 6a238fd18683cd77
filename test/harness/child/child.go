// Package child keeps a test that dies from leaving its child processes behind. Only Linux supports that.
package child
