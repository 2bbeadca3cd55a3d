package link

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/internal/group"
)

func TestProgramsThatAskForAPasswordKeepTheTerminal(t *testing.T) {
	for _, path := range []string{"/usr/bin/ssh", "sudo", "C:/OpenSSH/ssh.exe", "SSH.EXE"} {
		assert.Equal(t, group.Attached, modeOf(path), path)
	}
	assert.Equal(t, group.Detached, modeOf("ssh/node.exe"))
}
