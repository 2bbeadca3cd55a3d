package group

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// processes is a job object. The system kills its processes when this process ends in any way.
type processes struct {
	command *os.Process
	job     windows.Handle
}

func start(cmd *exec.Cmd, mode Mode) (processes, error) {
	// The command starts suspended, or it could start a program before it is in the job.
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_SUSPENDED}
	if mode == Detached {
		cmd.SysProcAttr.CreationFlags |= windows.CREATE_NO_WINDOW // a hidden console of its own
		cmd.Stderr = pipeIfConsole(cmd.Stderr)
	}
	if err := prepareBatchFile(cmd); err != nil {
		return processes{}, err
	}
	job, err := newJob()
	if err != nil {
		return processes{}, fmt.Errorf("create a job object: %w", err)
	}
	if err := cmd.Start(); err != nil {
		windows.CloseHandle(job)
		return processes{}, err
	}
	if err := resumeIn(job, cmd.Process); err != nil {
		cmd.Process.Kill()
		cmd.Wait()
		windows.CloseHandle(job)
		return processes{}, fmt.Errorf("start %s in a job object: %w", cmd.Path, err)
	}
	return processes{command: cmd.Process, job: job}, nil
}

// pipeIfConsole hides that a console is a file, so that package exec copies to it through a pipe.
// What a command with a console of its own writes to the handle of ours is never shown.
func pipeIfConsole(w io.Writer) io.Writer {
	file, ok := w.(*os.File)
	if !ok {
		return w
	}
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return w
	}
	return struct{ io.Writer }{file}
}

// jobLimits lets no process leave the job: the children of Git's bash leave it wherever they may.
// It is no local variable, because its address is passed as a number, and a stack can move.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
	BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{
		LimitFlags: windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
	},
}

func newJob() (windows.Handle, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits)))
	if err != nil {
		windows.CloseHandle(job)
		return 0, err
	}
	return job, nil
}

var (
	// ResumeThread would need the handle of the first thread, which package os does not keep.
	resumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")
	queryJob      = windows.NewLazySystemDLL("kernel32.dll").NewProc("QueryInformationJobObject")
)

// resumeIn puts a suspended process into a job, and lets it run.
func resumeIn(job windows.Handle, process *os.Process) error {
	var err error
	errHandle := process.WithHandle(func(handle uintptr) {
		err = windows.AssignProcessToJobObject(job, windows.Handle(handle))
		if err != nil {
			return
		}
		status, _, _ := resumeProcess.Call(handle)
		if status != 0 {
			err = windows.NTStatus(status)
		}
	})
	return errors.Join(errHandle, err)
}

func (p processes) passOn(os.Signal) error { return errors.ErrUnsupported }

func (p processes) terminate() { p.kill() }

func (p processes) kill() {
	const exitCode = 128 + 9 // as a shell reports SIGKILL
	windows.TerminateJobObject(p.job, exitCode)
}

func (p processes) release() {
	p.endWithin(Grace) // killed processes keep their files open for a moment
	windows.CloseHandle(p.job)
}

func (p processes) commandRuns() (runs bool) {
	p.command.WithHandle(func(handle uintptr) { // there is none after Wait
		event, _ := windows.WaitForSingleObject(windows.Handle(handle), 0)
		runs = event != windows.WAIT_OBJECT_0
	})
	return runs
}

func (p processes) anyRuns() bool {
	var accounting struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_               [4]int64
		_, _            uint32
		activeProcesses uint32
		_               uint32
	}
	queryJob.Call(uintptr(p.job), windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&accounting)), unsafe.Sizeof(accounting), 0)
	return accounting.activeProcesses > 0
}
