package shell

// drain copies what is in the pipe. No program can leave a command's job object, so once that is
// closed, the output ends at once.
func (p *outputPipe) drain() { p.awaitWriters() }
