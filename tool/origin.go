package tool

import "errors"

// An origin says where the calls of a lane run. Pending calls store it.
type origin struct {
	InDomain bool   `json:"inDomain,omitempty"`
	Tenant   string `json:"tenant,omitempty"`
}

// checkResume returns an error unless a message of this origin may go on in a lane with another.
// It names no tenant, because a service may show the error to whoever has answered.
func (o origin) checkResume(lane origin) error {
	const advice = "pass the options and the tenant with which the message was run"
	switch {
	case o.InDomain && !lane.InDomain:
		return errors.New("the question was asked in a domain, and the answer has none: " + advice)
	case o.Tenant != lane.Tenant:
		return errors.New("the question and the answer have different tenants: " + advice)
	}
	return nil
}
