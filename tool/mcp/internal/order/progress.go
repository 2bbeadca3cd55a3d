package order

// NoticeProgress is the value of progress in the notice of a wait.
const NoticeProgress = 0

// A ProgressFilter fits the notice of a wait into the progress that a server reports for a call.
// The protocol wants each value to be higher than the last. The filter needs its user's lock.
type ProgressFilter struct {
	noticed  bool // the notice has been admitted
	reported bool // a value of the server has been admitted
}

// AdmitNotice reports whether to send the notice, which can only be the first notification.
func (f *ProgressFilter) AdmitNotice() bool {
	if f.noticed || f.reported {
		return false
	}
	f.noticed = true
	return true
}

// Admit reports whether to pass on a value of the server.
func (f *ProgressFilter) Admit(progress float64) bool {
	if f.noticed && progress <= NoticeProgress {
		return false
	}
	f.reported = true
	return true
}
